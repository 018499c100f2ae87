//! Turns the results of the probes into diagnoses. A pure function.

use super::Probes;
use vaultquake_cluster::server::{Listed, Product, needed_mib};
use vaultquake_core::options::DEFAULT_SERVER;
use vaultquake_core::writable_folders::{CACHE_HINT, REPORTS_HINT};
use vaultquake_docker::engine::EngineInfo;

/// The name of the row for the process backend.
pub(super) const PROCESS: &str = "backend process";

/// The name of the row for the docker backend.
pub(super) const DOCKER: &str = "backend docker";

pub(super) const PACKETS: &str = "packet filtering";
/// Only the fault `pause` needs this.
pub(super) const PAUSING: &str = "pausing a process";

/// Only the fault `clock` needs these.
pub(super) const PROCESS_CLOCK: &str = "clock of a process";
pub(super) const CONTAINER_CLOCK: &str = "clock of a container";

/// Room for one run with its logs and Raft data. A short run needs far less.
const REPORTS_MIB: u64 = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Works,
    /// Missing, but can be installed; `way_out` says how.
    Missing,
}

/// One requirement of runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnosis {
    pub name: &'static str,
    pub state: State,
    /// The result of the probe.
    pub detail: String,
    /// How to install what is missing.
    pub way_out: Option<String>,
}

fn works(name: &'static str, detail: impl Into<String>) -> Diagnosis {
    Diagnosis { name, state: State::Works, detail: detail.into(), way_out: None }
}

fn missing(name: &'static str, detail: impl Into<String>, way_out: impl Into<String>) -> Diagnosis {
    Diagnosis { name, state: State::Missing, detail: detail.into(), way_out: Some(way_out.into()) }
}

/// All diagnoses in the order in which users should read them; the backends come last.
pub fn diagnose(probes: &Probes) -> Vec<Diagnosis> {
    let needs = [
        servers(probes),
        disk_for_servers(probes),
        disk("disk for reports", &probes.reports_free_mib, &probes.reports, REPORTS_MIB, REPORTS_HINT),
        check(
            "automatic cleanup",
            &probes.death_with_parent,
            "the kernel stops the servers if Vaultquake is killed",
            "use a Linux whose sandbox allows prctl(PR_SET_PDEATHSIG)",
        ),
        check("ports", &probes.ports, "free ports outside the range for outgoing connections", "see above"),
        lock(probes),
    ];
    let mut all = vec![machine(probes), pip(probes)];
    let lacking: Vec<_> =
        needs.iter().filter(|need| need.state != State::Works).map(|need| need.name).collect();
    all.extend(needs.iter().cloned());
    all.push(check(
        PAUSING,
        &probes.pause,
        "SIGSTOP and SIGCONT take effect",
        "allow a process to send signals to its own children and to read /proc; \
         without it the fault `pause` is not available",
    ));
    all.extend([links, postgres, clients, redis, kms, prometheus].map(|diagnose| diagnose(probes)));
    all.push(match lacking.as_slice() {
        [] => works(PROCESS, "can run: nodes as child processes on 127.0.0.1"),
        lacking => missing(PROCESS, format!("cannot run; missing: {}", lacking.join(", ")), "see above"),
    });
    all.push(works("backend attach", "can run, with `--cluster FILE` for an existing cluster"));
    all.push(docker(probes));
    all
}

fn docker(probes: &Probes) -> Diagnosis {
    const WAY: &str = "Debian: apt install docker.io, and join the group `docker`; the other backends need \
                       no container engine";
    match &probes.docker {
        Err(reason) => missing(DOCKER, reason.as_str(), WAY),
        Ok(EngineInfo { unsuitable: Some(reason), version, os, .. }) => works(
            DOCKER,
            format!(
                "can run scenarios, with the load in a container, because {reason}; engine {version}, {os}"
            ),
        ),
        Ok(EngineInfo { version, api_version, os, .. }) => works(
            DOCKER,
            format!(
                "can run: nodes as containers on a separate bridge network; engine {version}, API \
                 {api_version}, {os}"
            ),
        ),
    }
}

