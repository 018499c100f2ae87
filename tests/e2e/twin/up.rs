//! `up --like`: no address that it prints tells a client an address of the team's real cluster.

use super::team::Team;
use crate::harness::{RUN_WITHIN, Running, place, vaultquake};
use crate::live::copied::FROM;
use libtest_mimic::Failed;
use std::fs;
use vaultquake_client::{Client, DefaultHeaders, Endpoint, TlsMaterial};

/// The domain of the real cluster. No name in it can exist.
const REAL: &str = "prod.invalid";

/// It balances over all nodes, and replaces the address in each response.
const HAPROXY: &str = "listen vault
  bind :8200
  mode http
  timeout connect 2s
  timeout client 60s
  timeout server 60s
  option httpchk GET /v1/sys/health?standbyok=true
  http-response set-header Location https://vault.prod.invalid/
  default-server ssl verify none check inter 500ms
  server kv1 kv1.prod.invalid:8200
  server kv2 kv2.prod.invalid:8200
  server kv3 kv3.prod.invalid:8200
";

/// These responses have the addresses of nodes, or are redirects.
const PATHS: [&str; 6] = [
    "sys/leader",
    "sys/ha-status",
    "sys/storage/raft/configuration",
    "sys/storage/raft/autopilot/state",
    "sys/storage/raft/snapshot",
    "sys/config/state/sanitized",
];

pub fn behind_haproxy() -> Result<(), Failed> {
    let team = Team::new("up", "raft", "transit");
    for file in fs::read_dir(team.place.join("infra"))? {
        let path = file?.path();
        fs::write(&path, fs::read_to_string(&path)?.replace("example.test", REAL))?;
    }
    team.write("infra/haproxy.cfg", HAPROXY);
    names_only_itself(&team)
}

pub fn of_pods() -> Result<(), Failed> {
    let team = Team { place: place("twin-up-pods") };
    fs::create_dir_all(team.place.join("infra"))?;
    let address = format!("  ha:\n    apiAddr: http://vault.{REAL}:8200\n");
    team.write("infra/values.yaml", &super::pods::VALUES.replace("  ha:\n", &address));
    team.write("infra/vaultquake.yaml", &format!("kind: deployment\nserver: {FROM}\nroute: leader\n"));
    names_only_itself(&team)
}

fn names_only_itself(team: &Team) -> Result<(), Failed> {
    let command = |arguments: &[&str]| {
        let mut command = vaultquake();
        command.args(arguments).env("XDG_STATE_HOME", &team.place).current_dir(&team.place);
        Running::start(&team.place, &mut command).end(RUN_WITHIN)
    };
    let up = command(&["up", "--like", "infra", "--detach"]);
    up.expect_code(0);
    let addresses: Vec<_> = up.stdout.split_whitespace().filter(|word| word.contains("://")).collect();
    let responses = tokio::runtime::Runtime::new()?.block_on(ask_each(&addresses, &up.stdout));
    command(&["down"]).expect_code(0);

    let responses = responses?;
    assert_eq!(addresses.len(), 4, "three nodes and the balancer: {}", up.stdout);
    assert!(addresses.iter().all(|address| address.contains("://127.0.0.1:")), "{addresses:?}");
    assert!(responses.iter().any(|response| response.status == 307), "no standby has redirected");
    for response in responses {
        assert!(!format!("{:?} {}", response.headers, response.body).contains(REAL), "{response:?}");
        let location = response.headers.get("location").and_then(|value| value.to_str().ok());
        for target in location.into_iter().chain(response.body["leader_address"].as_str()) {
            assert!(addresses.iter().any(|address| target.starts_with(address)), "{target}: {addresses:?}");
        }
    }
    Ok(())
}

/// Follows no redirect. A header asks the standbys to redirect instead of forwarding.
async fn ask_each(addresses: &[&str], printed: &str) -> Result<Vec<vaultquake_client::Response>, Failed> {
    let value = |label| printed.lines().find_map(|line| line.trim().strip_prefix(label)).map(str::trim);
    let tls = value("CA ").map(|path| TlsMaterial::from_files(path.as_ref(), None)).transpose()?;
    let token = fs::read_to_string(value("token file ").ok_or("no token file is named")?)?;
    let mut responses = Vec::new();
    for address in addresses {
        let headers = DefaultHeaders::new(None, Some(("x-vault-no-request-forwarding", "true")))?;
        let client = Client::new(&Endpoint::new(address, tls.as_ref())?.carrying(headers.into()))?;
        for path in PATHS {
            responses.push(client.with_token(&token).call(reqwest::Method::GET, path, None).await?);
        }
    }
    Ok(responses)
}
