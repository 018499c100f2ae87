//! Gives Agents and Proxies their ids, roles and nodes, and finds their findings.

use crate::address::Address;
use crate::client::Options;
use crate::{Client, Code, Deployment, Event, FileRole, Finding, Harm, Place, Role, Tree};
use std::collections::BTreeSet;
use vaultquake_input::Hcl;
use vaultquake_model::{ClientPath, Span};

/// The longest outage for which a drill waits.
const IN_A_DRILL: Span = Span::from_secs(60);
const SHORT_SECRET_ID_TTL: Span = Span::from_secs(24 * 3600);
/// For each option, the longest value that is usual. The default of `max_backoff` is 5 minutes.
const BACKOFFS: [(&str, Span); 2] =
    [("max_backoff", Span::from_secs(300)), ("min_backoff", Span::from_secs(30))];

/// `nodes` has the addresses that belong to one node each.
pub(super) fn complete(deployment: &mut Deployment, nodes: &[Address]) {
    let reserved = ClientPath::KUBERNETES_SERVICES.into_iter().chain(["lb"]);
    let mut ids: BTreeSet<_> = reserved.map(str::to_owned).collect();
    for client in &mut deployment.clients {
        let numbered = (2..).map(|number| format!("{}-{number}", client.id));
        let free = std::iter::once(client.id.clone()).chain(numbered).find(|id| ids.insert(id.clone()));
        client.id = free.unwrap_or_default();
        let Some(options) = Options::of(client) else { continue };
        client.role = role(client, &options, &deployment.operations.roles).cloned();
        client.is_pinned_to_node = deployment.facts.node_count() > 1
            && options.address().is_some_and(|(own, _)| {
                !own.is_local()
                    && !own.is_a_service()
                    && (own.is_a_pod() || nodes.iter().any(|it| it.is_same_as(&own)))
            });
        match client.role.as_ref().and_then(|role| role.token_ttl).filter(|ttl| !ttl.0.is_zero()) {
            Some(ttl) => client.exits_after = options.exits_after(&client.source, ttl),
            None => deployment.assumptions.extend(options.exit_on_err().map(|_| {
                format!(
                    "No file shows the TTL of the token of `{}`; the server's default is assumed.",
                    client.id
                )
            })),
        }
        super::client_files::add_access(client, &options, &deployment.operations.notes.access);
        client.files.is_restarted =
            deployment.operations.restarts_clients.as_ref().is_some_and(|restarts| restarts.value);
        let mut found = Findings { client, options: &options, findings: &mut deployment.findings };
        found.pinned();
        found.exits(client.files.is_restarted);
        found.secret_id();
        found.backoff();
    }
    for Client { files, .. } in deployment.clients.clone() {
        files.templates.values().for_each(|source| deployment.take(&source.file, FileRole::AgentTemplate));
        files.policies.iter().for_each(|source| deployment.take(&source.file, FileRole::ClientPolicy));
    }
}

/// An Agent with templates that exits after its login, although its unit is that of a daemon.
pub(crate) fn ended_agent(deployment: &Deployment, tree: &Tree) -> Option<Finding> {
    deployment.operations.notes.lasting_clients.iter().find_map(|unit| {
        let named = Vec::from_iter(tree.sources().filter(|source| source.file.ends_with(&unit.value)));
        let [source] = named[..] else { return None };
        let file = Hcl::parse(&source.text).ok().filter(|file| file.is_on("exit_after_auth"))?;
        file.get("template")?;
        let option = file.entries().into_iter().find(|entry| entry.key == "exit_after_auth")?;
        let what = "An Agent exits after its first login, and its unit restarts it only after a failure. So \
                    its secrets are never renewed.";
        let advice = "Remove `exit_after_auth`. If it is meant to run once, give the unit `Type=oneshot`.";
        let finding = Finding::of_harm(Code::ClientExits, Harm::NeedsPerson, what).advising(advice);
        Some(finding.at([source.place(option.line), unit.place.clone()]))
    })
}

/// The role whose name is in the client's paths, or else the only one.
fn role<'r>(client: &Client, options: &Options, roles: &'r [Role]) -> Option<&'r Role> {
    let words = |text: &str| {
        format!("-{}-", text.to_lowercase().replace(|it: char| !it.is_ascii_alphanumeric(), "-"))
    };
    let files = ["role_id_file_path", "secret_id_file_path", "secret_id_response_wrapping_path"];
    let paths = files.iter().filter_map(|key| options.of_method(&["config", key])?.value.text());
    let paths: String = paths.chain([client.id.clone()]).map(|path| words(&path)).collect();
    let secrets =
        String::from_iter(super::client_files::requests(client).iter().map(|read| words(&read.path)));
    let named_in = |text: &str| {
        roles.iter().filter(|role| text.contains(&words(&role.name))).max_by_key(|role| role.name.len())
    };
    let begins_with_id =
        || roles.iter().filter(|role| words(&role.name).starts_with(&words(&client.id))).collect::<Vec<_>>();
    let only = || match (roles, &begins_with_id()[..]) {
        ([role], _) | (_, &[role]) => Some(role),
        _ => None,
    };
    named_in(&paths).or_else(only).or_else(|| named_in(&secrets)).filter(|_| options.uses_approle())
}