fn machine(probes: &Probes) -> Diagnosis {
    let machine = &probes.machine;
    let memory_gib = machine.memory_mib as f64 / 1024.0;
    works(
        "machine",
        format!(
            "{}, kernel {}, {}, {} cores, {memory_gib:.1} GiB",
            machine.os, machine.kernel, machine.cpu, machine.cores
        ),
    )
}

fn pip(probes: &Probes) -> Diagnosis {
    match &probes.pip {
        Ok(pip) => works("pip", format!("{}, version {}", pip.command_line(), pip.version)),
        Err(tried) => missing(
            "pip",
            format!(
                "none of {tried} runs; only needed for PostgreSQL, and for OpenBao without access to GitHub"
            ),
            "install it (Debian: apt install python3-pip), or use a server on this machine with `--server \
             openbao=/path/to/bao`",
        ),
    }
}

fn servers(probes: &Probes) -> Diagnosis {
    const NAME: &str = "servers";
    let cached = probes.listed.iter().filter(|listed| listed.cached.is_some());
    let cached = cached.map(|Listed { product, version, .. }| format!("{product} {version} cached"));
    let on_path = probes.on_path.iter();
    let on_path = on_path.map(|(product, path, version)| {
        format!("{product} {version} at {} (`--server {product}`)", path.display())
    });
    let here: Vec<String> = on_path.chain(cached).collect();
    if here.is_empty() {
        return works(NAME, "none yet: a run downloads what it needs, as does `vaultquake server install`");
    }
    works(NAME, here.join(", "))
}

fn disk_for_servers(probes: &Probes) -> Diagnosis {
    const NAME: &str = "disk for servers";
    // A server on PATH is run in place and needs no room in the cache.
    let is_default = |product: &Product, version: &str| format!("{product}@{version}") == DEFAULT_SERVER;
    let needs_none = probes.on_path.iter().any(|(product, _, version)| is_default(product, version));
    let is_here = !probes.on_path.is_empty() || probes.listed.iter().any(|listed| listed.cached.is_some());
    let needed = if is_here { 0 } else { needed_mib(Product::OpenBao) };
    match &probes.cache_free_mib {
        Err(reason) if needs_none => {
            works(NAME, format!("none needed by the server on PATH; {}: {reason}", probes.cache.display()))
        }
        free_mib => disk(NAME, free_mib, &probes.cache, needed, CACHE_HINT),
    }
}

fn disk(
    name: &'static str,
    free_mib: &Result<u64, String>,
    folder: &std::path::Path,
    needed_mib: u64,
    way_out: &str,
) -> Diagnosis {
    let folder = folder.display();
    match free_mib {
        Ok(free_mib) if *free_mib >= needed_mib => works(name, format!("{free_mib} MiB free at {folder}")),
        Ok(free_mib) => missing(
            name,
            format!("{free_mib} MiB free at {folder}, {needed_mib} MiB needed"),
            format!("make room, or {way_out}"),
        ),
        Err(reason) => missing(name, format!("{folder}: {reason}"), way_out),
    }
}

fn check(name: &'static str, seen: &Result<(), String>, good: &str, way_out: &str) -> Diagnosis {
    match seen {
        Ok(()) => works(name, good),
        Err(reason) => missing(name, reason.as_str(), way_out),
    }
}

fn links(probes: &Probes) -> Diagnosis {
    const NAME: &str = PACKETS;
    match &probes.links {
        Ok(Ok(means)) => {
            works(NAME, format!("nftables inside a node's network namespace; packets are delayed by {means}"))
        }
        Ok(Err(reason)) => {
            works(NAME, format!("nftables inside a node's network namespace, but no delays: {reason}"))
        }
        Err(reason) => missing(
            NAME,
            reason.as_str(),
            "run as root, with nftables installed (Debian: apt install nftables)",
        ),
    }
}

