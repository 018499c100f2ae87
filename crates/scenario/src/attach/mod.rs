//! Reads and checks attach files, which describe a cluster that already runs and what may be done to it.
//! Opens none of the files that they name.

pub(crate) mod hook_presets;
pub(crate) mod hooks;
pub(crate) mod request_settings;

use crate::diagnostic::FileErrors;
use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::misleading_characters::name_in_errors;
use crate::raw::attach::{RawAttach, RawNode, RawPostgres, RawService};
use crate::source_file::Source;
use crate::yaml::{self, Text};
use request_settings as requests;
use reqwest::Url;
use std::path::{Path, PathBuf};
use vaultquake_input::{at_home, kind_of};
use vaultquake_model::{AttachFile, AttachNode, AttachPostgres, AttachService, NodeId};

const PEM: &str = "a PEM file";
const SECRET_HELP: &str = "store it in a separate file with mode 0600. If it is a secret, replace it, \
                           because this file does not protect it";

/// Reads an attach file.
///
/// # Errors
/// All errors in the file. Messages contain no value that may be a secret.
pub fn load_attach_file(path: &Path) -> Result<AttachFile, FileErrors> {
    resolve(Source::read(path)?)
}

/// Like [`load_attach_file`], from text. `path` is named in errors, and relative paths start at its folder.
pub fn attach_file_from_text(path: &Path, text: &str) -> Result<AttachFile, FileErrors> {
    resolve(Source::from_bytes(path, text.as_bytes().to_vec())?)
}

fn resolve(source: Source) -> Result<AttachFile, FileErrors> {
    name_in_errors(&source.confidential(), |source| {
        let raw: RawAttach = yaml::parse_with_hints(source, crate::examples::ATTACH)?;
        let mut checker = ErrorCollector::new(source);
        let file = check(&mut checker, &raw);
        checker.finish(file)
    })
}

fn check(checker: &mut ErrorCollector, raw: &RawAttach) -> Option<AttachFile> {
    let help = "add at least one: `- { id: n1, api_addr: https://127.0.0.1:8200 }`";
    checker.not_empty(&raw.nodes, "nodes", help);
    checker.no_duplicates(raw.nodes.value.iter().map(|node| &node.id), "node");
    let mut nodes = check_all(&raw.nodes.value, |line| node(checker, line));
    if let Some(nodes) = &mut nodes {
        hooks::share(checker, raw, nodes);
    }
    let is_https = |node: &&AttachNode| node.api_addr.starts_with("https:");
    if raw.ca_cert.is_none()
        && !raw.tls_skip_verify
        && let Some(node) = nodes.iter().flatten().find(is_https)
    {
        let help = "add `ca_cert` with the path of the certificate that signed the nodes' certificates";
        checker.error(
            &raw.nodes,
            format!("`{}` is reached by https, but there is no `ca_cert`", node.id),
            help,
        );
    }
    if let (Some(alone), None) | (None, Some(alone)) = (&raw.client_cert, &raw.client_key) {
        checker.error(
            alone,
            "a client certificate and its key are only useful together",
            "add both or neither",
        );
    }
    let postgres = optional(&raw.postgres, |raw| postgres(checker, raw));
    let disposable = optional(&raw.disposable, |text| cluster_id(checker, text));
    checker.no_duplicates(raw.services.iter().map(|service| &service.id), "service");
    let services = check_all(&raw.services, |raw| service(checker, raw));
    let tls_server_name = raw.tls_server_name.as_ref().and_then(|text| requests::server_name(checker, text));
    let namespace = raw.namespace.as_ref().and_then(|text| requests::namespace(checker, text));
    if let Some(beyond) = raw.runners.get(usize::from(AttachFile::RUNNERS_MAX) - 1) {
        let help = format!("list {} at most", AttachFile::RUNNERS_MAX - 1);
        checker.error(beyond, "there are too many remote runners", help);
    }
    Some(AttachFile {
        runners: raw.runners.iter().filter_map(|text| checker.not_blank(text, "command")).collect(),
        nodes: nodes?,
        services: services?,
        addresses: file_if_any(checker, "addresses", "a file with addresses", &raw.addresses),
        ca_cert: file_if_any(checker, "ca_cert", PEM, &raw.ca_cert),
        client_cert: file_if_any(checker, "client_cert", PEM, &raw.client_cert),
        client_key: file_if_any(checker, "client_key", PEM, &raw.client_key),
        tls_server_name,
        namespace,
        headers: raw.headers.iter().flatten().filter_map(|pair| requests::header(checker, pair)).collect(),
        token_file: file(checker, "token_file", "a file with a token", &raw.token_file),
        token: None,
        unseal_keys_file: file_if_any(
            checker,
            "unseal_keys_file",
            "a file with unseal keys",
            &raw.unseal_keys_file,
        ),
        postgres: postgres?,
        audit_dir: file_if_any(checker, "audit_dir", "a folder", &raw.audit_dir),
        disposable: disposable?,
        tls_skip_verify: raw.tls_skip_verify,
        use_proxy: raw.use_proxy,
        from_flags: false,
        allow_move: raw.allow_move,
    })
}

