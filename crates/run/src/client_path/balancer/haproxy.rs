//! Finds what a haproxy.cfg needs in order to run as it is.

use super::needs::{Backend, Bind, DH_PARAMETERS, Needs, Server, matching_name};
use crate::site::Pem;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::Path;
use vaultquake_input::client_path::{HaproxyLine, Section, Sections, is_in};
use vaultquake_model::error::Result;
use vaultquake_model::{FileDifference, bail};

/// On its host. The port is above those that the kernel gives to connections.
pub const STATS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 64_999);
const PATH: &str = "/etc/haproxy/haproxy.cfg";
const ADDED: &str = "/.sandbox/added.cfg";
/// These run code of the user, or read what we cannot make up.
const NOT_HOSTED: &str = "external-check lua-load lua-load-per-thread program crt-store crl-file \
                          tls-ticket-keys agent-check spoe usesrc";
/// Only some versions or builds know these.
const OF_OTHER_VERSIONS: &str = "debug nbproc bind-process grace contimeout clitimeout srvtimeout \
                                 forceclose http-tunnel guid init-state hash-key ocsp-update sigalgs curves \
                                 log-profile cpu-policy thread-groups use-service";

pub fn needs(text: &str, section: Option<&str>) -> Result<Needs> {
    let text = with_variables(text)?;
    let sections = Sections::parse(&text).map_err(|error| error.reason)?;
    let lines = || sections.0.iter().flat_map(|section| [&section.head].into_iter().chain(&section.lines));
    let base = |keyword| lines().find_map(|line| line.values(keyword).next()).unwrap_or_default();
    let arguments = ["-db", "-f", PATH, "-f", ADDED].map(String::from).into();
    let mut needs = Needs { path: PATH, arguments, ..Needs::default() };
    let bases = ["crt-base", "ca-base"].map(base);
    for line in lines() {
        if let Some(word) = line.words.iter().find(|word| is_in(NOT_HOSTED, word)) {
            bail!("`{word}` in line {} needs something outside the sandbox", line.number);
        }
        add_line(&mut needs, line, bases);
    }
    needs.excuses.extend(OF_OTHER_VERSIONS.split_whitespace().map(|word| format!("'{word}'")));
    needs.excuses.extend(
        ["anymore", "no longer", "any more", "unsupported", "keyword 'tune.", "quic"].map(String::from),
    );
    for (index, own) in
        sections.0.iter().enumerate().filter(|(_, section)| is_in("backend listen", section.kind()))
    {
        let leads_here = |front: &&Section| {
            std::ptr::eq(*front, own) || front.backends().any(|line| line.word(1) == own.name())
        };
        let mut fronts: Vec<_> = sections.0.iter().filter(leads_here).collect();
        fronts.retain(|front| section.is_none_or(|name| name == own.name() || name == front.name()));
        if !fronts.is_empty() && own.servers().next().is_some() {
            needs.backends.push(backend(&sections, index, &fronts));
            needs.differences.extend(odd_path(own));
        }
    }
    let mut added = format!("global\n  no strict-limits\n  stats socket ipv4@{STATS} level admin\n");
    let is_fragment = sections.0.iter().all(|section| !is_in("frontend listen", section.kind()));
    if is_fragment && let Some(backend) = needs.backends.first() {
        added += &format!("frontend added\n  bind :8200\n  default_backend {}\n", backend.name);
        needs.binds.extend(Bind::at(":8200"));
        needs
            .differences
            .push(FileDifference::decisive("The file got a frontend, because it has none.", "your frontend"));
        needs.is_incomplete = true;
    }
    needs.files.insert(ADDED.into(), added);
    needs.differences.push(FileDifference::minor(
        "This machine's HAProxy ran in the foreground, with one more stats socket and `no strict-limits`.",
        "your version of HAProxy, and its limit of open files",
    ));
    Ok(needs)
}

