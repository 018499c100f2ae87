//! Writes the events of an application by hand, for tests.

use super::Checked;
use crate::facts::Facts;
use crate::invariants::testing::verdict;
use std::ops::Range;
use vaultquake_model::record::SavedRun;
use vaultquake_model::testing::{RunBuilder, running_client};
use vaultquake_model::{
    Application, ApplicationEvent as Seen, Event, FaultKind, HeldKind, IssuedCredential, RecordedRequest,
    RunningClient, Verdict,
};

pub const LOGIN: &str = "auth/approle/login";
pub const CREDS: &str = "db/creds/shop";
pub const SIGN: &str = "pki/sign/web";
pub const LEASE: u32 = 1;
pub const SECRET: &str = "kv/shop";
pub const RENEW: &str = "auth/token/renew-self";

pub fn request(path: &str, status: u16, token: u32) -> RecordedRequest {
    let renews = if path == RENEW { Some(token) } else { None };
    let token = Some(token);
    RecordedRequest {
        method: "GET".into(),
        path: path.into(),
        status: Some(status),
        token,
        renews,
        ..Default::default()
    }
}

/// The events of an application, by their seconds.
#[derive(Clone, Default)]
pub struct Script {
    events: Vec<(u32, Seen)>,
    fault_s: Option<u32>,
}

/// It has token 0 for the whole run, and a lease of 20 s.
pub fn started() -> Script {
    launched().issue(1, LOGIN, 1_000).issue(1, CREDS, 20)
}

pub fn launched() -> Script {
    Script::default().at(0, Seen::Started { during_fault: false })
}

impl Script {
    pub fn at(mut self, t_s: u32, seen: Seen) -> Self {
        self.events.push((t_s, seen));
        self
    }

    pub fn outage(self, s: Range<u32>) -> Self {
        self.at(s.start, Seen::Route { serves: false }).at(s.end, Seen::Route { serves: true })
    }

    /// An outage with the fault that causes it.
    pub fn fault(self, s: Range<u32>) -> Self {
        Self { fault_s: Some(s.start), ..self.outage(s) }
    }

    pub fn send(self, s: impl IntoIterator<Item = u32>, path: &str, status: u16, count: u32) -> Self {
        let renews = if path.ends_with("renew") { Some(LEASE) } else { None };
        let request = RecordedRequest {
            method: "GET".into(),
            path: path.into(),
            status: Some(status),
            token: Some(0),
            renews,
            is_during_probe: false,
        };
        self.send_as(s, request, count)
    }

    pub fn send_as(self, s: impl IntoIterator<Item = u32>, request: RecordedRequest, count: u32) -> Self {
        let sent =
            |t_s| Seen::Requests { request: request.clone(), count, sent_ms: f64::from(t_s) * 1e3 - 1.0 };
        s.into_iter().fold(self, |script, t_s| script.at(t_s, sent(t_s)))
    }

    pub fn issue(self, t_s: u32, source: &str, ttl_s: u32) -> Self {
        let issued = self
            .events
            .iter()
            .filter_map(|(_, seen)| if let Seen::Issued(issued) = seen { Some(issued) } else { None });
        let token =
            issued.clone().rfind(|it| it.kind == HeldKind::Token && source == CREDS).map(|it| it.number);
        let number = issued.count() as u32;
        let kind = match source {
            CREDS => HeldKind::Lease,
            SIGN => HeldKind::Certificate,
            _ => HeldKind::Token,
        };
        let issued =
            IssuedCredential { number, kind, source: source.into(), ttl_s, token, database_user: None };
        self.send([t_s], source, 200, 1).at(t_s, Seen::Issued(issued))
    }

    pub fn renew(self, t_s: u32, ttl_s: u32) -> Self {
        self.send([t_s], "sys/leases/renew", 200, 1).at(t_s, Seen::Renewed { credential: LEASE, ttl_s })
    }

    pub fn until(self, end_s: u32) -> SavedRun {
        let event = |seen: Seen| Event::Application { application: "shop".into(), seen: seen.into() };
        let mut builder = RunBuilder::new();
        if let Some(t_ms) = self.fault_s.map(|t_s| f64::from(t_s) * 1e3) {
            builder = builder.requested(t_ms, "f1", FaultKind::Seal, "all", &[]).applied(t_ms, "f1");
        }
        let events = self.at(end_s, Seen::Stopped).events.into_iter();
        let mut run =
            events.fold(builder, |run, (t_s, seen)| run.event(f64::from(t_s) * 1e3, event(seen))).build();
        let RunningClient { id, program, route, .. } = running_client("shop");
        let shop = Application::new(id, program, route);
        run.info.scenario.deployment.client_path.applications.push(shop);
        run
    }
}

#[track_caller]
pub fn expect(check: fn(&Facts) -> Checked, cases: Vec<(SavedRun, Verdict, &str)>) {
    for (number, (run, expected, words)) in (1..).zip(cases) {
        let (verdict, found) = verdict(check, &run);
        let text = found.violations.first().map_or(&found.note, |violation| &violation.summary);
        assert!(verdict == expected && text.contains(words), "case {number}: {verdict}: {text}");
    }
}
