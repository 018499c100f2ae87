//! Tokens and secret ids stop working when they are revoked, used up or expired, as their own responses say.

use crate::explore::case::{Case, Condition};
use crate::explore::generator::SHORT_TTL_SECONDS;
use crate::explore::invariant::Invariant;
use crate::explore::request::{Method, Operation, Reference, Request, Role, StepId};
use crate::explore::session::{Exchange, SETTLE, Session};
use std::time::Duration;

#[derive(Clone, Copy, PartialEq, Eq)]
enum CredentialKind {
    Token,
    SecretId,
    WrappingToken,
}

impl CredentialKind {
    /// Where a response has the credential, its lifetime and its number of uses.
    fn fields(self) -> (&'static str, [&'static str; 3]) {
        match self {
            Self::Token => ("auth", ["client_token", "lease_duration", "num_uses"]),
            Self::SecretId => ("data", ["secret_id", "secret_id_ttl", "secret_id_num_uses"]),
            Self::WrappingToken => ("wrap_info", ["token", "ttl", "num_uses"]),
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Token => "a token",
            Self::SecretId => "a secret id",
            Self::WrappingToken => "a wrapping token",
        }
    }
}

pub struct Credential {
    kind: CredentialKind,
    origin: Exchange,
    secret: Reference,
    lifetime: Reference,
    uses: Reference,
}

impl Credential {
    pub fn issued_by(origin: &Exchange) -> Option<Self> {
        // A renewal returns an old token, and a value that the client chose can be issued again.
        let is_chosen = ["id", "secret_id"].iter().any(|name| {
            origin.request.arguments.get(*name).is_some_and(|argument| argument.references().is_empty())
        });
        if is_chosen || ["renew", "custom-"].iter().any(|word| origin.request.operation.path.contains(word)) {
            return None;
        }
        [CredentialKind::Token, CredentialKind::SecretId, CredentialKind::WrappingToken].into_iter().find_map(
            |kind| {
                let (part, names) = kind.fields();
                let [secret, lifetime, uses] = names.map(|name| origin.id.at(&[part, name]));
                origin.response.at(&secret.keys).as_str().filter(|secret| !secret.is_empty())?;
                Some(Self { kind, origin: origin.clone(), secret, lifetime, uses })
            },
        )
    }

    fn number(&self, reference: &Reference) -> u64 {
        self.origin.response.at(&reference.keys).as_u64().unwrap_or(0)
    }

    /// A request that succeeds only while the credential is valid, and the steps that show this.
    fn usage(&self, session: &mut Session) -> Option<(Request, Vec<StepId>)> {
        let secret = self.secret.clone();
        let request = match self.kind {
            CredentialKind::Token => {
                Request { token: Some(secret), ..Request::new(Method::Get, "auth/token/lookup-self") }
            }
            CredentialKind::WrappingToken => {
                Request::new(Method::Post, "sys/wrapping/unwrap").with("token", secret)
            }
            CredentialKind::SecretId => {
                let role_id = Operation::new(Method::Get, "auth/approle/role/{role_name}/role-id");
                let role = session.send(self.origin.request.redirected(&role_id)?)?;
                let login = Request::new(Method::Post, "auth/approle/login")
                    .with("role_id", role.id.at(&["data", "role_id"]));
                // A role can be set to need no secret id.
                let control = session.send(login.clone().with("secret_id", "wrong"))?;
                return if control.response.is_refusal() {
                    Some((login.with("secret_id", secret), vec![control.id]))
                } else {
                    None
                };
            }
        };
        Some((request, Vec::new()))
    }

    fn case(&self, end: &str) -> Case {
        Case::new(Invariant::Ends, format!("{} works after {end}", self.kind.description()))
    }

    /// Uses the credential `allowed` times and then once more, on the nodes in turn.
    fn must_end(&self, session: &mut Session, mut case: Case, allowed: u64) -> Option<()> {
        let (usage, controls) = self.usage(session)?;
        session.tally.checked(Invariant::Ends);
        let mut last = self.origin.id;
        for turn in 0..=allowed {
            let node = if turn % 2 == 0 && session.player.cluster.has_standby() {
                Role::Standby
            } else {
                Role::Leader
            };
            last = session.send(usage.to(node)).filter(|used| used.response.is_success())?.id;
            case = case.given(&[last]);
        }
        session.suspect_after_pause(case.given(&controls).keeping(usage.arguments.keys()), last);
        Some(())
    }

    pub fn check_uses(&self, session: &mut Session) {
        let allowed = if self.kind == CredentialKind::WrappingToken { 1 } else { self.number(&self.uses) };
        if (1..=2).contains(&allowed) {
            let case = self
                .case("its last use")
                .when(Condition::as_seen(self.uses.clone(), &session.player.responses));
            self.must_end(session, case, allowed);
        }
    }

    pub fn check_revocation(&self, session: &mut Session, exchange: &Exchange) {
        let Request { operation, arguments, token, .. } = &exchange.request;
        let named = match operation.path.as_str() {
            "auth/token/revoke-self" => token.as_ref(),
            _ => exchange.request.fields().find_map(|(_, argument)| argument.references().pop()),
        };
        let names = |step| named.is_some_and(|reference| reference.step == step);
        let is_revocation = match self.kind {
            CredentialKind::Token => operation.path.starts_with("auth/token/revoke"),
            CredentialKind::WrappingToken => operation.path == "sys/wrapping/rewrap",
            CredentialKind::SecretId => {
                operation.path.ends_with("/destroy")
                    && arguments.get("role_name") == self.origin.request.arguments.get("role_name")
            }
        };
        let parent =
            if operation.path.ends_with("-orphan") { None } else { self.origin.request.token.as_ref() };
        let is_child = self.origin.request.operation.path.starts_with("auth/token/create")
            && *self.origin.response.at(&["auth", "orphan"]) == false
            && parent.is_some_and(|parent| names(parent.step));
        let was_orphaned = || {
            let mut requests = session.steps.iter().filter_map(|step| step.request());
            requests.any(|request| request.operation.path.ends_with("revoke-orphan"))
        };
        if is_revocation && (names(self.origin.id) || is_child && !was_orphaned()) {
            let case = self.case(&operation.to_string()).given(&[exchange.id, self.origin.id]);
            self.must_end(session, case.keeping(arguments.keys()), 0);
        }
    }

    /// `removal` has disabled the auth method at `mount`.
    pub fn check_unmount(&self, session: &mut Session, mount: &str, removal: StepId) {
        let kind = self.origin.id.at(&["auth", "token_type"]);
        if self.origin.request.operation.path.starts_with(mount)
            && *self.origin.response.at(&kind.keys) == "service"
        {
            let case = self.case("its auth method was disabled").given(&[removal]);
            self.must_end(session, case.when(Condition::as_seen(kind, &session.player.responses)), 0);
        }
    }
}

/// The sequence must not have renewed any of them.
pub fn check_expiry(session: &mut Session, credentials: &[Credential]) {
    let short = u64::from(SHORT_TTL_SECONDS);
    let mut pause = None;
    for credential in
        credentials.iter().filter(|credential| (1..=short).contains(&credential.number(&credential.lifetime)))
    {
        let pause = *pause.get_or_insert_with(|| session.wait(Duration::from_secs(short) + SETTLE));
        let lifetime = Condition::as_seen(credential.lifetime.clone(), &session.player.responses);
        credential.must_end(session, credential.case("its TTL").given(&[pause]).when(lifetime), 0);
    }
}