fn postgres(probes: &Probes) -> Diagnosis {
    const NAME: &str = "PostgreSQL";
    match (&probes.postgres, &probes.pip) {
        (Some(at), _) => works(NAME, format!("at {at}, for database credentials and as the storage")),
        (None, Ok(_)) => works(NAME, "none yet: a run that needs it downloads it"),
        (None, Err(_)) => missing(
            NAME,
            "none, and none can be downloaded; scenarios with database credentials or this storage are \
             skipped",
            "install it (Debian: apt install postgresql), or install pip",
        ),
    }
}

pub(super) fn consul(found: vaultquake_model::error::Result<std::path::PathBuf>) -> Diagnosis {
    const NAME: &str = "Consul";
    match found {
        Ok(at) => works(NAME, format!("at {}, as the storage of HashiCorp Vault", at.display())),
        Err(way_out) => missing(NAME, "none; scenarios with this storage are skipped", way_out.to_string()),
    }
}

pub(super) fn hosts(lacks: Option<String>) -> Diagnosis {
    const NAME: &str = "sandbox of hosts";
    match lacks {
        None => works(NAME, "your files can run as they are"),
        Some(reason) => missing(NAME, "your files are rewritten, so no assessment is on track", reason),
    }
}

pub(super) fn haproxy(found: Option<std::path::PathBuf>) -> Diagnosis {
    const NAME: &str = "HAProxy";
    match found {
        Some(at) => {
            works(NAME, format!("at {}, for twins with a balancer or a Kubernetes service", at.display()))
        }
        None => missing(
            NAME,
            "none; a twin with a balancer or a Kubernetes service cannot run",
            "install it (Debian: apt install haproxy)",
        ),
    }
}

pub(super) fn loop_disks(lacks: Option<String>) -> Diagnosis {
    const NAME: &str = "loop devices";
    match lacks {
        None => works(NAME, "nodes can get disks that lose power"),
        Some(reason) => missing(
            NAME,
            reason,
            "run as root with e2fsprogs; without it `power-loss`, `fail-disk` and `hang-disk` are not available",
        ),
    }
}

pub(super) fn clock(name: &'static str, unsupported: Option<String>) -> Diagnosis {
    match unsupported {
        None => works(name, "it can be shifted without touching the clock of this machine"),
        Some(reason) => missing(
            name,
            reason,
            "run on the x86-64 machine that has the nodes, as a user who may use ptrace; without it the \
             fault `clock` is not available",
        ),
    }
}

fn clients(probes: &Probes) -> Diagnosis {
    const NAME: &str = "client programs";
    let folder = probes.clients_folder.display();
    let way_to = |client: &str| match client {
        "hvac" => format!("python3 -m venv {folder} && {folder}/bin/pip install hvac"),
        _ => "in a checkout, cargo install --path . --example vaultrs-client --features vaultrs".to_owned(),
    };
    let seen = probes.clients.iter().map(|(client, seen)| match seen {
        Ok(at) => format!("{client} found ({at})"),
        Err(reason) => format!("{client} not found ({reason})"),
    });
    let detail =
        format!("the server's own command line is available; {}", seen.collect::<Vec<_>>().join("; "));
    let lacking: Vec<String> =
        probes.clients.iter().filter(|(_, seen)| seen.is_err()).map(|(client, _)| way_to(client)).collect();
    if lacking.is_empty() {
        works(NAME, detail)
    } else {
        missing(NAME, detail + ". Scenarios that need a missing client are skipped", lacking.join("; "))
    }
}

fn redis(probes: &Probes) -> Diagnosis {
    const NAME: &str = "Redis";
    match &probes.redis {
        Ok(at) => works(NAME, format!("at {}, for services that keep a cache", at.display())),
        Err(_) => missing(
            NAME,
            "none; tests of services with a cache are skipped",
            "install it (Debian: apt install redis-server)",
        ),
    }
}

