//! Rounds of requests, each sent with the reads that the laws need.

use super::{Part, Sequence, Theme};
use crate::explore::case::Case;
use crate::explore::cluster::Topology;
use crate::explore::generator::SHORT_TTL_SECONDS;
use crate::explore::invariant::Invariant;
use crate::explore::invariants::credentials::{self, Credential};
use crate::explore::invariants::{
    batches, certificates, effects, lists, nodes, permissions, quotas, spelling, writes,
};
use crate::explore::request::{Argument, Method, Operation, Request, Role};
use crate::explore::session::Exchange;
use crate::explore::vocabulary::{Mount, VOCABULARY};
use rand::seq::IndexedRandom;

/// Drawn operations between two events.
const ROUND: usize = 30;
/// Clients retry, and servers count that.
const RETRIES: usize = 4;
/// After so many objects that slow the server down, the examples begin anew.
const PILE_MAX: usize = 10;
const CHANGES_PER_SETTING: usize = 6;

impl<'a> Sequence<'_, 'a> {
    pub(super) fn examples(&mut self) {
        for example in &self.session.generator.repertoire.examples {
            if let Some(request) = self.session.generator.example(example) {
                self.judge(request);
            }
        }
        self.session.set_up_until =
            self.session.set_up_until.or(self.session.steps.last().map(|step| step.id));
    }

    fn is_allowed(&self, operation: &Operation) -> bool {
        let defers_expiry = self.session.generator.short_lived && operation.path.contains("renew");
        let seals_one_node = self.theme.topology() != Topology::OneNode && operation.path.ends_with("seal");
        !defers_expiry && !seals_one_node
    }

    fn is_setting(&self, operation: &Operation) -> bool {
        operation.method == Method::Post && self.session.description.has(Method::Get, &operation.path)
    }

    /// A plain request. If it is refused, an earlier one may have removed what it needs, so the examples come
    /// again.
    fn plain(&mut self, operation: &Operation, node: Role) -> Option<Request> {
        for is_first in [true, false] {
            let request = self.session.generator.draw(operation, true)?;
            let node = if nodes::trusts_standby(self.session, operation) { node } else { Role::Leader };
            if self.judge(request.to(node))?.response.is_success() {
                return Some(request);
            } else if is_first && !operation.method.reads() {
                self.examples();
            }
        }
        None
    }

    /// Sends each operation to the standby, and the same request to the leader.
    pub(super) fn tour(&mut self, part: Part) -> Option<()> {
        self.examples();
        for operation in self.session.generator.shuffled(part.index, part.of) {
            self.go_on()?;
            if self.is_allowed(operation) && !VOCABULARY.is_view(operation) {
                let Some(plain) = self.plain(operation, Role::Standby) else { continue };
                self.judge(plain.clone());
                // What works only once is now used up on both nodes. A new one is used up on the leader
                // alone.
                if plain.references().next().is_some()
                    && self.judge(plain.clone()).is_some_and(|again| again.response.is_refusal())
                {
                    self.examples();
                    self.plain(operation, Role::Leader).and_then(|again| self.judge(again));
                }
                if self.session.description.0[operation].is_unauthenticated {
                    self.vary(&plain.to(Role::Standby))?;
                } else if self.is_setting(operation) {
                    // A plain request changes next to nothing that a standby could miss.
                    for (name, value) in
                        self.session.generator.variations(operation).into_iter().take(CHANGES_PER_SETTING)
                    {
                        self.judge(plain.clone().with(name, value));
                    }
                }
            }
        }
        self.round()
    }

    /// Tries each value on its own. For a setting the accepted values then pile up, so that they meet each
    /// other.
    pub(super) fn sweep(&mut self, part: Part) -> Option<()> {
        self.examples();
        if part.index == 0 {
            self.restrict();
        }
        for operation in self.session.generator.shuffled(part.index, part.of) {
            self.go_on()?;
            let Some(plain) = self.plain(operation, Role::Leader) else { continue };
            if plain.references().next().is_some() {
                self.judge(plain.clone());
            }
            for request in effects::occasions(&plain) {
                self.judge(request);
                self.discard(&plain);
            }
            let accepted = self.vary(&plain)?;
            if self.is_setting(operation) {
                accepted.into_iter().rev().fold(plain.clone(), |piled, (name, value)| {
                    let exchange = self.judge(piled.clone().with(name, value));
                    exchange
                        .filter(|exchange| exchange.response.is_success())
                        .map_or(piled, |exchange| exchange.request)
                });
            }
            self.discard(&plain);
        }
        self.examples();
        Some(())
    }

    /// Deletes what a request has written, which is by now so odd that little else would work with it.
    fn discard(&mut self, write: &Request) -> Option<Exchange> {
        let Operation { method, path } = &write.operation;
        if !method.has_body() || !self.session.description.has(Method::Delete, path) {
            return None;
        }
        self.judge(write.redirected(&Operation::new(Method::Delete, path))?)
    }

    /// Puts the examples under policies and quotas, before odd settings refuse requests for other reasons.
    fn restrict(&mut self) {
        for read in self.session.send_all(self.session.generator.views()) {
            permissions::check_other_names(self.session, &read);
        }
        let Some(Mount(mount)) = self.mounts().first() else { return };
        for operation in self.session.generator.shuffled(0, 1) {
            if operation.path.starts_with(&format!("{mount}/login"))
                && let Some(login) = self.plain(operation, Role::Leader)
            {
                quotas::check(self.session, mount, &login);
            }
        }
    }

    /// Changes one field at a time, and returns the values that were accepted. A login that fails is retried.
    fn vary(&mut self, plain: &Request) -> Option<Vec<(&'a str, Argument)>> {
        let mut accepted = Vec::new();
        for (name, value) in self.session.generator.variations(&plain.operation) {
            self.go_on()?;
            let request = plain.clone().with(name, value.clone());
            if self.judge(request.clone()).is_some_and(|exchange| exchange.response.is_success()) {
                accepted.push((name, value));
                if accepted.len() % PILE_MAX == 0 && VOCABULARY.piles_up.fit(&plain.operation) {
                    self.examples();
                }
            } else if self.session.description.0[&plain.operation].is_unauthenticated {
                self.session.send_all(vec![request; RETRIES]);
                self.judge(plain.clone());
            }
        }
        Some(accepted)
    }

    /// Begins anew, because odd settings or a lockout would refuse an expired credential for the wrong
    /// reason.
    pub(super) fn expire(&mut self) -> Option<()> {
        self.delete_everything();
        self.examples();
        self.session.generator.short_lived = true;
        for (operation, _) in &self.session.generator.repertoire.examples {
            self.plain(operation, Role::Leader);
        }
        credentials::check_expiry(self.session, &std::mem::take(&mut self.credentials));
        self.round()?;
        credentials::check_expiry(self.session, &self.credentials);
        Some(())
    }

    /// Twice, because one object can keep another from being deleted.
    pub(super) fn delete_everything(&mut self) {
        let views = self.session.generator.views();
        for view in views.iter().chain(&views).filter(|view| view.operation.method == Method::Get) {
            let delete = Operation::new(Method::Delete, &view.operation.path);
            if delete.path.ends_with('}')
                && self.session.generator.repertoire.has(&delete)
                && self.session.current(view.clone()).is_some_and(|read| read.response.is_success())
            {
                view.redirected(&delete).and_then(|delete| self.judge(delete));
            }
        }
    }

    /// Begins with the examples, because the round before may have deleted what most operations need.
    pub(super) fn round(&mut self) -> Option<()> {
        self.examples();
        let mut previous = None;
        for _ in 0..ROUND {
            self.go_on()?;
            let operation = match previous {
                Some(previous) if self.chance(25) => self.session.generator.neighbour(previous),
                _ => self.session.generator.next_operation(),
            };
            previous = Some(operation);
            if self.is_allowed(operation) {
                self.attempt(operation);
            }
            if self.chance(15)
                && let Some(earlier) = self.accepted.choose(&mut self.session.generator.random)
            {
                self.vary_and_judge(earlier.clone());
            }
        }
        Some(())
    }

    /// Tries a bold request, then one that heeds the error, then a plain one.
    fn attempt(&mut self, operation: &Operation) -> Option<Exchange> {
        let bold = self.session.generator.draw(operation, false)?;
        let mut last = self.vary_and_judge(bold.clone())?;
        if self.chance(15) {
            for _ in 0..if last.response.is_success() { 1 } else { RETRIES } {
                self.judge(bold.clone());
            }
        }
        if last.response.is_refusal()
            && let Some(repaired) = self.session.generator.repair(&bold, &last.response.error())
        {
            last = self.vary_and_judge(repaired)?;
        }
        let plain = self.session.generator.draw(operation, true)?;
        if last.response.is_success() || plain == last.request { Some(last) } else { self.judge(plain) }
    }

    fn vary_and_judge(&mut self, mut request: Request) -> Option<Exchange> {
        let to_standby = self.chance(45) && nodes::trusts_standby(self.session, &request.operation);
        request.node = if to_standby { Role::Standby } else { Role::Leader };
        if self.chance(12) && request.token.is_none() {
            request.token = self.session.generator.product("client_token", false);
        }
        let wrap_seconds = if self.session.generator.short_lived { SHORT_TTL_SECONDS } else { 3600 };
        request.wrap_seconds = if self.chance(4) { Some(wrap_seconds) } else { None };
        self.judge(request)
    }

    /// Sends a request, with all that the laws need before and after it.
    fn judge(&mut self, request: Request) -> Option<Exchange> {
        let session = &mut *self.session;
        // While things expire, two reads may differ for that reason alone.
        let is_stable = !session.generator.short_lived;
        let is_write = !VOCABULARY.is_view(&request.operation);
        let views = if is_write && is_stable { session.generator.views_near(&request) } else { Vec::new() };
        // A sweep sends many requests, and few of them fail.
        let near = if matches!(self.theme, Theme::Sweep(_)) { 1 } else { usize::MAX };
        let mut before: Vec<_> =
            views.into_iter().take(near).filter_map(|view| session.current(view)).collect();
        let capabilities = permissions::capabilities(session, &request);
        let mut exchange = session.send(request)?;
        if let Some(capabilities) = capabilities {
            permissions::check_permission(session, &capabilities, &exchange);
        }
        if exchange.response.is_success() {
            before.truncate(2);
        }
        let reads = session.repeat(&before);
        if exchange.response.is_success() {
            if let Some((_, read)) =
                reads.first().filter(|(before, after)| before.response.status() != after.response.status())
            {
                lists::check_membership(session, read);
            }
            nodes::compare(session, reads.iter().map(|(_, after)| after.clone()).collect(), None);
        }
        // A wrapped response hides its warnings, and each token has its own cubbyhole.
        let is_plain = exchange.request.wrap_seconds.is_none() && exchange.request.token.is_none();
        if exchange.response.is_success() && is_plain && is_stable {
            effects::check(session, &exchange);
            certificates::check(session, &exchange);
            batches::check(session, &exchange);
        }
        if is_plain {
            writes::check(session, &exchange, &reads);
        }
        if exchange.response.is_refusal() {
            let is_used_up = self.accepted.contains(&exchange.request.to(Role::Leader));
            spelling::check(session, &exchange, Case::new(Invariant::Spelling, ""), is_used_up);
            exchange = nodes::check_refusal(session, &exchange).unwrap_or(exchange);
        }
        if exchange.response.is_success() {
            self.remember(&exchange);
        }
        Some(exchange)
    }

    fn remember(&mut self, exchange: &Exchange) {
        self.session.generator.learn(exchange.id, &exchange.request, &exchange.response);
        if exchange.request.operation.method.has_body() {
            self.accepted.push(exchange.request.to(Role::Leader));
        }
        for credential in &self.credentials {
            credential.check_revocation(self.session, exchange);
        }
        if let Some(credential) = Credential::issued_by(exchange) {
            if self.chance(40) {
                credential.check_uses(self.session);
            }
            self.credentials.push(credential);
        }
    }
}
