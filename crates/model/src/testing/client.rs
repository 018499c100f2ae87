//! Hand-built clients that run for the whole scenario.

use crate::record::SavedRun;
use crate::{ClientKind, ClientRole, ClientSeen, Entry, Event, Program, Route, RunningClient, Span};

/// An Agent without a file of its own.
pub fn running_client(id: &str) -> RunningClient {
    let command = ["{server}", "agent"].map(String::from).to_vec();
    let folder = String::new();
    let failed = Vec::new();
    let timeout = Span::default();
    RunningClient {
        id: id.to_owned(),
        kind: ClientKind::Agent,
        program: Program { command, folder, timeout, failed, requires: None, found: None, server: None },
        route: Route::Leader,
        config: None,
        render_interval: None,
        approle: ClientRole::default(),
        in_pod: false,
        setup: Default::default(),
    }
}

/// Adds the client `app`, whose secret is written every second and awaited from 30 to 40 s. It delivers the
/// values of the seconds that `delivers` names, 200 ms after their acknowledgement.
pub fn with_client(mut run: SavedRun, delivers: impl Fn(u32) -> bool, token_valid: bool) -> SavedRun {
    run.info.scenario.deployment.client_path.clients.push(running_client("app"));
    let mut add =
        |t_ms, seen| run.journal.push(Entry { t_ms, event: Event::Client { client: "app".into(), seen } });
    add(0.0, ClientSeen::NewToken);
    for value in 0..40 {
        let t_ms = f64::from(value) * 1e3;
        add(t_ms, ClientSeen::Written { value, sent_ms: t_ms });
        if delivers(value) {
            add(t_ms + 200.0, ClientSeen::Delivered { value, previous_ms: t_ms + 100.0 });
        }
    }
    add(
        40e3,
        ClientSeen::Watched { awaited_ms: 30e3, token_valid: Some(token_valid), errors: String::new() },
    );
    run
}
