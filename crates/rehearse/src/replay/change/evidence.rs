//! All that an edit is judged by.

use super::logged_use::{LoggedUse, Use, Users};
use super::store::Change;
use crate::replay::client_identity::Client;
use crate::replay::policy_parser::{covers, literal_prefix};
use crate::replay::policy_requests::Rules;
use std::collections::BTreeSet;
use vaultquake_model::rehearsal::RuleName;

pub struct Evidence<'e> {
    pub change: &'e Change,
    pub rules: &'e Rules<'e>,
    pub clients: &'e [Client],
    pub log: Option<&'e LoggedUse>,
    /// The policy and the path of each rule that some client tries.
    pub tried: BTreeSet<(&'e str, &'e str)>,
}

impl Evidence<'_> {
    /// The path of a rule with its namespace. A template stands for anything.
    pub(super) fn pattern(&self, rule: &RuleName) -> String {
        let policy =
            [self.rules.old, self.rules.new].into_iter().find_map(|side| side.policies.get(&rule.policy));
        let path = format!("{}{}", policy.map_or("", |policy| &policy.namespace), rule.path);
        path.split_once("{{").map_or(path.clone(), |(before, _)| format!("{before}*"))
    }

    pub(super) fn covers_existing(&self, pattern: &str) -> bool {
        self.rules.objects.starting_with(literal_prefix(pattern)).any(|path| covers(pattern, path))
    }

    pub(super) fn users(&self, fits: impl Fn(&Use) -> bool) -> Option<Users> {
        self.log.map(|log| log.users(fits))
    }
}
