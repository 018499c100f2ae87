//! Deployments and readings for tests.

use crate::assessment::{Standing, TotalLoss};
use crate::equipment::Equipment;
use crate::plan::{DrillSetting, Timing};
use crate::reading::{Disruption, DrillResult};
use crate::sizes::{Capacity, trials};
use crate::variant::Variant;
use vaultquake_core::accept_file::{AcceptFile, AcceptedFinding};
use vaultquake_inspect::intake::running::Record;

pub const RAFT: (&str, &str) = (
    "vault.hcl",
    r#"disable_mlock = true
api_addr = "http://vault-1.example:8200"
cluster_addr = "http://vault-1.example:8201"
storage "raft" {
  path = "/var/lib/vault"
  retry_join { leader_api_addr = "http://vault-1.example:8200" }
  retry_join { leader_api_addr = "http://vault-2.example:8200" }
  retry_join { leader_api_addr = "http://vault-3.example:8200" }
}
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_disable = true
}
"#,
);

/// Nothing in it needs a person, and every fact is known.
pub const SOUND: [(&str, &str); 3] = [
    RAFT,
    (
        "seal.hcl",
        "seal \"transit\" {\n  address = \"https://kms.example:8200\"\n  token = \
         \"hvs.CANARYCANARYCANARYCANARY\"\n  key_name = \"k\"\n  mount_path = \"transit/\"\n}\n",
    ),
    (
        "vaultquake.yaml",
        "kind: deployment\nserver: vault@2.0.1\nzones: 3\nconfig: files\nunseal: seal\nrestarts: \
         true\nroute: direct\naudit: [file, stdout]\nbackup_every: 1h\nmonitoring: { pages_after: 1m }\n",
    ),
];

pub const HAPROXY: (&str, &str) = (
    "haproxy.cfg",
    "listen vault\n  bind :8200\n  mode tcp\n  timeout connect 5s\n  timeout client 30s\n  timeout server \
     30s\n  option httpchk GET /v1/sys/health\n  server a vault-1.example:8200 check inter 10s\n  server b \
     vault-2.example:8200 check inter 10s\n  server c vault-3.example:8200 check inter 10s\n",
);

pub const AGENT: (&str, &str) = (
    "shop.hcl",
    "vault {\n  address = \"http://vault.example:8200\"\n  retry { num_retries = 3 }\n}\nauto_auth {\n  \
     method \"approle\" {\n    config = {\n      role_id_file_path = \"r\"\n      secret_id_file_path = \
     \"s\"\n    }\n  }\n}\ntemplate_config {\n  exit_on_retry_failure = true\n}\ntemplate {\n  source = \
     \"a\"\n  destination = \"b\"\n}\n",
);

/// For tests of the other parts of a verdict.
pub fn no_loss() -> TotalLoss {
    TotalLoss {
        standing: Standing::OnTrack,
        headline: String::new(),
        losses: Vec::new(),
        known: Vec::new(),
        without_seal_key: Vec::new(),
    }
}

pub fn equipped() -> Equipment {
    Equipment {
        has_haproxy: true,
        has_nginx: true,
        has_prometheus: true,
        is_root: true,
        lacks_namespaces: None,
        lacks_loop_disks: None,
    }
}

pub fn setting(deployment: &vaultquake_inspect::intake::Deployment) -> DrillSetting {
    DrillSetting {
        equipment: equipped(),
        timing: Timing::longest([deployment]),
        traffic: None,
        takeover: None,
    }
}

pub fn variant(files: &[(&str, &str)]) -> Variant {
    variant_on(equipped(), files)
}

pub fn variant_on(equipment: Equipment, files: &[(&str, &str)]) -> Variant {
    let folder = tempfile::tempdir().unwrap();
    files.iter().for_each(|(name, text)| std::fs::write(folder.path().join(name), text).unwrap());
    let (deployment, _) = crate::inputs::read(&[folder.path().to_owned()], None, &[]).unwrap();
    let setting = DrillSetting { equipment, ..setting(&deployment) };
    Variant::new(None, deployment, &setting, "drills".into())
}

/// `keys` are those of one entry of `--accept`, without its reason.
pub fn accepting(keys: &str) -> Vec<AcceptedFinding> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, format!("accept: [{{ {keys}, reason: checked }}]")).unwrap();
    AcceptFile::read(file.path(), None).unwrap().findings
}

/// A run whose outage ended by itself.
pub fn outage(seconds: f64) -> DrillResult {
    let disruption = Disruption { seconds, lasting_share: 0.0 };
    DrillResult { run: "runs/a".into(), direct: disruption, ingress: disruption, ..DrillResult::default() }
}

/// The record of a sound cluster, just collected, with one replacement in its text.
pub fn record(old: &str, new: &str) -> Record {
    let text = Record::EXAMPLE.replacen(old, new, 1);
    Record {
        collected_at: jiff::Timestamp::now(),
        certificates: Vec::new(),
        ..Record::parse("a".as_ref(), &text).unwrap()
    }
}

/// With a sheet that answers what no cluster tells.
pub fn running(record: Record) -> Variant {
    let sheet = "kind: deployment\nzones: 3\nseal: awskms\nrestarts: true\nroute: direct\nbackup_every: 1h\n\
                 monitoring: { pages_after: 1m }\nfailover: 30s\n";
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("vaultquake.yaml"), sheet).unwrap();
    let deployment = vaultquake_inspect::intake::survey_with(&[folder.path().to_owned()], &[], Some(&record))
        .unwrap()
        .deployments
        .remove(0);
    let capacity = Capacity::of_this_machine(std::time::Duration::MAX, folder.path(), true);
    let setting = DrillSetting { takeover: trials(&record.size, &capacity).pop(), ..setting(&deployment) };
    Variant::new(None, deployment, &setting, "drills".into())
}