fn kms(probes: &Probes) -> Diagnosis {
    const NAME: &str = "AWS KMS";
    match &probes.kms {
        Some(at) => {
            works(NAME, format!("its API is provided by {at}, for cases and scenarios with an AWS KMS seal"))
        }
        None => missing(
            NAME,
            "no program provides its API; cases and scenarios with an AWS KMS seal are skipped",
            "pip install 'moto[server]', so that moto_server is on PATH",
        ),
    }
}

fn prometheus(probes: &Probes) -> Diagnosis {
    const NAME: &str = "Prometheus";
    match &probes.prometheus {
        Ok(at) => works(NAME, format!("at {}, for scenarios that expect alerts", at.display())),
        Err(_) => missing(
            NAME,
            "none; scenarios that expect alerts are skipped",
            "install it (Debian: apt install prometheus)",
        ),
    }
}

fn lock(probes: &Probes) -> Diagnosis {
    const NAME: &str = "machine-wide lock";
    match &probes.lock {
        Ok(None) => works(NAME, "free"),
        Ok(Some(holder)) => works(NAME, format!("held by {holder}: a run started now would wait for it")),
        Err(reason) => missing(NAME, reason.as_str(), "see above"),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{AbilityRow, ability_table, exit_code};
    use super::*;
    use vaultquake_cluster::backend::Ability;
    use vaultquake_model::Machine;

    fn bare() -> Probes {
        Probes {
            machine: Machine {
                os: "Debian".into(),
                kernel: "6.1".into(),
                cpu: "Xeon".into(),
                cores: 2,
                memory_mib: 1536,
            },
            pip: Err("pip3, pip".into()),
            listed: Vec::new(),
            on_path: vec![(Product::OpenBao, "/usr/bin/bao".into(), "2.7.2".into())],
            cache: "/cache".into(),
            cache_free_mib: Ok(10),
            reports: "reports".into(),
            reports_free_mib: Ok(9000),
            death_with_parent: Ok(()),
            pause: Ok(()),
            ports: Ok(()),
            docker: Err("no container engine answers".into()),
            links: Ok(Ok("NFQUEUE".into())),
            postgres: Some("/usr/lib/postgresql/15/bin".into()),
            clients: vec![("hvac", Ok("/usr/bin/python3".into())), ("vaultrs", Err("nowhere".into()))],
            clients_folder: "/cache/clients".into(),
            redis: Err("none".into()),
            kms: Some("/usr/bin/moto_server".into()),
            prometheus: Err("none".into()),
            lock: Ok(None),
        }
    }

    fn engine(unsuitable: Option<&str>) -> EngineInfo {
        EngineInfo {
            version: "20.10.24".into(),
            api_version: "1.41".into(),
            os: "Debian".into(),
            unsuitable: unsuitable.map(str::to_owned),
        }
    }

    fn state(diagnoses: &[Diagnosis], name: &str) -> State {
        diagnoses.iter().find(|diagnosis| diagnosis.name == name).expect(name).state
    }

    #[test]
    fn a_server_on_path_needs_neither_pip_nor_disk() {
        let seen = diagnose(&bare());
        assert_eq!(state(&seen, "pip"), State::Missing);
        assert_eq!(state(&seen, "disk for servers"), State::Works);
        assert_eq!(exit_code(&seen), 0);
        assert!(seen[0].detail.contains("2 cores, 1.5 GiB"));
        let servers = seen.iter().find(|diagnosis| diagnosis.name == "servers").unwrap();
        assert_eq!(servers.detail, "openbao 2.7.2 at /usr/bin/bao (`--server openbao`)");
    }

    #[test]
    fn a_server_on_path_needs_no_writable_cache() {
        let denied = |on_path| Probes { cache_free_mib: Err("Permission denied".into()), on_path, ..bare() };
        assert_eq!(exit_code(&diagnose(&denied(bare().on_path))), 0);
        let other = vec![(Product::OpenBao, "/usr/bin/bao".into(), "2.6.1".into())];
        let seen = diagnose(&denied(other));
        let disk = seen.iter().find(|diagnosis| diagnosis.name == "disk for servers").unwrap();
        assert_eq!(disk.state, State::Missing);
        assert!(disk.way_out.as_ref().unwrap().contains("VAULTQUAKE_CACHE=DIR"));
    }

    #[test]
    fn the_process_backend_needs_each_requirement() {
        let no = || Err("no".to_owned());
        let worse: [(&str, Probes); 5] = [
            ("disk for servers", Probes { on_path: Vec::new(), ..bare() }),
            ("disk for reports", Probes { reports_free_mib: Ok(3), ..bare() }),
            ("automatic cleanup", Probes { death_with_parent: no(), ..bare() }),
            ("ports", Probes { ports: no(), ..bare() }),
            ("machine-wide lock", Probes { lock: Err("a link".to_owned()), ..bare() }),
        ];
        for (name, probes) in worse {
            let seen = diagnose(&probes);
            assert_eq!(state(&seen, name), State::Missing, "{name}");
            assert_eq!(exit_code(&seen), 3, "{name}");
            let process = seen.iter().find(|diagnosis| diagnosis.name == PROCESS).unwrap();
            assert!(process.detail.contains(name), "{}", process.detail);
            let without_way = |d: &&Diagnosis| d.state == State::Missing && d.way_out.is_none();
            assert_eq!(seen.iter().find(without_way), None);
        }
    }

    #[test]
    fn without_pausing_everything_else_works() {
        let seen = diagnose(&Probes { pause: Err("refused".to_owned()), ..bare() });
        assert_eq!(exit_code(&seen), 0);
        let missing = |row: &AbilityRow| row.process.is_none();
        let rows: Vec<_> = ability_table(&seen).into_iter().filter(missing).map(|row| row.ability).collect();
        assert_eq!(rows, [Ability::Pause]);
        assert!(!ability_table(&diagnose(&bare())).iter().any(missing));
    }

    #[test]
    fn docker_is_missing_without_an_engine() {
        let with = |docker| diagnose(&Probes { docker, ..bare() });
        for (seen, expected) in [
            (with(Ok(engine(None))), State::Works),
            (with(Ok(engine(Some("it is rootless")))), State::Works),
            (with(Err("nobody answers".to_owned())), State::Missing),
        ] {
            assert_eq!(state(&seen, DOCKER), expected);
            assert_eq!(exit_code(&seen), 0, "the process backend can run");
            let has_it = |row: &AbilityRow| row.docker.is_some();
            assert!(ability_table(&seen).iter().all(|row| has_it(row) == (expected == State::Works)));
        }
    }

    #[test]
    fn a_missing_client_is_shown_with_its_installation() {
        let with = |clients| diagnose(&Probes { clients, ..bare() });
        let of =
            |seen: &[Diagnosis]| seen.iter().find(|seen| seen.name == "client programs").cloned().unwrap();
        let found = of(&with(vec![("hvac", Err("no module".into())), ("vaultrs", Ok("/x".into()))]));
        assert_eq!(found.state, State::Missing);
        assert!(found.way_out.unwrap().contains("/cache/clients/bin/pip install hvac"));
        let all = of(&with(vec![("hvac", Ok("/p".into())), ("vaultrs", Ok("/x".into()))]));
        assert_eq!((all.state, all.way_out), (State::Works, None));
        assert_eq!(exit_code(&with(vec![("hvac", Err("none".into()))])), 0, "runs need no clients");
    }

    #[test]
    fn a_held_lock_is_not_an_error() {
        let seen = diagnose(&Probes { lock: Ok(Some("pid 7".to_owned())), ..bare() });
        assert_eq!(exit_code(&seen), 0);
        assert!(seen.iter().any(|diagnosis| diagnosis.detail.contains("held by pid 7")));
    }
}
