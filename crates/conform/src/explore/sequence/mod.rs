//! The course of one sequence: its set-up, its rounds of requests, and what happens between them.

mod namespace;
mod requests;
mod upheavals;

use crate::explore::cluster::Topology;
use crate::explore::invariants::credentials::Credential;
use crate::explore::invariants::{namespaces, quotas};
use crate::explore::request::{Event, Method, Request};
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::Mount;
use serde_json::json;
use std::time::Instant;

/// Every `of`th operation of an area, from `index` on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    pub index: usize,
    pub of: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Theme {
    /// Each field gets several values. Then come a restart, and credentials that expire.
    Sweep(Part),
    /// Each operation goes to the standby. Then come a failover, the deletion of everything, and a restart.
    LifeCycle(Part),
    /// One node, with a restart and a restore.
    Restart,
    Restore,
    /// The area's mount is reloaded and moved.
    Move,
    /// A standby misses writes, and catches up from a snapshot.
    Absence,
    /// A namespace is sealed, unsealed and deleted. Standbys fetch its key only now and then, so there are
    /// none.
    Namespace,
    /// With a standby, one request of each pair goes there.
    Race(Topology),
    /// Only requests, with a standby.
    Plain,
}

impl Theme {
    pub fn topology(self) -> Topology {
        match self {
            Self::Sweep(_) | Self::Restart | Self::Namespace => Topology::OneNode,
            Self::Race(topology) => topology,
            Self::LifeCycle(_) | Self::Restore | Self::Move | Self::Plain => Topology::TwoNodes,
            Self::Absence => Topology::ShortLog,
        }
    }
}

struct Sequence<'s, 'a> {
    session: &'s mut Session<'a>,
    theme: Theme,
    deadline: Instant,
    credentials: Vec<Credential>,
    /// Accepted requests, of which some are sent again later.
    accepted: Vec<Request>,
}

pub fn run(session: &mut Session, theme: Theme, deadline: Instant) {
    Sequence { session, theme, deadline, credentials: Vec::new(), accepted: Vec::new() }.run();
}

impl Sequence<'_, '_> {
    /// Ends early if the time is up, or the cluster has broken down.
    fn run(&mut self) -> Option<()> {
        match self.theme {
            Theme::Sweep(part) => {
                self.set_up(0);
                self.sweep(part)?;
                self.survive("a restart", Event::Restart);
                self.expire()?;
            }
            Theme::LifeCycle(part) => {
                self.set_up(0);
                self.tour(part)?;
                self.survive("a failover", Event::Failover);
                self.round()?;
                self.delete_everything();
                self.survive("a restart", Event::Restart);
                self.unmount();
            }
            Theme::Namespace if self.can_have_namespace() => {
                self.mount();
                let namespace = self.set_up(100)?;
                let root = self.session.in_root(|session| session.send_all(session.generator.views()));
                namespaces::check_alike(self.session, &root);
                self.round()?;
                namespaces::check_apart(self.session, &root);
                self.seal(&namespace);
                self.round()?;
                self.delete(&namespace);
            }
            Theme::Restart | Theme::Namespace => {
                self.set_up(50);
                self.round()?;
                self.survive("a restart", Event::Restart);
                self.restore();
            }
            Theme::Restore => {
                self.set_up(25);
                self.round()?;
                self.restore();
            }
            Theme::Move => {
                self.set_up(50);
                self.round()?;
                self.reload_and_move();
            }
            Theme::Absence => {
                self.set_up(25);
                self.examples();
                self.absence();
            }
            Theme::Race(_) => crate::explore::race::run(self.session, self.deadline),
            Theme::Plain => {
                self.set_up(25);
                self.round()?;
                self.read_everything();
            }
        }
        Some(())
    }

    fn chance(&mut self, percent: u32) -> bool {
        self.session.generator.chance(percent)
    }

    fn go_on(&self) -> Option<()> {
        if Instant::now() < self.deadline && self.session.player.breakdown.is_none() {
            Some(())
        } else {
            None
        }
    }

    fn mounts(&self) -> &'static [Mount] {
        &self.session.generator.repertoire.area.mounts
    }

    fn mount(&mut self) {
        self.session.send_all(self.mounts().iter().map(|mount| mount.request(Method::Post)));
    }

    /// An audit device and a quota take part in every request, so some sequences have them. Returns the
    /// creation of the namespace, if the sequence is in one.
    fn set_up(&mut self, namespace_percent: u32) -> Option<Exchange> {
        if self.chance(25) {
            let device =
                Request::new(Method::Post, "sys/audit/{path}").with("path", "file").with("type", "file");
            self.session.send(device.with("options", json!({ "file_path": "discard" })));
        }
        let is_in_namespace = self.chance(namespace_percent) && self.can_have_namespace();
        let namespace = if is_in_namespace { self.create_namespace() } else { None };
        self.mount();
        if let Some(Mount(path)) = self.mounts().first()
            && namespace.is_none()
            && self.chance(60)
        {
            let quota = quotas::quota(Method::Post).with("path", path.as_str()).with("rate", json!(100_000));
            self.session.send(if path.starts_with("auth/") { quota.with("role", "alpha") } else { quota });
        }
        namespace
    }
}