struct Findings<'a> {
    client: &'a Client,
    options: &'a Options,
    findings: &'a mut Vec<Finding>,
}

impl Findings<'_> {
    /// `what` follows the name of the client.
    fn add(
        &mut self,
        code: Code,
        harm: Harm,
        place: Place,
        shown_by: Option<Event>,
        what: &str,
        advice: &str,
    ) {
        let kind = if self.client.is_proxy { "Proxy" } else { "Agent" };
        let what = format!("The {kind} `{}` {what}.", self.client.id);
        self.findings
            .push(Finding { shown_by, ..Finding::of_harm(code, harm, what).at([place]).advising(advice) });
    }

    fn place(&self, line: usize) -> Place {
        self.client.source.place(line)
    }

    fn pinned(&mut self) {
        if let Some((_, line)) = self.options.address().filter(|_| self.client.is_pinned_to_node) {
            let what = "has the address of one node, so it has no service while that node is down or sealed";
            let advice = "Set `vault.address` to the balancer, or to a name that follows the leader.";
            self.add(
                Code::ClientPinnedToNode,
                Harm::Outage,
                self.place(line),
                Some(Event::LeaderLost),
                what,
                advice,
            );
        }
    }

    fn exits(&mut self, is_restarted: bool) {
        let Some(exit) = &self.client.exits_after else { return };
        let (when, option) = match self.options.gives_up_after().filter(|(after, _)| *after == exit.value) {
            Some((after, _)) => {
                let after = Span::from_secs(after.0.as_secs_f64().ceil() as u64);
                (format!("when its reads fail for about {after}"), "exit_on_retry_failure")
            }
            None => ("when one login fails".to_owned(), "exit_on_err"),
        };
        let comes_back = is_restarted && self.options.removes_secret_id().is_none();
        let (harm, then) = if comes_back {
            (Harm::LessReserve, ", and depends on its supervisor to come back")
        } else {
            (Harm::NeedsPerson, "")
        };
        let shown_by = (exit.value <= IN_A_DRILL).then_some(Event::AllRestart);
        let what = format!("exits {when}{then}");
        let advice = if is_restarted && self.options.needs_secret_id_at_start() {
            format!(
                "If each start delivers a new secret id, keep the option and let the supervisor restart it \
                 without a limit. Otherwise set `{option} = false`."
            )
        } else {
            format!("Set `{option} = false`, and alert on its errors, because it then keeps old secrets.")
        };
        self.add(Code::ClientExits, harm, exit.place.clone(), shown_by, &what, &advice);
    }

    fn secret_id(&mut self) {
        if let Some(line) = self.options.removes_secret_id() {
            let what = "removes its secret id after reading it, so after a restart it cannot log in until \
                        it gets a new one";
            let advice = "Deliver a secret id before each start. Or set \
                          `remove_secret_id_file_after_reading = false`, if it may stay on that disk.";
            let harm = if self.client.exits_after.is_some() { Harm::NeedsPerson } else { Harm::LessReserve };
            self.add(Code::ClientRemovesSecretId, harm, self.place(line), None, what, advice);
        }
        let Some(role) = self.client.role.as_ref().filter(|_| !self.options.has_wrapped_secret_id()) else {
            return;
        };
        let is_short = |ttl: &Span| !ttl.0.is_zero() && *ttl <= SHORT_SECRET_ID_TTL;
        let (code, limit) = match (role.secret_id_num_uses, role.secret_id_ttl.filter(is_short)) {
            (Some(1), _) => (Code::SecretIdUsedOnce, "works only once".to_owned()),
            (_, Some(ttl)) => (Code::SecretIdExpires, format!("expires after {ttl}")),
            _ => return,
        };
        let what = format!(
            "has a secret id that {limit}, so a restart or an expired token locks it out until it gets a \
             new one"
        );
        let advice = "Keep the limit, and deliver a new secret id before each login, wrapped and with \
                      `secret_id_response_wrapping_path`. Or log in with the identity of the machine or the \
                      pod.";
        let expires_in_a_drill = role.token_ttl.is_some_and(|ttl| !ttl.0.is_zero() && ttl <= IN_A_DRILL);
        let shown_by =
            (expires_in_a_drill && role.secret_id_num_uses == Some(1)).then_some(Event::AllRestart);
        self.add(code, Harm::NeedsPerson, role.place.clone(), shown_by, &what, advice);
    }

    fn backoff(&mut self) {
        let is_long =
            |(option, usual): &(&str, Span)| self.options.backoff(option).filter(|(pause, _)| pause > usual);
        if let Some((pause, line)) = BACKOFFS.iter().find_map(is_long) {
            let what = format!(
                "waits up to {pause} between attempts, so it comes back that much later than the cluster"
            );
            let mut advice = "Set `min_backoff = \"1s\"` and `max_backoff = \"30s\"`.".to_owned();
            if self.options.gives_up_after().is_some() {
                advice += " First set `exit_on_retry_failure = false`, or it exits after a shorter outage.";
            }
            self.add(Code::ClientWaitsLong, Harm::Outage, self.place(line), None, &what, &advice);
        }
    }
}
