//! What the variables of a role say that installs the server and is not among the files.

use super::files::names_server;
use super::product::by_variables;
use super::task::Task;
use crate::intake::release::of_text;
use crate::intake::template::jinja::{Evaluated, Truth, is_yes};
use crate::intake::tree::{file_name, folder_of};
use crate::intake::yaml_tree::Node;
use crate::intake::{Fact, Facts, UnreadFile};
use vaultquake_input::client_path::is_in;
use vaultquake_input::configcheck::options::all_types;
use vaultquake_model::Product;

/// The names that ansible-community/ansible-vault has had. Only its variables are known for certain.
const COMMUNITY_ROLE: [&str; 4] = [
    "ansible-community/ansible-vault",
    "ansible-community.ansible-vault",
    "brianshumate/ansible-vault",
    "brianshumate.vault",
];
const SEALS: [(&str, &str); 6] = [
    ("vault_transit", "transit"),
    ("vault_awskms", "awskms"),
    ("vault_azurekeyvault", "azurekeyvault"),
    ("vault_gkms", "gcpckms"),
    ("vault_ocikms", "ocikms"),
    ("vault_enterprise_hsm", "pkcs11"),
];
/// The name of a role with any other word, such as `vault_agent`, is not that of a server.
const SERVER_WORDS: &str = "ansible role hashicorp hashi vault openbao bao server cluster install ha raft";

pub struct MissingRole<'v> {
    pub task: &'v Task<'v>,
    pub requirement: Option<Node>,
    is_verified: bool,
    product: Product,
}

impl<'v> MissingRole<'v> {
    /// `None` unless its name or its source is that of a server.
    pub fn of(task: &'v Task<'v>) -> Option<Self> {
        let name = task.text(&["name"]);
        let requirement = requirement(&name, task);
        let source = requirement.as_ref().map_or(&*name, source_of).to_lowercase();
        let last = source.rsplit(['/', '.']).next()?;
        let is_server = last.split(['-', '_']).all(|word| is_in(SERVER_WORDS, word));
        if !is_server || !names_server(&source) {
            return None;
        }
        Some(Self {
            task,
            requirement,
            is_verified: COMMUNITY_ROLE.iter().any(|role| source.ends_with(role)),
            product: if source.contains("bao") { Product::OpenBao } else { Product::Vault },
        })
    }

    pub fn is_sure(&self) -> bool {
        self.is_verified && self.task.runs == Truth::Yes
    }

    pub fn facts(&self) -> Facts {
        let usual = "that is the usual default of such a role, which is not among the files";
        let is_on = |flag: &Evaluated| is_yes(&flag.value).then_some(());
        let mut version =
            self.variable("vault_version", |given| of_text(self.product, &given.text())?.full_version());
        let enterprise = self.variable("vault_enterprise", |flag| Some(is_yes(&flag.value)));
        if enterprise.value() == Some(&true) {
            version = version.map(|number| number.replace("+ent", "") + "+ent");
        }
        let kind =
            |given: &Evaluated| Some(given.text()).filter(|kind| all_types("storage").contains(&**kind));
        let mut storage = self.variable("vault_backend", kind);
        let seals = SEALS.map(|(name, kind)| self.variable(name, is_on).map(|()| kind.to_owned()));
        let mut seal = seals.into_iter().fold(Fact::Unknown, Fact::or);
        if ["vault_main_configuration_template", "vault_custom_configuration"]
            .iter()
            .any(|name| self.task.scope.location(name).is_some())
        {
            let reason = "the role also gets a configuration of yours";
            storage = storage.made_uncertain(reason);
            seal = seal.made_uncertain(reason);
        }
        Facts {
            product: self.weighed(Fact::Read(self.product, self.task.location().clone()), true),
            version: version.or(by_variables(self.task).version),
            names_enterprise: enterprise.value() == Some(&true),
            storage: storage.or(Fact::guessed("raft".to_owned(), usual)),
            seal: seal.or(Fact::guessed("shamir".to_owned(), usual)),
            restarts: Fact::guessed(true, usual),
            ..Facts::default()
        }
    }

    /// The hosts that the role lets join each other.
    pub fn peers(&self) -> Vec<String> {
        let group = self
            .task
            .scope
            .evaluate("groups[vault_raft_group_name | default('vault_raft_servers')] | join(' ')");
        Evaluated::of(&group).text().split_whitespace().map(str::to_owned).collect()
    }

    pub fn unread(&self) -> UnreadFile {
        let name = self.task.text(&["name"]);
        let location = self.task.location();
        let wanted = self
            .requirement
            .as_ref()
            .map_or(name.clone(), |entry| format!("-r {}", entry.location.file.display()));
        let (kind, folder) =
            if name.matches('.').count() == 2 { ("collection", "collections") } else { ("role", "roles") };
        let wanted = if kind == "role" { &wanted } else { name.rsplit_once('.').unwrap_or_default().0 };
        let reason = format!(
            "the role `{name}` in line {} is not among the files, so the configuration that it writes is not \
             known; fetch it with `ansible-galaxy {kind} install {wanted} -p {}`",
            location.line,
            self.task.play.file.with_file_name(folder).display()
        );
        UnreadFile { path: location.file.clone(), reason }
    }

    fn variable<T>(&self, name: &str, read: impl Fn(&Evaluated) -> Option<T>) -> Fact<T> {
        let found = Evaluated::of(&self.task.scope.get(name));
        let read = read(&found).zip(self.task.scope.location(name));
        self.weighed(
            read.map_or(Fact::Unknown, |(value, location)| Fact::Read(value, location)),
            found.is_sure(),
        )
    }

    fn weighed<T>(&self, fact: Fact<T>, is_sure: bool) -> Fact<T> {
        if is_sure && self.is_sure() { fact } else { fact.made_uncertain("the role is not among the files") }
    }
}

fn source_of(requirement: &Node) -> &str {
    let source = requirement.text("src").or(requirement.text("name")).or(requirement.as_text());
    source.unwrap_or_default().trim_end_matches('/').trim_end_matches(".git")
}

/// The entry of the nearest requirements.yml that has the role.
fn requirement(name: &str, task: &Task) -> Option<Node> {
    let start = folder_of(&task.play.file);
    let folders = start.ancestors().take(4).flat_map(|folder| [folder.to_owned(), folder.join("roles")]);
    let near = folders.flat_map(|folder| task.files.tree.children(&folder));
    near.filter(|source| file_name(&source.file).contains("requirements")).find_map(|source| {
        let document = task.files.document(source)?;
        let is_named =
            |entry: &&Node| entry.text("name").or(source_of(entry).rsplit('/').next()) == Some(name);
        document.get("roles").unwrap_or(&document).items().iter().find(is_named).cloned()
    })
}
