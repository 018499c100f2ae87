//! What the commands of every platform are written from.

use crate::plan::script::{Variables, function};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::platform::{Platform, VersionLines};
use vaultquake_model::rehearsal::{CopyServer, PlannedCluster, UpgradeMethod};
use vaultquake_model::{NodeTrust, PlannedNode, Product, shell_quote};

/// The shortest time for which a check waits for a node.
const WAIT_MIN_S: u64 = 120;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Old,
    New,
}

#[derive(Clone)]
pub struct Node {
    pub planned: PlannedNode,
    /// Its position among the nodes of the plan, from 0.
    pub index: usize,
    /// Names its variables, such as `NODE_2`.
    pub key: String,
}

pub struct Setting<'s> {
    pub cluster: &'s PlannedCluster,
    pub platform: Platform,
    pub from: &'s CopyServer,
    pub to: &'s CopyServer,
    /// 0 if nodes unseal themselves.
    pub key_threshold: usize,
    /// How long a check waits for a node.
    pub wait_s: u64,
    pub nodes: Vec<Node>,
    /// The nodes that run after the upgrade.
    pub upgraded_nodes: Vec<Node>,
    pub variables: Variables,
}

impl<'s> Setting<'s> {
    /// `longest_ms` is the longest time that a step has taken.
    pub fn new(
        cluster: &'s PlannedCluster,
        [from, to]: [&'s CopyServer; 2],
        key_threshold: usize,
        longest_ms: f64,
    ) -> Self {
        let numbered = cluster.nodes.iter().cloned().enumerate();
        let nodes: Vec<_> = numbered
            .map(|(index, planned)| Node { planned, index, key: format!("NODE_{}", index + 1) })
            .collect();
        let replacement = |node: &Node| {
            let key = format!("NEW_{}", node.index + 1);
            let planned =
                PlannedNode { store: node.planned.store.clone(), ..PlannedNode::placeholder(key.clone()) };
            Node { planned, index: node.index, key }
        };
        let upgraded_nodes = match cluster.method {
            UpgradeMethod::Replacement => nodes.iter().map(replacement).collect(),
            UpgradeMethod::InPlace | UpgradeMethod::Pods => nodes.clone(),
        };
        let platform = cluster.platform.clone().unwrap_or(match cluster.method {
            UpgradeMethod::Pods => Platform::Kubernetes(Default::default()),
            UpgradeMethod::InPlace | UpgradeMethod::Replacement => Platform::Machines { unit: None },
        });
        let wait_s = WAIT_MIN_S.max(((3.0 * longest_ms / 1e3) as u64).next_multiple_of(60));
        let variables = Variables::default();
        Self { cluster, platform, from, to, key_threshold, wait_s, nodes, upgraded_nodes, variables }
    }

    fn server(&self, side: Side) -> &CopyServer {
        if side == Side::Old { self.from } else { self.to }
    }

    pub fn product(&self, side: Side) -> Product {
        Product::from_title(&self.server(side).product).unwrap_or(Product::OpenBao)
    }

    pub fn is_a_move(&self) -> bool {
        self.from.product != self.to.product
    }

    /// Its numbers, as `status` has them.
    pub fn version(&self, side: Side) -> String {
        shell_quote(self.server(side).version.split('+').next().unwrap_or_default())
    }

    /// Such as `Vault 2.0.1 with its files`.
    pub fn package(&self, side: Side) -> String {
        let with = match (self.cluster.has_new_files, self.cluster.has_new_plugins) {
            (false, false) => "",
            (true, false) => " with its files",
            (false, true) => " with its plugins",
            (true, true) => " with its files and plugins",
        };
        let CopyServer { product, version } = self.server(side);
        format!("{product} {version}{with}")
    }

    /// Whether more changes than the number of the version.
    pub fn has_other_changes(&self) -> bool {
        self.is_a_move() || self.cluster.has_new_files || self.cluster.has_new_plugins
    }

    /// `None` if they are unknown, or if editing them is not enough.
    fn version_lines(&self) -> Option<&VersionLines> {
        if self.has_other_changes() { None } else { self.cluster.version_lines.as_ref() }
    }

    /// The lines that write the version into the team's files. `None` if the operator has to change them.
    pub fn edit_files(&self, side: Side) -> Option<Vec<String>> {
        let found = self.version_lines()?;
        let mut by_file = BTreeMap::<_, String>::new();
        for (file, line) in &found.lines {
            *by_file.entry(path_word(file)).or_default() += &format!(" {line}");
        }
        Some(
            by_file
                .iter()
                .map(|(file, lines)| format!("write_version {} {file}{lines}", self.version(side)))
                .collect(),
        )
    }

    /// `write_version VERSION FILE LINE…`, if [`Self::edit_files`] needs it. The end of a number matters,
    /// because 1.21.1 is also the beginning of 1.21.10.
    pub fn write_version(&self) -> Option<String> {
        let written = self.version_lines()?.written.clone();
        let versions = BTreeSet::from([written, self.version(Side::Old), self.version(Side::New)]);
        let pattern = versions.into_iter().collect::<Vec<_>>().join("|").replace('.', "\\.");
        let body = format!(
            r#"local line
for line in "${{@:3}}"; do
  sed -E -i.bak "${{line}}s/({pattern})([^0-9.]|\.[^0-9]|\$)/$1\2/g" "$2" && rm "$2.bak" || return
  sed -n "${{line}}p" "$2" | grep -Fq "$1" || {{ echo "Line $line of $2 no longer has the version." >&2; return 1; }}
done"#
        );
        Some(function("write_version", [body]))
    }

    /// How the files of its snapshots begin. It names the cluster, so that the pages of two clusters can be
    /// followed in one folder.
    pub fn snapshot_prefix(&self) -> String {
        let name = self.cluster.name.as_deref().unwrap_or("cluster");
        let file = format!("snapshot-{name:.60}-{}", self.from.version);
        file.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.', "-")
    }

    /// Whether [`Self::edit_files`] changes this file.
    pub fn edits(&self, file: &std::path::Path) -> bool {
        self.version_lines().is_some_and(|found| found.lines.iter().any(|(edited, _)| edited == file))
    }

    /// The files that [`Self::edit_files`] changes, as words for the shell.
    pub fn edited_files(&self) -> String {
        let lines = self.cluster.version_lines.iter().flat_map(|found| &found.lines);
        let mut files: Vec<_> = lines.map(|(file, _)| path_word(file)).collect();
        files.dedup();
        files.join(" ")
    }

    /// The operator's own command for this version. `does` has `{}` for the version.
    pub fn own_command(&self, name: &str, side: Side, does: &str) -> String {
        format!("eval {}", self.own_word(name, side, does))
    }

    pub fn own_word(&self, name: &str, side: Side, does: &str) -> String {
        let suffix = if side == Side::Old { "OLD" } else { "NEW" };
        let meaning = format!("A command that {}", does.replace("{}", &self.package(side)));
        self.variables.word(&format!("{name}_{suffix}"), &meaning)
    }

    pub fn store(&self, node: &Node) -> String {
        self.variables.known_or(node.planned.known_store(), "DATA_FOLDER", "The `path` of Raft on a node")
    }

    /// An address of the API with this host, which is a word for the shell.
    pub fn address_at(&self, host: &str) -> String {
        let first = &self.nodes[0].planned;
        let model = first.local_address.as_deref().or(first.known_address());
        let scheme = model.and_then(|address| Some(address.split_once("://")?.0));
        let port = model.and_then(|address| address.rsplit(':').next());
        let scheme = self.variables.known_or(scheme, "SCHEME", "The scheme of the API, http or https");
        let port = self.variables.known_or(port, "PORT", "The port of the API");
        format!("{scheme}://{host}:{port}")
    }

    pub fn may_use_tls(&self) -> bool {
        let first = &self.nodes[0].planned;
        !first.local_address.as_ref().unwrap_or(&first.address).starts_with("http://")
    }

    /// The prefix of the variables that the old version's program prefers.
    fn prefix(&self) -> String {
        self.product(Side::Old).binary().to_uppercase()
    }

    /// `send` for nodes that this machine reaches. The empty variables would redirect the request.
    pub fn send_from_here(&self, address: &str) -> String {
        let prefix = self.prefix();
        let program = self.product(Side::Old).binary();
        let line = format!(
            "{prefix}_ADDR={address} {prefix}_TOKEN=$TOKEN {prefix}_AGENT_ADDR= {prefix}_NAMESPACE= {prefix}_FORMAT=table \\\n  {program} \"${{@:2}}\""
        );
        function("send", [line])
    }

    /// Whether the commands inside containers cannot verify the certificates of the nodes.
    pub fn skips_verification(&self) -> bool {
        let is_in_containers = matches!(self.platform, Platform::Compose(_) | Platform::Kubernetes(_));
        is_in_containers && self.may_use_tls() && self.nodes.iter().any(|node| node.planned.trust.is_none())
    }

    /// The variables with which the server's program reaches the API of its own node.
    fn local_variables(&self, node: &Node) -> Vec<String> {
        let PlannedNode { local_address, trust, .. } = &node.planned;
        let mut variables: Vec<_> = local_address.iter().map(|address| format!("ADDR={address}")).collect();
        match trust {
            _ if !self.may_use_tls() => {}
            Some(NodeTrust { ca_file, name }) => variables.extend([
                format!("CACERT={ca_file}"),
                format!("TLS_SERVER_NAME={name}"),
                "SKIP_VERIFY=false".to_owned(),
            ]),
            None => variables.push("SKIP_VERIFY=true".to_owned()),
        }
        variables.iter().map(|variable| shell_quote(&format!("{}_{variable}", self.prefix()))).collect()
    }

    /// `send` for containers, whose own variables may be those of a transit seal. `exec` starts a program in
    /// the container `$1`. The token is in the first line of the input.
    pub fn send_in_container(&self, exec: &str, target: impl Fn(&Node) -> String) -> String {
        let prefix = self.prefix();
        let of_nodes: Vec<_> = self.nodes.iter().map(|node| self.local_variables(node).join(" ")).collect();
        let choice = if of_nodes.iter().all(|variables| *variables == of_nodes[0]) {
            format!("local api=({})", of_nodes[0])
        } else {
            let case = |(node, variables)| format!("  {}) api=({variables});;\n", target(node));
            format!(
                "local api\ncase $1 in\n{}esac",
                self.nodes.iter().zip(&of_nodes).map(case).collect::<String>()
            )
        };
        let program = self.product(Side::Old).binary();
        let inside = format!(
            "unset VAULT_NAMESPACE BAO_NAMESPACE; read -r timeout token\n      \
             export {prefix}_CLIENT_TIMEOUT=$timeout {prefix}_FORMAT=table {prefix}_TOKEN=$token; exec env \"$@\""
        );
        let send = format!(
            "{{ echo \"${{VAULT_CLIENT_TIMEOUT:-60}} $TOKEN\"; cat; }} |\n  {exec} \\\n    sh -c '{inside}' \\\n    - \"${{api[@]}}\" {program} \"${{@:2}}\""
        );
        function("send", [choice, send])
    }
}

/// A path as a word for the shell, which no program takes for an option.
pub fn path_word(path: &std::path::Path) -> String {
    match &*path.to_string_lossy() {
        "" => ".".to_owned(),
        text if text.starts_with('-') => shell_quote(&format!("./{text}")),
        text => shell_quote(text),
    }
}