/// With the values that the file itself gives to its variables.
fn with_variables(text: &str) -> Result<String> {
    let sections = Sections::parse(text).map_err(|error| error.reason)?;
    let set: Vec<_> = sections.0.iter().flat_map(|section| section.with("setenv presetenv")).collect();
    let mut parts = text.split('$');
    let mut expanded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end =
            part.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').unwrap_or(part.len());
        let braced = part.strip_prefix('{').and_then(|inner| inner.split_once('}'));
        let (name, rest) = braced.unwrap_or(part.split_at(end));
        let (name, default) = name.split_once('-').map_or((name, None), |(name, value)| (name, Some(value)));
        match set.iter().find(|line| line.word(1) == name).map(|line| line.word(2)).or(default) {
            Some(value) => expanded.extend([value.trim_matches(['"', '\'']), rest]),
            None if name.starts_with(char::is_alphabetic) => {
                bail!("line {} uses a variable whose value is not known", expanded.split('\n').count())
            }
            None => expanded.extend(["$", part]),
        }
    }
    Ok(expanded)
}

fn word(line: &HaproxyLine, index: usize) -> String {
    line.word(index).replace(['"', '\''], "")
}

fn add_line(needs: &mut Needs, line: &HaproxyLine, [crt_base, ca_base]: [&str; 2]) {
    let second = word(line, 1);
    let third = word(line, 2);
    let socket = |text: &str| text.contains('/').then(|| text.trim_start_matches("unix@").to_owned());
    match line.word(0) {
        "chroot" => needs.folders.push(second),
        "pidfile" => needs.created.push(second),
        "stats" if second == "socket" => {
            needs.created.extend(socket(&third));
            needs.sources.push(third);
        }
        "bind" => {
            needs.created.extend(socket(&second));
            needs.binds.extend(binds(line));
        }
        "errorfile" => needs.files.extend([(third, format!("HTTP/1.0 {second} Error\r\n\r\n"))]),
        "ssl-dh-param-file" => needs.files.extend([(second, DH_PARAMETERS.to_owned())]),
        "nameserver" => needs.name_servers.push(third),
        "log" => needs.peers.push(second),
        "server" | "peer" | "mailer" => needs.peers.push(third),
        "server-template" => needs.peers.push(word(line, 3)),
        _ => {}
    }
    needs.users.extend(line.values("user group").map(String::from));
    needs.sources.extend(line.values("source").map(String::from));
    needs.files.extend(line.values("file lf-file").map(|path| (path.to_owned(), "page".to_owned())));
    let networks = line.words.iter().skip_while(|word| **word != "src");
    needs.client_networks.extend(networks.map(|word| word.to_string()));
    let file_in = |base: &str, path: &str| match path {
        "@system-ca" => "/usr/lib/ssl/certs/own.pem".to_owned(),
        _ => format!(
            "{}{}",
            Path::new(base).join(path).display(),
            if path.ends_with('/') { "own.pem" } else { "" }
        ),
    };
    for path in line.values("crt") {
        needs.expect(file_in(crt_base, path), &[Pem::Certificate, Pem::Key]);
    }
    for path in line.values("ca-file ca-verify-file") {
        needs.expect(file_in(ca_base, path), &[Pem::Ca]);
    }
    for path in line.values("crt-list") {
        needs.files.insert(path.to_owned(), "/.sandbox/listed.pem\n".to_owned());
        needs.expect("/.sandbox/listed.pem".to_owned(), &[Pem::Certificate, Pem::Key]);
    }
    let maps = line.words.iter().filter_map(|word| word.split_once(",map")?.1.split(['(', ',', ')']).nth(1));
    line.values("-f").chain(maps).for_each(|path| needs.leave_empty(path.to_owned()));
}

fn binds(line: &HaproxyLine) -> Vec<Bind> {
    let ends_tls = line.has("ssl");
    let expects_proxy = line.has("accept-proxy");
    let verifies_clients = line.has("required");
    let with_options = |bind| Bind { ends_tls, expects_proxy, verifies_clients, ..bind };
    word(line, 1).split(',').filter_map(Bind::at).map(with_options).collect()
}

