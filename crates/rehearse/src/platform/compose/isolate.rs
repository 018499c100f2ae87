//! Rewrites a Compose project so that it cannot touch production, even on the same engine.
//!
//! Every key is either known to stay inside its container, or is rewritten, or refuses the copy. So a feature
//! that Compose gets later cannot open a way out.

use crate::platform::SealSubstitute;
use crate::platform::seal::{KMS_HOST, is_of_seal};
use ipnet::Ipv4Net;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::Sha256;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::platform::ComposeProject;

pub const GATEWAY: &str = "vaultquake-gateway";

const KEPT: &str = "attach blkio_config cap_drop command configs cpu_count cpu_percent cpu_period cpu_quota \
    cpu_shares cpus depends_on domainname entrypoint environment expose extra_hosts group_add healthcheck hostname \
    image init links mem_limit mem_reservation mem_swappiness memswap_limit networks oom_kill_disable pids_limit \
    platform read_only restart scale secrets shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls \
    tmpfs tty ulimits user working_dir";
/// They would take something from production, or make its proxies and collectors take the copy for
/// production.
const DROPPED: &str = "annotations cgroup_parent container_name cpuset develop dns dns_opt dns_search env_file \
    label_file labels logging mac_address oom_score_adj ports profiles pull_policy pull_refresh_after";
/// Those that every container has, and the one for `mlock`.
const CAPABILITIES: &str = "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID IPC_LOCK KILL MKNOD NET_BIND_SERVICE \
    NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT";
const KEPT_OF_BUILD: &str =
    "additional_contexts args dockerfile_inline extra_hosts secrets shm_size ssh target";

pub struct Isolation {
    pub project: String,
    pub labels: BTreeMap<String, String>,
    /// Where the engine finds the copies of bind mounts.
    pub files: PathBuf,
    pub gateway_image: String,
    pub servers: Vec<String>,
    pub seal: Option<SealSubstitute>,
}

#[derive(Default)]
pub struct Isolated {
    pub project: Value,
    /// The files and folders of which it mounts a copy, each with whether a server mounts it.
    pub mounted: BTreeMap<PathBuf, bool>,
    /// The source of each bind mount, by its service and its target.
    binds: BTreeMap<(String, PathBuf), PathBuf>,
    /// Where a server mounts a named volume, or a folder that this machine lacks.
    pub empty_folders: Vec<String>,
    /// Whether the project itself had the `seal` stanza.
    pub has_seal: bool,
}

/// Gives the file or folder that a path of the project stands for.
type Original<'o> = &'o dyn Fn(&Path) -> PathBuf;

