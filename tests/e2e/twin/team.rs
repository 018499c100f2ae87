//! The folder of a team, and commands on its twin.

use crate::harness::{Running, place, vaultquake};
use crate::live::copied::{FROM, Original, original};
use crate::sharing::take_machine;
use std::fs;
use std::path::PathBuf;
use tokio::runtime::Runtime;
use vaultquake_cluster::backend::SealStanza;

const NAMES: [&str; 3] = ["kv1", "kv2", "kv3"];
const STATIC_KEY: [u8; 32] = [7; 32];

pub struct Team {
    pub place: PathBuf,
}

impl Team {
    /// Three nodes with TLS and quick elections.
    pub fn new(name: &str, storage: &str, seal: &str) -> Self {
        let team = Self { place: place(&format!("twin-{name}")) };
        fs::create_dir_all(team.place.join("infra")).unwrap();
        NAMES.iter().for_each(|node| team.write(&format!("infra/{node}.hcl"), &server(node, storage, seal)));
        team.write(
            "infra/vaultquake.yaml",
            &format!("kind: deployment\ncluster_name: acme\nserver: {FROM}\n"),
        );
        team
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.place.join(name), text).unwrap();
    }

    pub fn state(&self, lines: &str) {
        let sheet = "infra/vaultquake.yaml";
        self.write(sheet, &(fs::read_to_string(self.place.join(sheet)).unwrap() + lines));
    }

    /// `options` are those of each server.
    pub fn add_haproxy(&self, options: &str) {
        let servers = NAMES.map(|node| {
            format!("  server {node} {node}.example.test:8200 check check-ssl verify none {options}\n")
        });
        let head = "listen vault\n  bind :8200\n  mode tcp\n  timeout connect 2s\n  timeout check 2s\n  timeout client 60s\n  \
                    timeout server 60s\n  option httpchk GET /v1/sys/health\n";
        self.write("infra/haproxy.cfg", &(head.to_owned() + &servers.concat()));
    }

    pub fn add_admin_socket(&self) {
        let config = fs::read_to_string(self.place.join("infra/haproxy.cfg")).unwrap();
        self.write(
            "infra/haproxy.cfg",
            &format!("global\n  stats socket /run/admin.sock level admin\n{config}"),
        );
    }

    /// A busy machine then causes no election.
    pub fn use_default_timing(&self) {
        for file in NAMES.map(|node| format!("infra/{node}.hcl")) {
            let config = fs::read_to_string(self.place.join(&file)).unwrap();
            self.write(&file, &config.replace("performance_multiplier = 1\n", ""));
        }
    }

    pub fn add_record(&self, dead: Option<&str>, leases: u32) {
        let members =
            NAMES.map(|id| format!("  - {{ id: {id}, votes: true, is_alive: {} }}\n", dead != Some(id)));
        let storage = if dead.is_some() { "raft" } else { "null" };
        self.write(
            "prod.yaml",
            &format!(
                "kind: collected\nname: prod\naddress: https://kv.example.test\ncollected_at: 2026-06-01T00:00:00Z\n\
                 storage: {storage}\nmembers:\n{}size: {{ leases: {leases} }}\nnodes: []\ncertificates: []\nroles: []\nunknown: []\n",
                members.concat()
            ),
        );
        self.state("record: ../prod.yaml\n");
    }

    /// The database of the original lives as long as the result.
    pub fn add_snapshot(&self, has_static_seal: bool) -> (Original, Runtime) {
        let runtime = Runtime::new().unwrap();
        let _machine = take_machine();
        let seal = if has_static_seal { Some(SealStanza::Static { key: STATIC_KEY }) } else { None };
        let original = runtime.block_on(original(&self.place, seal.as_ref()));
        self.state("nodes: 3\nsnapshot: ../prod.snap\nkeys: ../keys\n");
        if has_static_seal {
            self.state("seal_file: ../original/n1/server.hcl\n");
        }
        (original, runtime)
    }

    pub fn start(&self, arguments: &[&str]) -> Running {
        let mut command = vaultquake();
        command.args(arguments).args(["--like", "infra", "--out"]).arg(self.place.join("out"));
        Running::start(&self.place, command.current_dir(&self.place))
    }
}

fn server(node: &str, storage: &str, seal: &str) -> String {
    let join = |peer| format!("retry_join {{ leader_api_addr = \"https://{peer}.example.test:8200\" }}\n");
    let options = match storage {
        "raft" => format!(
            "path = \"/opt/data\"\nnode_id = \"{node}\"\nperformance_multiplier = 1\nautopilot_reconcile_interval = \"3s\"\n{}",
            NAMES.map(join).concat()
        ),
        "consul" => "address = \"consul.example.test:8500\"\n".into(),
        _ => {
            "connection_url = \"postgres://kv:word@db.example.test/kv?sslmode=disable\"\nha_enabled = true\n"
                .into()
        }
    };
    let of_seal = match seal {
        "shamir" => None,
        "transit" => {
            Some("address = \"https://kms.example.test\"\nmount_path = \"transit/\"\nkey_name = \"kv\"")
        }
        "awskms" => Some("region = \"eu-west-1\"\nkms_key_id = \"alias/kv\""),
        _ => Some("current_key_id = \"first\"\ncurrent_key = \"file:///etc/kv/seal.key\""),
    };
    let seal = of_seal.map(|options| format!("seal \"{seal}\" {{\n{options}\n}}\n")).unwrap_or_default();
    format!(
        "api_addr = \"https://{node}.example.test:8200\"\ncluster_addr = \"https://{node}.example.test:8201\"\n\
         disable_mlock = true\nstorage \"{storage}\" {{\n{options}}}\n{seal}listener \"tcp\" {{\naddress = \"0.0.0.0:8200\"\n\
         tls_cert_file = \"/etc/kv/node.crt\"\ntls_key_file = \"/etc/kv/node.key\"\n}}\n"
    )
}