fn node(checker: &mut ErrorCollector, raw: &RawNode) -> Option<AttachNode> {
    let id = node_id(checker, &raw.id);
    let api_addr = api_addr(checker, &raw.api_addr);
    let given = raw.hooks.iter().flat_map(|hooks| hooks.given());
    let hooks = given.filter_map(|(hook, text)| Some((hook, checker.not_blank(text, "hook")?))).collect();
    let tls_server_name = raw.tls_server_name.as_ref().and_then(|text| requests::server_name(checker, text));
    Some(AttachNode {
        id: id?,
        api_addr: api_addr?,
        tls_server_name,
        hooks,
        audit_file: file_if_any(checker, "audit_file", "an audit file", &raw.audit_file),
        log_file: file_if_any(checker, "log_file", "a log", &raw.log_file),
        data_dir: file_if_any(checker, "data_dir", "a folder", &raw.data_dir),
    })
}

fn service(checker: &mut ErrorCollector, raw: &RawService) -> Option<AttachService> {
    let id = node_id(checker, &raw.id);
    let api_addr = api_addr(checker, &raw.api_addr);
    Some(AttachService { id: id?.0, api_addr: api_addr? })
}

/// Node ids appear in reports, file names and the environment of hooks.
fn node_id(checker: &mut ErrorCollector, text: &Text) -> Option<NodeId> {
    let id = text.value.as_str();
    if let Some(kind) = kind_of(id) {
        return checker.reject(text, format!("{kind} was found instead of a node id"), SECRET_HELP);
    }
    let allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if id.is_empty()
        || id.len() > 64
        || !id.chars().all(allowed)
        || !id.starts_with(|c: char| c != '.' && c != '-')
    {
        let help = "use letters, digits, `-`, `_` and `.`, at most 64, such as `n1`";
        return checker.reject(text, "this is not a valid node id", help);
    }
    Some(NodeId::new(id))
}

fn api_addr(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let help = "write scheme, host and port, such as `https://127.0.0.1:8200`";
    let Ok(url) = Url::parse(text.value.trim()) else {
        return checker.reject(text, "this is not an address", help);
    };
    let fine = matches!(url.scheme(), "http" | "https")
        && url.host_str().is_some_and(|host| !host.is_empty())
        && matches!(url.path(), "" | "/")
        && url.query().is_none()
        && url.fragment().is_none();
    // A user name in such an address can only be a secret in the wrong place.
    let is_secret = !url.username().is_empty() || url.host_str().is_some_and(|host| kind_of(host).is_some());
    if url.password().is_none() && is_secret {
        return checker.reject(text, "this address contains a user name or a secret", SECRET_HELP);
    }
    if url.password().is_none() && !fine {
        return checker.reject(text, "this is not the address of a node's API", help);
    }
    if no_credentials(checker, text, &url) {
        Some(url.as_str().trim_end_matches('/').to_string())
    } else {
        None
    }
}

/// Reports a password in a URL without repeating it.
fn no_credentials(checker: &mut ErrorCollector, text: &Text, url: &Url) -> bool {
    let of_secrets = ["pass", "pwd", "secret", "token"];
    let in_query = url
        .query_pairs()
        .any(|(key, _)| of_secrets.iter().any(|word| key.to_ascii_lowercase().contains(word)));
    if url.password().is_none() && !in_query {
        return true;
    }
    checker.error(text, "this URL contains a password", SECRET_HELP);
    false
}

fn postgres(checker: &mut ErrorCollector, raw: &RawPostgres) -> Option<AttachPostgres> {
    let url = postgres_url(checker, &raw.url);
    let server_url = postgres_url(checker, &raw.server_url);
    Some(AttachPostgres {
        url: url?,
        server_url: server_url?,
        password_file: file(checker, "password_file", "a file with a password", &raw.password_file),
    })
}

