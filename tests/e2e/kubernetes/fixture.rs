//! The cluster for the tests: a real Kubernetes that the script `cluster` starts, with OpenBao on it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;

const NAMESPACE: &str = "openbao";
const LOCATION: [&str; 4] = ["--context", "vaultquake-test", "--namespace", NAMESPACE];
const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kubernetes/cluster");
/// Kinds of objects that Vaultquake could create, in the namespace and outside.
const KINDS: [&str; 2] = [
    "pods,services,configmaps,secrets,serviceaccounts,roles,rolebindings,networkpolicies,\
     poddisruptionbudgets,persistentvolumeclaims,statefulsets,jobs",
    "namespaces,clusterroles,clusterrolebindings",
];
/// The slowest heal waits a minute for the killed program, and then for a server that has to be unsealed.
const HEALED_WITHIN: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// As the Helm chart installs it by default.
    Chart,
    /// With `setNodeId`, which the loss of a volume needs.
    NodeIds,
    /// With the values that `kube check` advises.
    Mended,
}

/// Ends the cluster when dropped, unless it was up before the tests.
pub struct Testbed {
    bao: PathBuf,
    was_up: bool,
    installed: Option<Layout>,
}

impl Testbed {
    pub fn up(bao: &Path) -> Self {
        let was_up = output(Command::new(SCRIPT).arg("env")).is_ok();
        succeed(Command::new(SCRIPT).arg("up"));
        Self { bao: bao.to_owned(), was_up, installed: None }
    }

    /// Three unsealed nodes in this layout: the same as in the last test, or new ones.
    pub fn install(&mut self, layout: Layout) {
        if self.installed != Some(layout) {
            self.installed = None;
            let option = match layout {
                Layout::Chart => None,
                Layout::NodeIds => Some("--node-ids"),
                Layout::Mended => Some("--mended"),
            };
            let mut install = Command::new(SCRIPT);
            install.arg("install").arg(&self.bao).args(option);
            // Vaultquake has no part in this, and a new cluster can leave a pod unscheduled.
            if !install.status().unwrap().success() {
                succeed(&mut install);
            }
            self.installed = Some(layout);
        }
    }

    /// Makes the next `install` start new servers, whatever their layout is.
    pub fn discard_servers(&mut self) {
        self.installed = None;
    }

    /// The file with this name that the last `install` wrote.
    pub fn file(&self, name: &str) -> PathBuf {
        let state = succeed(in_cluster("sh").args(["-c", "dirname $KUBECONFIG"]));
        Path::new(state.trim()).join(NAMESPACE).join(name)
    }

    /// Marks the cluster as disposable, and returns its id.
    fn disposable(&self) -> String {
        let status = self.in_openbao("bao status -format=json").unwrap();
        let status: serde_json::Value = serde_json::from_str(&status).unwrap();
        let id = status["cluster_id"].as_str().unwrap().to_owned();
        let label = format!("vaultquake-disposable={id}");
        succeed(in_cluster("kubectl").args(["label", "--overwrite", "namespace", NAMESPACE, &label]));
        id
    }

    /// `vaultquake run SCENARIO` on this cluster, with the consent to harm it.
    pub fn run(&self, scenario: &Path, out: &Path) -> Command {
        self.run_as(None, scenario, out)
    }

    /// The same with another kubeconfig than the administrator's.
    pub fn run_as(&self, kubeconfig: Option<&Path>, scenario: &Path, out: &Path) -> Command {
        let mut command = in_cluster("env");
        command.args(kubeconfig.map(|path| format!("KUBECONFIG={}", path.display())));
        command.arg(env!("CARGO_BIN_EXE_vaultquake")).args(["run", "--backend", "kubernetes"]).args(LOCATION);
        command.args(["--runners", "2", "--delete-volumes"]);
        command.args(has_chaos_mesh().then_some("--chaos-mesh"));
        command.arg("--disposable").arg(self.disposable()).arg("--out").arg(out).arg(scenario);
        command.arg("--token-file").arg(self.file("token"));
        if self.installed != Some(Layout::Mended) {
            command.arg("--keys").arg(self.file("init.txt"));
        }
        command
    }

    pub fn vaultquake(&self, arguments: &[&str]) -> Command {
        let mut command = in_cluster(env!("CARGO_BIN_EXE_vaultquake"));
        command.args(arguments).args(LOCATION);
        command
    }

