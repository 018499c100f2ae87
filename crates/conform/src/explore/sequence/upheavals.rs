//! What happens to the cluster or the mount between two rounds of requests.

use super::Sequence;
use crate::explore::invariants::nodes::Upheaval;
use crate::explore::invariants::{events, lists, nodes};
use crate::explore::request::{Event, Method, Request};
use crate::explore::session::{Exchange, SETTLE};
use crate::explore::vocabulary::{Mount, VOCABULARY};
use serde_json::json;

impl Sequence<'_, '_> {
    /// Returns the leader's reads, and those of them on which no standby disagrees.
    pub(super) fn read_everything(&mut self) -> (Vec<Exchange>, Vec<Exchange>) {
        let mut views = self.session.generator.views();
        for request in &self.accepted {
            let is_plain = request.token.is_none() && request.wrap_seconds.is_none();
            if is_plain && VOCABULARY.is_view(&request.operation) && !views.contains(request) {
                views.push(request.clone());
            }
        }
        let reads = self.session.send_all(views);
        for read in &reads {
            lists::check_membership(self.session, read);
            lists::check_keys(self.session, read);
            lists::check_pages(self.session, read);
        }
        (reads.clone(), nodes::compare(self.session, reads, None))
    }

    pub(super) fn check_after(&mut self, upheaval: &Upheaval, before: &[Exchange], agreed: &[Exchange]) {
        let reads = self.session.repeat(before);
        events::check(self.session, upheaval, &reads);
        let agreed = agreed.iter().filter_map(|read| self.session.current(read.request.clone())).collect();
        nodes::compare(self.session, agreed, Some(upheaval));
    }

    pub(super) fn survive(&mut self, name: &'static str, event: Event) {
        let (_, agreed) = self.read_everything();
        let steps = vec![self.session.cause(event)];
        // Another node may lead now. What the nodes disagreed on has already been reported.
        self.check_after(&Upheaval { name, steps }, &agreed, &agreed);
    }

    pub(super) fn restore(&mut self) {
        let (before, agreed) = self.read_everything();
        let snapshot = self.session.cause(Event::Snapshot);
        self.round();
        let steps = vec![snapshot, self.session.cause(Event::Restore)];
        self.check_after(&Upheaval { name: "a restore", steps }, &before, &agreed);
    }

    pub(super) fn absence(&mut self) {
        let (_, agreed) = self.read_everything();
        let stop = self.session.cause(Event::StandbyStops);
        self.round();
        let steps = vec![stop, self.session.cause(Event::StandbyReturns)];
        self.check_after(&Upheaval { name: "a long absence", steps }, &[], &agreed);
    }

    pub(super) fn reload_and_move(&mut self) -> Option<()> {
        let (_, mut before) = self.read_everything();
        let Mount(mount) = self.mounts().first()?;
        let reload = Request::new(Method::Post, "sys/plugins/reload/backend").with("mounts", json!([mount]));
        let steps = vec![self.session.send(reload)?.id, self.session.wait(SETTLE)];
        self.check_after(&Upheaval { name: "a reload", steps }, &before, &before);

        before.retain(|read| read.request.operation.path.starts_with(&format!("{mount}/")));
        let before = self.session.send_all(before.into_iter().map(|read| read.request));
        let moved = format!("{mount}-moved");
        let remount =
            Request::new(Method::Post, "sys/remount").with("from", mount.as_str()).with("to", moved.as_str());
        let remount = self.session.send(remount).filter(|remount| remount.response.is_success())?;
        let upheaval = Upheaval { name: "a move", steps: vec![remount.id, self.session.wait(SETTLE)] };
        let status = Request::new(Method::Get, "sys/remount/status/{migration_id}");
        self.session.send(status.with("migration_id", remount.id.at(&["data", "migration_id"])));
        let mut reads = Vec::new();
        for read in before {
            let mut request = read.request.clone();
            request.operation.path = request.operation.path.replacen(mount, &moved, 1);
            reads.push((read, self.session.send(request)?));
        }
        events::check(self.session, &upheaval, &reads);
        nodes::compare(self.session, reads.into_iter().map(|(_, after)| after).collect(), Some(&upheaval));
        Some(())
    }

    pub(super) fn unmount(&mut self) -> Option<()> {
        let mount = self.mounts().first()?;
        let removal = self
            .session
            .send(mount.request(Method::Delete))
            .filter(|removal| removal.response.is_success())?;
        for credential in &self.credentials {
            credential.check_unmount(self.session, &mount.0, removal.id);
        }
        let reads = self.session.send_all(self.session.generator.views());
        nodes::compare(self.session, reads, None);
        Some(())
    }
}