pub fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn is_in(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

pub fn may_be_secret(variable: &str) -> bool {
    ["TOKEN", "KEY", "SECRET", "PASS", "LICENSE"].iter().any(|word| variable.to_uppercase().contains(word))
}

/// Compose doubles each `$` in its output, and expects that in its input.
fn path_in(value: &Value) -> PathBuf {
    value.as_str().unwrap_or_default().replace("$$", "$").into()
}

fn as_value(path: &Path) -> Value {
    path.to_string_lossy().replace('$', "$$").into()
}

impl Isolated {
    /// Where a path in a service's container is on this machine, if a bind mount has it.
    pub fn source_of(&self, service: &str, path: &Path) -> Option<PathBuf> {
        path.ancestors().find_map(|target| {
            let source = self.binds.get(&(service.to_owned(), target.to_owned()))?;
            Some(path.strip_prefix(target).ok()?.iter().fold(source.clone(), |path, part| path.join(part)))
        })
    }
}

impl Isolation {
    /// Its result is only looked at.
    pub fn for_a_check(project: &ComposeProject) -> Self {
        Self {
            project: String::new(),
            labels: BTreeMap::new(),
            files: PathBuf::new(),
            gateway_image: String::new(),
            servers: project.services.clone(),
            seal: None,
        }
    }

    /// `project` is the output of `docker compose config`.
    ///
    /// # Errors
    /// What in it reaches beyond a copy, as a clause.
    pub fn apply(&self, project: Value, original: Original) -> Result<Isolated> {
        if let Some(name) = self.servers.iter().find(|name| project["services"].get(name).is_none()) {
            bail!("the service `{name}` runs only with a profile; set COMPOSE_PROFILES");
        }
        let mut isolated = Isolated::default();
        let mut networks: Map<_, _> = entries(&project["networks"])
            .map(|(name, network)| (name.clone(), self.network(network)))
            .collect();
        let mut services = Map::new();
        for (name, service) in entries(&project["services"]) {
            let service = self.service(name, service, &project, original, &mut isolated);
            let service = service.context(&format!("the service `{name}`"))?;
            for (network, _) in entries(&service["networks"]) {
                networks.entry(network).or_insert_with(|| self.network(&Value::Null));
            }
            services.insert(name.clone(), service);
        }
        for (number, name) in [GATEWAY, KMS_HOST].into_iter().enumerate() {
            services.insert(name.to_owned(), self.gateway(name, number, &networks));
        }
        let mut volumes = Map::new();
        for (name, volume) in entries(&project["volumes"]) {
            let volume = self.volume(volume, original, &mut isolated);
            volumes.insert(name.clone(), volume.context(&format!("the volume `{name}`"))?);
        }
        let mut whole = json!({ "services": services, "networks": networks, "volumes": volumes });
        for kind in ["configs", "secrets"] {
            for (name, file) in entries(&project[kind]) {
                let file = self.config(file, original, &mut isolated);
                whole[kind][name] = file.context(&format!("`{name}` in `{kind}`"))?;
            }
        }
        Ok(Isolated { project: whole, ..isolated })
    }

    /// Without an address on the bridge, a container cannot reach the ports of the machine either.
    fn network(&self, network: &Value) -> Value {
        let mut isolated = json!({
            "driver": "bridge",
            "internal": true,
            "driver_opts": { "com.docker.network.bridge.inhibit_ipv4": "true" },
            "enable_ipv6": false,
            "labels": self.labels,
        });
        let ranges: Vec<_> =
            items(&network["ipam"]["config"]).filter(|range| subnet(range).is_some()).collect();
        if !ranges.is_empty() {
            isolated["ipam"] = json!({ "config": ranges });
        }
        isolated
    }

    /// It takes one of the last addresses of a fixed subnet, because the project may have fixed the first
    /// ones.
    fn gateway(&self, name: &str, number: usize, networks: &Map<String, Value>) -> Value {
        let place = |(name, network): (&String, &Value)| {
            let address =
                subnet(&network["ipam"]["config"][0]).and_then(|subnet| subnet.hosts().nth_back(number));
            (name.clone(), address.map_or(json!({}), |address| json!({ "ipv4_address": address })))
        };
        json!({
            "image": self.gateway_image,
            "entrypoint": ["vaultquake", "sandbox", if name == GATEWAY { "--gateway" } else { "--kms-gateway" }],
            "profiles": ["vaultquake"],
            "pull_policy": "never",
            "networks": networks.iter().map(place).collect::<Map<_, _>>(),
            "dns": ["127.0.0.1"],
            "cap_drop": ["ALL"],
            "labels": self.labels,
            // Its output is the traffic of the clients.
            "logging": { "driver": "none" },
        })
    }

    fn copy_of(
        &self,
        path: &Value,
        is_of_server: bool,
        original: Original,
        isolated: &mut Isolated,
    ) -> Value {
        let source = original(&path_in(path));
        let copy = self.files.join(source.strip_prefix("/").unwrap_or(&source));
        *isolated.mounted.entry(source).or_default() |= is_of_server;
        as_value(&copy)
    }

    fn volume(&self, volume: &Value, original: Original, isolated: &mut Isolated) -> Result<Value> {
        let options = &volume["driver_opts"];
        let is_bind = options["o"].as_str().is_some_and(|flags| flags.split(',').any(|flag| flag == "bind"));
        let options = match volume["driver"].as_str() {
            _ if volume["external"] == true => bail!("it is external, so it belongs to production"),
            Some(driver) if driver != "local" => bail!("its driver `{driver}` reaches beyond the copy"),
            _ if is_bind => {
                let device = self.copy_of(&options["device"], true, original, isolated);
                json!({ "type": "none", "o": "bind", "device": device })
            }
            _ if options["type"] == "tmpfs" => options.clone(),
            _ if entries(options).next().is_none() => json!({}),
            _ => bail!("its `driver_opts` reach beyond the copy"),
        };
        Ok(json!({ "labels": self.labels, "driver_opts": options }))
    }

    fn config(&self, config: &Value, original: Original, isolated: &mut Isolated) -> Result<Value> {
        if config.get("file").is_some() {
            return Ok(json!({ "file": self.copy_of(&config["file"], true, original, isolated) }));
        }
        let key = ["environment", "content"].into_iter().find(|key| config.get(key).is_some());
        let key = key.ok_or("it is external, so it belongs to production")?;
        let mut copy = json!({ key: config[key] });
        isolated.has_seal |= self.seal.as_ref().is_some_and(|seal| seal.put_into_strings(&mut copy));
        Ok(copy)
    }

    fn service(
        &self,
        name: &str,
        service: &Value,
        project: &Value,
        original: Original,
        isolated: &mut Isolated,
    ) -> Result<Value> {
        let is_server = self.servers.iter().any(|server| server == name);
        let mut copy =
            json!({ "labels": self.labels, "logging": { "driver": "json-file" }, "pull_policy": "never" });
        for (key, value) in entries(service).filter(|(_, value)| !value.is_null() && **value != false) {
            match key.as_str() {
                "build" => copy[key] = self.build(value, original),
                "volumes" => {
                    let mounts =
                        items(value).map(|mount| self.mount(name, mount, is_server, original, isolated));
                    copy[key] = mounts.collect::<Result<_>>()?;
                }
                // The default bridge is shared with other projects.
                "network_mode" if value == "bridge" => copy["networks"] = json!({ "default": null }),
                key if is_in(DROPPED, key) || key.starts_with("x-") => {}
                key if is_in(KEPT, key) || stays_inside(key, value) => copy[key] = value.clone(),
                key => bail!("its `{key}` reaches beyond the copy"),
            }
        }
        if let Some(image) = self.built_image(name, service, project) {
            copy["image"] = image.into();
        }
        if copy.get("network_mode").is_none() {
            // The engine would pass the look-up of other names on to the resolver of its machine.
            copy["dns"] = json!(["127.0.0.1"]);
            let generated = format!("{}-{name}-1", project["name"].as_str().unwrap_or_default());
            let known_as = service["container_name"].as_str().unwrap_or(&generated);
            for place in copy["networks"].as_object_mut().into_iter().flat_map(Map::values_mut) {
                let aliases = items(&place["aliases"]).filter_map(Value::as_str).chain([known_as]);
                let mut kept = json!({ "aliases": aliases.collect::<BTreeSet<_>>() });
                if let Some(address) = place.get("ipv4_address") {
                    kept["ipv4_address"] = address.clone();
                }
                *place = kept;
            }
        }
        if let Some(seal) = self.seal.as_ref().filter(|seal| is_server && seal.kms.is_some()) {
            if let Some(variables) = copy.get_mut("environment").and_then(Value::as_object_mut) {
                variables.retain(|name, _| !is_of_seal(name));
            }
            isolated.has_seal |= seal.put_into_strings(&mut copy);
        }
        Ok(copy)
    }

    fn mount(
        &self,
        service: &str,
        mount: &Value,
        is_server: bool,
        original: Original,
        isolated: &mut Isolated,
    ) -> Result<Value> {
        let mut copy = mount.clone();
        let has_content = mount["type"] == "bind" && original(&path_in(&mount["source"])).exists();
        if is_server && mount.get("source").is_some() && !has_content {
            isolated.empty_folders.extend(mount["target"].as_str().map(str::to_owned));
        }
        match mount["type"].as_str().unwrap_or_default() {
            "volume" | "tmpfs" => {}
            "bind" => {
                let place = (service.to_owned(), path_in(&mount["target"]));
                isolated.binds.insert(place, original(&path_in(&mount["source"])));
                copy["source"] = self.copy_of(&mount["source"], is_server, original, isolated);
                copy.get_mut("bind")
                    .and_then(Value::as_object_mut)
                    .and_then(|bind| bind.remove("propagation"));
            }
            kind => bail!("its mount of the type `{kind}` reaches beyond the copy"),
        }
        Ok(copy)
    }

    /// The context is only read. The Dockerfile is the mirror's, because the steps may edit it.
    fn build(&self, build: &Value, original: Original) -> Value {
        let kept = entries(build).filter(|(key, _)| is_in(KEPT_OF_BUILD, key));
        let mut copy: Value =
            kept.map(|(key, value)| (key.clone(), value.clone())).collect::<Map<_, _>>().into();
        copy["labels"] = json!(self.labels);
        let context = path_in(&build["context"]);
        copy["context"] =
            if context.is_absolute() { as_value(&original(&context)) } else { as_value(&context) };
        if let Some(file) = build.get("dockerfile").map(|file| context.join(path_in(file))) {
            copy["dockerfile"] = as_value(&file.canonicalize().unwrap_or(path_in(&build["dockerfile"])));
        }
        copy
    }

    /// A build must not move the tag that production runs.
    fn built_image(&self, name: &str, service: &Value, project: &Value) -> Option<String> {
        let image = service["image"].as_str();
        let builds_it = |other: &Value| other.get("build").is_some() && other["image"].as_str() == image;
        let is_built = service.get("build").is_some()
            || image.is_some() && entries(&project["services"]).any(|(_, other)| builds_it(other));
        is_built.then(|| format!("{}:{}", self.project, &Sha256::of(image.unwrap_or(name))[..12]))
    }
}

fn subnet(range: &Value) -> Option<Ipv4Net> {
    range["subnet"].as_str()?.parse().ok()
}

/// For the keys that reach beyond a container only with some values.
fn stays_inside(key: &str, value: &Value) -> bool {
    let text = value.as_str().unwrap_or_default();
    let texts = || items(value).map(|item| item.as_str().unwrap_or_default());
    match key {
        "network_mode" | "pid" | "ipc" | "cgroup" => {
            text.starts_with("service:") || is_in("none private shareable", text)
        }
        "cap_add" => texts().all(|name| is_in(CAPABILITIES, name.to_uppercase().trim_start_matches("CAP_"))),
        "security_opt" => texts().all(|option| option.starts_with("no-new-privileges")),
        "volumes_from" => texts().all(|source| !source.starts_with("container:")),
        "post_start" | "pre_stop" => items(value).all(|hook| hook["privileged"] != true),
        "deploy" => value["resources"]["reservations"].get("devices").is_none(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn isolated(service: Value, rest: Value) -> Result<Isolated> {
        let mut project = json!({ "name": "prod", "services": { "vault": service } });
        entries(&rest).for_each(|(key, value)| project[key] = value.clone());
        let project_of_files = ComposeProject { services: vec!["vault".into()], ..ComposeProject::default() };
        let isolation = Isolation {
            project: "vq-1".into(),
            files: "/copy".into(),
            ..Isolation::for_a_check(&project_of_files)
        };
        isolation.apply(project, &|path| path.to_owned())
    }

    #[test]
    fn whatever_reaches_beyond_the_copy_is_refused_by_its_name() {
        for (key, value) in [
            ("privileged", json!(true)),
            ("network_mode", json!("host")),
            ("network_mode", json!("container:prod-db")),
            ("pid", json!("host")),
            ("ipc", json!("host")),
            ("userns_mode", json!("host")),
            ("cap_add", json!(["IPC_LOCK", "SYS_ADMIN"])),
            ("security_opt", json!(["seccomp:unconfined"])),
            ("devices", json!([{ "source": "/dev/sda" }])),
            ("volumes_from", json!(["container:prod-db"])),
            ("external_links", json!(["prod-db"])),
            ("use_api_socket", json!(true)),
            ("post_start", json!([{ "command": "x", "privileged": true }])),
            ("a_key_of_next_year", json!("x")),
        ] {
            let refusal = isolated(json!({ key: value }), json!({})).err().expect(key).to_string();
            assert_eq!(refusal, format!("the service `vault`: its `{key}` reaches beyond the copy"));
        }
        for volume in [
            json!({ "external": true }),
            json!({ "driver": "rexray" }),
            json!({ "driver_opts": { "type": "nfs", "o": "addr=10.0.0.1", "device": ":/vault" } }),
        ] {
            assert!(isolated(json!({}), json!({ "volumes": { "data": volume } })).is_err());
        }
        assert!(isolated(json!({}), json!({ "secrets": { "key": { "external": true } } })).is_err());
    }

    #[test]
    fn no_name_port_path_or_tag_of_production_is_left() {
        let service = json!({
            "container_name": "vault-one",
            "image": "prod/vault:1",
            "build": { "context": "/src", "tags": ["prod/vault:latest"] },
            "pull_policy": "always",
            "privileged": false,
            "cap_add": ["CAP_IPC_LOCK"],
            "labels": { "traefik.enable": "true" },
            "ports": [{ "published": "8200", "target": 8200 }],
            "networks": { "proxy": null },
            "volumes": [{ "type": "bind", "source": "/srv/data", "target": "/vault/file" }],
        });
        let rest = json!({
            "networks": { "proxy": { "name": "prod-proxy", "external": true } },
            "volumes": {
                "logs": { "name": "prod-logs" },
                "tls": { "name": "prod-tls", "driver_opts": { "o": "bind", "device": "/srv/tls" } },
            },
            "secrets": { "key": { "name": "prod-key", "file": "/srv/key" } },
        });
        let copy = isolated(service, rest).unwrap();
        let text = copy.project.to_string();
        for part in ["prod", "\"/srv", "traefik", "published", "always", "external", "container_name"] {
            assert!(!text.contains(part), "{part}: {text}");
        }
        assert_eq!(copy.project["services"]["vault"]["networks"]["proxy"]["aliases"], json!(["vault-one"]));
        assert_eq!(copy.project["networks"]["proxy"]["internal"], true);
        assert_eq!(copy.mounted.len(), 3);
        assert_eq!(copy.source_of("vault", "/vault/file/raft".as_ref()), Some("/srv/data/raft".into()));
    }
}
