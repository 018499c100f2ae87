//! The commands of a plan or a runbook.

use vaultquake_model::{
    CopyServer, PlanCommand, PlannedCluster, PlannedNode, Product, UpgradeMethod, shell_quote,
};

pub fn ran(line: String) -> PlanCommand {
    PlanCommand { line, was_run: true }
}

pub fn not_run(line: String) -> PlanCommand {
    PlanCommand { line, was_run: false }
}

/// The server's own program.
#[derive(Clone, Copy)]
pub struct Cli(pub Product);

impl Cli {
    pub fn of(server: &CopyServer) -> Self {
        Self(Product::from_title(&server.product).unwrap_or(Product::OpenBao))
    }

    pub fn run(self, arguments: &str) -> PlanCommand {
        ran(format!("{} {arguments}", self.0.binary()))
    }

    pub fn address_variable(self) -> &'static str {
        if self.0 == Product::Vault { "VAULT_ADDR" } else { "BAO_ADDR" }
    }

    pub fn point_at(self, address: &str) -> PlanCommand {
        ran(format!("export {}={}", self.address_variable(), shell_quote(address)))
    }

    /// These would override the address or the login. `bao` prefers its own variables, and falls back on
    /// those of Vault.
    pub fn clear_overrides(self) -> PlanCommand {
        let more_variables =
            if self.0 == Product::Vault { "" } else { " BAO_AGENT_ADDR BAO_TOKEN BAO_NAMESPACE" };
        ran(format!("unset{more_variables} VAULT_AGENT_ADDR VAULT_TOKEN VAULT_NAMESPACE"))
    }
}

/// What is done to a node's machine. The rehearsal signalled processes and swapped their files instead.
#[derive(Clone, Copy)]
pub struct Machines<'m>(pub &'m PlannedCluster);

impl Machines<'_> {
    pub fn are_pods(self) -> bool {
        self.0.method == UpgradeMethod::Pods
    }

    pub fn pod(node: &PlannedNode) -> String {
        shell_quote(
            &node.pod().map_or(format!("POD_OF_{}", node.name()), |pod| pod.trim_start_matches('-').into()),
        )
    }

    /// The remote shell reads the command once more.
    pub fn ssh(node: &PlannedNode, command: &str) -> PlanCommand {
        not_run(format!("ssh {} {}", shell_quote(node.host.trim_start_matches('-')), shell_quote(command)))
    }

    pub fn service(node: &PlannedNode, verb: &str, server: &CopyServer) -> PlanCommand {
        Self::ssh(node, &format!("sudo systemctl {verb} {}", Cli::of(server).0.name()))
    }

    /// A StatefulSet runs the pods with the lowest numbers.
    pub fn scale(pods: usize) -> PlanCommand {
        not_run(format!("kubectl scale statefulset STATEFULSET --replicas={pods}"))
    }

    pub fn delete_pod(node: &PlannedNode) -> PlanCommand {
        not_run(format!("kubectl delete pod {}", Self::pod(node)))
    }

    /// Such as `Vault 2.0.1 with its files`.
    pub fn package(self, server: &CopyServer) -> String {
        let with = match (self.0.has_new_files, self.0.has_new_plugins) {
            (false, false) => "",
            (true, false) => " with its files",
            (false, true) => " with its plugins",
            (true, true) => " with its files and plugins",
        };
        format!("{} {}{with}", server.product, server.version)
    }

    pub fn haproxy(self, command: &str) -> PlanCommand {
        let socket = self.0.admin_socket.as_deref().unwrap_or_default();
        let socket = socket.rsplit('@').next().unwrap_or_default();
        let address = match socket.trim_start_matches('*') {
            path if path.contains('/') => format!("unix-connect:{path}"),
            port if port.starts_with(':') => format!("tcp:127.0.0.1{port}"),
            address => format!("tcp:{address}"),
        };
        not_run(format!(
            "echo {} | ssh BALANCER {}",
            shell_quote(command),
            shell_quote(&format!("sudo socat stdio {}", shell_quote(&address)))
        ))
    }
}
