//! `vaultquake attach init`: queries a cluster for its nodes and writes a file that describes it. Changes
//! nothing on the cluster and overwrites no file.

use super::connection::{Connection, Options, variable_of_this_process};
use super::discover::discover;
use super::file_template::attach_file;
use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::frontend::{errln, outln};
use crate::options::AttachInitOptions;
use crate::runtime::runtime;
use crate::shell::shell_quote;
use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use vaultquake_input::{read_unseal_keys, shown};
use vaultquake_scenario::{attach_file_from_text, fits_into_a_command};

pub fn init(options: &AttachInitOptions) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(reason) => return CommandError::setup(reason).report(),
    };
    match runtime.block_on(write(options, &variable_of_this_process, &mut |text| errln!("{text}"))) {
        Ok(()) => {
            let file = shell_quote(&options.out.to_string_lossy());
            outln!("{}", options.out.display());
            errln!(
                "Check the file, then measure: vaultquake run read-latency --backend attach --cluster {file}"
            );
            Exit::Pass
        }
        Err(error) => error.report(),
    }
}

/// `variable` reads an environment variable. `notify` reports which variables are used.
async fn write(
    options: &AttachInitOptions,
    variable: &dyn Fn(&str) -> Option<String>,
    notify: &mut dyn FnMut(&str),
) -> Result<(), CommandError> {
    let out = shown(&options.out);
    let taken =
        || usage(format!("{out} already exists and is not overwritten; choose another file with --out"));
    // Checked before any request is sent.
    if options.out.symlink_metadata().is_ok() {
        return Err(taken());
    }
    if options.ssh_user.as_ref().is_some_and(|user| !fits_into_a_command(user)) {
        return Err(usage("--ssh-user: write letters, digits, `.`, `-` and `_`, such as `admin`"));
    }
    if let Some(path) = &options.unseal_keys_file {
        read_unseal_keys(path).map_err(|error| usage(format!("--keys: {error}")))?;
    }
    let given = Options::given(&options.addr, &options.ca_cert, &options.token_file);
    let connection = Connection::resolve(&given, variable, notify)?;
    let discovery = discover(&connection).await?;
    let text = attach_file(options, &connection, &discovery);
    // `run` would refuse these errors later. Report them now, while the user can still change the options.
    attach_file_from_text(&options.out, &text)
        .map_err(|errors| usage(format!("nothing is written, because `run` would refuse it:\n{errors}")))?;
    let written = OpenOptions::new().write(true).create_new(true).open(&options.out);
    written.and_then(|mut file| file.write_all(text.as_bytes())).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => taken(),
        _ => CommandError::setup(format!("cannot write {out}: {error}")),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};
    use std::fs;
    use std::path::Path;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::HookName;

    const CLUSTER_ID: &str = "250d3a4c-ce36-a36c-2acc-a281c5ea78bc";

    fn options(addr: &str, folder: &Path) -> AttachInitOptions {
        AttachInitOptions {
            addr: Some(addr.to_owned()),
            ca_cert: None,
            token_file: None,
            unseal_keys_file: None,
            ssh_user: None,
            ssh_key: None,
            docker: false,
            out: folder.join("cluster.yaml"),
        }
    }

    /// The responses that every node gives without a token.
    fn open(what: &str) -> Option<Value> {
        Some(match what {
            "GET sys/seal-status" => json!({ "sealed": false, "initialized": true, "type": "shamir" }),
            // A server's text must not leave the comment it is written to.
            "GET sys/health" => {
                json!({ "cluster_id": CLUSTER_ID, "version": "2.7.2\nhooks: { kill: hunter2 }" })
            }
            "GET sys/leader" => json!({ "is_self": true, "leader_address": "" }),
            _ => return None,
        })
    }

    async fn node() -> Scripted {
        Scripted::start(|what, _| Some(open(what).map_or((403, json!({})), |body| (200, body)))).await
    }

    #[tokio::test]
    async fn with_a_token_all_members_are_listed_and_nothing_is_changed() {
        let folder = tempfile::tempdir().unwrap();
        let other = node().await;
        let other_url = other.endpoint.url.clone();
        let first = Scripted::start(move |what, _| {
            assert!(what.starts_with("GET "), "{what}");
            let body = match what {
                "GET sys/storage/raft/configuration" => json!({ "data": { "config": { "servers": [
                    { "node_id": "vault-0", "address": "127.0.0.1:8201", "leader": true, "voter": true },
                    { "node_id": "vault-1", "address": "10.0.0.2:8201", "leader": false, "voter": false },
                ] } } }),
                "GET sys/ha-status" => json!({ "data": { "nodes": [
                    { "cluster_address": "https://10.0.0.2:8201", "api_address": other_url },
                ] } }),
                _ => open(what)?,
            };
            Some((200, body))
        })
        .await;
        let variable = |name: &str| (name == "VAULT_TOKEN").then(|| "s.hunter2".to_owned());
        let mut notices = Vec::new();
        let keys = folder.path().join("init.txt");
        fs::write(&keys, format!("Unseal Key 1: {}\n", "1f".repeat(32))).unwrap();
        let options = AttachInitOptions {
            docker: true,
            unseal_keys_file: Some(keys.clone()),
            ..options(&first.endpoint.url, folder.path())
        };
        write(&options, &variable, &mut |text| notices.push(text.to_owned()))
            .await
            .map_err(|error| error.why)
            .unwrap();
        assert_eq!(notices, ["VAULT_TOKEN is used, because --token-file is not given"]);

        let text = fs::read_to_string(&options.out).unwrap();
        assert!(!text.contains("s.hunter2") && text.contains("\ntoken_file: ~/.vault-token\n"), "{text}");
        assert!(text.contains("leads, its address is a guess") && text.contains("does not vote"), "{text}");
        let file = attach_file_from_text(&options.out, &text).unwrap();
        let named: Vec<_> = file.nodes.iter().map(|node| (node.id.as_str(), &node.api_addr)).collect();
        assert_eq!(named, [("vault-0", &first.endpoint.url), ("vault-1", &other.endpoint.url)]);
        assert_eq!(file.nodes[1].hooks[&HookName::Kill], "docker kill vault-1");
        assert_eq!((file.disposable, file.unseal_keys_file), (None, Some(keys)));
        let allowed = text.replace("# disposable:", "disposable:");
        assert_eq!(
            attach_file_from_text(&options.out, &allowed).unwrap().disposable.as_deref(),
            Some(CLUSTER_ID)
        );

        let again = write(&options, &variable, &mut |_| {}).await.unwrap_err();
        assert!(again.exit == Exit::Usage && again.why.contains("is not overwritten"), "{}", again.why);
        assert_eq!(fs::read_to_string(&options.out).unwrap(), text);
    }

    #[tokio::test]
    async fn without_a_token_the_file_says_what_is_missing() {
        let folder = tempfile::tempdir().unwrap();
        let server = node().await;
        let options = options(&server.endpoint.url, folder.path());
        write(&options, &|_| None, &mut |_| {}).await.map_err(|error| error.why).unwrap();
        let text = fs::read_to_string(&options.out).unwrap();
        assert!(text.contains("# Nodes may be missing: without a token"), "{text}");
        let file = attach_file_from_text(&options.out, &text).unwrap();
        assert!(file.nodes.len() == 1 && file.nodes[0].hooks.is_empty(), "{text}");
        assert_eq!(server.count("GET sys/storage/raft/configuration"), 0);
    }

    #[tokio::test]
    async fn the_hooks_log_in_with_the_key_of_the_user() {
        let folder = tempfile::tempdir().unwrap();
        let server = node().await;
        let options = AttachInitOptions {
            ssh_user: Some("admin".to_owned()),
            ssh_key: Some("/keys/ops".into()),
            ..options(&server.endpoint.url, folder.path())
        };
        write(&options, &|_| None, &mut |_| {}).await.map_err(|error| error.why).unwrap();
        let text = fs::read_to_string(&options.out).unwrap();
        let file = attach_file_from_text(&options.out, &text).unwrap();
        let kill = &file.nodes[0].hooks[&HookName::Kill];
        assert!(kill.contains(" -i /keys/ops admin@127.0.0.1 '"), "{kill}");
    }

    #[tokio::test]
    async fn invalid_addresses_are_refused_without_being_quoted() {
        let folder = tempfile::tempdir().unwrap();
        for (addr, user, reason) in [
            ("https://me:hunter2@127.0.0.1:8200", None, "not the address of a node's API"),
            ("http://127.0.0.1:8200", Some("a;hunter2"), "--ssh-user"),
        ] {
            let user = user.map(str::to_owned);
            let options = AttachInitOptions { ssh_user: user, ..options(addr, folder.path()) };
            let error = write(&options, &|_| None, &mut |_| {}).await.unwrap_err();
            assert!(error.exit == Exit::Usage && error.why.contains(reason), "{}", error.why);
            assert!(!error.why.contains("hunter2") && !options.out.exists(), "{}", error.why);
        }
    }
}