    /// Runs a script in which `k` is `kubectl` in the namespace and `vaultquake` is this program. Returns
    /// what it prints.
    pub fn shell(&self, script: &str) -> String {
        let functions =
            format!("k() {{ kubectl --namespace {NAMESPACE} \"$@\"; }}; vaultquake() {{ \"$0\" \"$@\"; }}");
        let mut bash = in_cluster("bash");
        bash.args([
            "-eo",
            "pipefail",
            "-c",
            &format!("{functions}\n{script}"),
            env!("CARGO_BIN_EXE_vaultquake"),
        ]);
        succeed(&mut bash).trim().to_owned()
    }

    /// Ends a pod as if its node were lost.
    pub fn kill_pod(&self, name: &str) {
        let delete = ["--namespace", NAMESPACE, "delete", "pod", name];
        succeed(in_cluster("kubectl").args(delete).args(["--force", "--grace-period", "0"]));
    }

    /// Runs a script in the first pod, as root of OpenBao. The token is in no command line.
    fn in_openbao(&self, script: &str) -> Result<String> {
        let piped = "{ printf 'export BAO_TOKEN='; cat \"$0\"; echo \"$1\"; } | kubectl -n openbao exec -i \
                     openbao-0 -- sh -e";
        output(in_cluster("sh").args(["-c", piped]).arg(self.file("token")).arg(script))
    }

    /// The names of all objects, which nodes take pods, and what is mounted in OpenBao. An error until all
    /// servers are ready and vote.
    fn everything(&self) -> Result<BTreeSet<String>> {
        let kubectl = |arguments: &[&str]| {
            output(in_cluster("kubectl").args(["--namespace", NAMESPACE]).args(arguments))
        };
        kubectl(&[
            "wait",
            "--for",
            "condition=Ready",
            "--selector",
            "component=server",
            "--timeout",
            "1s",
            "pods",
        ])?;
        let nodes =
            "custom-columns=NODE:.metadata.name,CORDONED:.spec.unschedulable,NOTES:.metadata.annotations";
        let mut all = kubectl(&["get", "nodes", "--output", nodes])?;
        for kinds in KINDS.into_iter().chain(has_chaos_mesh().then_some("networkchaos")) {
            all += &kubectl(&["get", kinds, "--output", "name"])?;
        }
        all += &self.in_openbao(
            "for what in secrets auth policy audit; do bao $what list | sed \"s/^/$what /\"; done
             [ $(bao operator raft list-peers -format=json | grep -c '\"voter\": true') = 3 ]",
        )?;
        Ok(all.lines().map(str::to_owned).collect())
    }

    /// Everything, once the cluster is healthy.
    pub fn before(&self) -> BTreeSet<String> {
        self.wait_until("healthy", |_| true)
    }

    /// Waits until everything is as it was `before`.
    pub fn wait_until_as(&self, before: &BTreeSet<String>) {
        self.wait_until("as before", |now| now == before);
    }

    fn wait_until(&self, what: &str, fits: impl Fn(&BTreeSet<String>) -> bool) -> BTreeSet<String> {
        let began = Instant::now();
        loop {
            let now = self.everything();
            match now {
                Ok(now) if fits(&now) => return now,
                now => {
                    assert!(began.elapsed() < HEALED_WITHIN, "not {what} after {HEALED_WITHIN:?}: {now:#?}")
                }
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }
}

impl Drop for Testbed {
    fn drop(&mut self) {
        if !self.was_up {
            succeed(Command::new(SCRIPT).arg("down"));
        }
    }
}

fn has_chaos_mesh() -> bool {
    std::env::var_os("VAULTQUAKE_CHAOS_MESH").is_some()
}

/// A program with the variables that `kubectl` needs.
fn in_cluster(program: &str) -> Command {
    let with_variables = "variables=$(\"$0\" env) && eval \"$variables\" && exec \"$@\"";
    let mut command = Command::new("bash");
    command.args(["-c", with_variables, SCRIPT, program]);
    command
}

/// What the program printed, or why it failed.
fn output(command: &mut Command) -> Result<String> {
    let output = command.output().unwrap();
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    } else {
        Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)).into())
    }
}

fn succeed(command: &mut Command) -> String {
    output(command).unwrap_or_else(|reason| panic!("{reason}"))
}