fn backend(sections: &Sections, index: usize, fronts: &[&Section]) -> Backend {
    let section = &sections.0[index];
    let server = |line: &HaproxyLine| {
        let is_pool = line.word(0) == "server-template";
        Server::new(line.word(1), &word(line, 2 + usize::from(is_pool)), is_pool)
    };
    let options = || section.servers().chain(sections.applying(index, "default-server http-check"));
    let verifies = options().flat_map(|line| line.values("verify")).next() != Some("none");
    let names = options()
        .flat_map(|line| line.values("verifyhost check-sni sni"))
        .filter(|name| !name.contains("_sni"))
        .map(|name| name.trim_start_matches("str(").trim_end_matches(')'));
    let mut defaults = fronts.iter().flat_map(|front| front.with("default_backend"));
    Backend {
        name: section.name().to_owned(),
        servers: section.servers().filter_map(server).collect(),
        binds: fronts.iter().flat_map(|front| front.with("bind")).flat_map(binds).collect(),
        public_name: fronts.iter().find_map(|front| public_name(front, section.name())),
        verified_names: if verifies { names.filter_map(matching_name).collect() } else { Vec::new() },
        rank: defaults.any(|line| line.word(1) == section.name()).into(),
    }
}

/// The first host name in the conditions that lead to a backend, or without which a request is refused.
fn public_name(front: &Section, backend: &str) -> Option<String> {
    let admits = |line: &&HaproxyLine| {
        line.has("unless") || line.has("accept") || line.words.iter().any(|word| word.starts_with('!'))
    };
    let uses = front.with("use_backend").filter(|line| line.word(1) == backend);
    let mut conditions = uses.chain(front.with("http-request tcp-request").filter(admits)).flat_map(|rule| {
        let is_named =
            |acl: &&HaproxyLine| rule.words.iter().any(|word| word.trim_start_matches('!') == acl.word(1));
        [rule].into_iter().chain(front.with("acl").filter(is_named))
    });
    conditions.find_map(|line| {
        let is_fetch = |word: &&str| {
            word.to_lowercase().contains("(host") || word.contains("ssl_sni") || word.contains("fc_sni")
        };
        let mut after = line.words.iter().rposition(is_fetch)? + 1..line.words.len();
        let pattern =
            after.find(|index| !line.word(*index).starts_with('-') && line.word(index - 1) != "-m")?;
        matching_name(&word(line, pattern))
    })
}

/// No file can show that a path exists, so one that only one of several servers has is in doubt.
fn odd_path(backend: &Section) -> Option<FileDifference> {
    let paths: Vec<_> = backend.servers().flat_map(|line| line.values("ca-file crt")).collect();
    let count = |path: &&str| paths.iter().filter(|other| *other == path).count();
    let [odd] = paths.iter().filter(|path| count(path) == 1 && paths.len() > 2).collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let done = format!("{odd} was created, although the other servers have another file.");
    Some(FileDifference::decisive(done, "whether it exists in production"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "global\n crt-base /c\nfrontend in\n bind \":${PORT-443}\" ssl crt a.pem\n \
        acl ours hdr(Host) -m beg vault.\n use_backend v if ours\n default_backend web\n\
        backend web\n server w w:80\nbackend v\n server a a:1 ca-file /a\n server b b:1 ca-file /a\n";

    #[test]
    fn the_way_to_a_backend_is_found() {
        let found = needs(TEXT, Some("v")).unwrap();
        let [backend] = &found.backends[..] else { panic!() };
        assert_eq!((backend.binds[0].port, backend.public_name.as_deref()), (443, Some("vault.example")));
        assert_eq!(found.certificates.keys().collect::<Vec<_>>(), ["/a", "/c/a.pem"]);
        assert!(found.differences.iter().all(|difference| !difference.can_change_result));
    }

    #[test]
    fn what_cannot_be_known_is_in_doubt_or_refused() {
        let with = |line: &str| needs(&format!("{TEXT}{line}"), None);
        for line in ["server c c:1 ca-file /b", "acl a src -f /list"] {
            assert!(with(line).unwrap().differences[0].can_change_result, "{line}");
        }
        for line in ["option external-check", "server c \"$C:1\""] {
            assert!(with(line).err().unwrap().to_string().contains("line 13"), "{line}");
        }
    }
}