fn postgres_url(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let url = Url::parse(text.value.trim()).ok().filter(|url| {
        matches!(url.scheme(), "postgres" | "postgresql")
            && url.host_str().is_some_and(|host| !host.is_empty())
    });
    let Some(url) = url else {
        let help =
            "write for example `postgres://vaultquake@127.0.0.1:5432/app`; the password belongs in a file";
        return checker.reject(text, "this is not the URL of a PostgreSQL database", help);
    };
    if no_credentials(checker, text, &url) { Some(url.to_string()) } else { None }
}

fn cluster_id(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let id = text.value.trim().to_ascii_lowercase();
    let groups: Vec<usize> = id.split('-').map(str::len).collect();
    let fine = groups == [8, 4, 4, 4, 12] && id.chars().all(|c| c == '-' || c.is_ascii_hexdigit());
    if !fine {
        let help = "write the `cluster_id` that `GET /v1/sys/health` answers, such as \
                    `250d3a4c-ce36-a36c-2acc-a281c5ea78bc`: it is the only cluster that may be harmed";
        checker.error(text, "this is not a cluster id", help);
    }
    if fine { Some(id) } else { None }
}

/// Paths are relative to the attach file, so that they do not depend on the current folder. `wanted`
/// describes what the path of `key` must lead to.
pub(super) fn file(checker: &mut ErrorCollector, key: &str, wanted: &str, text: &Text) -> PathBuf {
    let value = text.value.trim();
    if value.is_empty() {
        checker.error(text, "the path is empty", "write one, or remove the key");
    }
    let path = at_home(PathBuf::from(value)).unwrap_or_else(|reason| {
        checker.error(
            text,
            format!("`{key}`: {reason}"),
            "a relative path starts at the folder of this file",
        );
        PathBuf::new()
    });
    let path = checker.source.folder().join(path);
    // If the file exists, the value is a path, even if it looks like a secret.
    if !path.exists()
        && let Some(kind) = kind_of(value)
    {
        checker.error(
            text,
            format!("`{key}` must be the path of {wanted}, but contains {kind}"),
            SECRET_HELP,
        );
    }
    path
}

fn file_if_any(
    checker: &mut ErrorCollector,
    key: &str,
    wanted: &str,
    text: &Option<Text>,
) -> Option<PathBuf> {
    text.as_ref().map(|text| file(checker, key, wanted, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_keys_are_read_and_paths_start_at_the_folder_of_the_file() {
        let text = "nodes:\n  - id: a\n    api_addr: https://10.0.0.1:8200/\n    audit_file: logs/audit.log\n\
                    \x20   hooks: { kill: pkill -9 bao, heal-isolate: nft flush }\nca_cert: ca.pem\n\
                    token_file: /run/token\npostgres: { url: postgres://app@h/db, \
                    server_url: postgres://app@db/db, password_file: pw }\n\
                    disposable: 250D3A4C-ce36-a36c-2acc-a281c5ea78bc\n";
        let file = attach_file_from_text(Path::new("clusters/a.yaml"), text).unwrap();
        let node = &file.nodes[0];
        assert_eq!(node.api_addr, "https://10.0.0.1:8200");
        assert_eq!(node.audit_file, Some("clusters/logs/audit.log".into()));
        assert_eq!(node.hooks.keys().map(|hook| hook.name()).collect::<Vec<_>>(), ["kill", "heal-isolate"]);
        assert_eq!(file.ca_cert, Some("clusters/ca.pem".into()));
        assert_eq!(file.token_file, Path::new("/run/token"));
        assert_eq!(file.postgres.unwrap().url, "postgres://app@h/db");
        assert_eq!(file.disposable.unwrap(), "250d3a4c-ce36-a36c-2acc-a281c5ea78bc");
    }

    #[test]
    fn the_home_folder_is_expanded_and_a_path_may_look_like_a_key() {
        let folder = tempfile::tempdir().unwrap();
        let odd = "ab".repeat(33);
        std::fs::write(folder.path().join(&odd), "").unwrap();
        let text = format!(
            "nodes: [{{ id: n1, api_addr: 'http://127.0.0.1:8200' }}]\ntoken_file: ~/t\nunseal_keys_file: \
             {odd}\n"
        );
        let file = attach_file_from_text(&folder.path().join("a.yaml"), &text).unwrap();
        assert_eq!(file.token_file, Path::new(&std::env::var("HOME").unwrap()).join("t"));
        assert_eq!(file.unseal_keys_file, Some(folder.path().join(odd)));
    }

    #[test]
    fn plain_http_needs_no_certificate() {
        let text = "nodes: [{ id: n1, api_addr: 'http://127.0.0.1:8200' }]\ntoken_file: t\n";
        let file = attach_file_from_text(Path::new("a.yaml"), text).unwrap();
        assert_eq!((file.ca_cert, file.disposable), (None, None));
    }
}
