//! Actions of an operator and expectations of the scenario's own. Sends the requests and commands, and writes
//! what came to the journal. The runner decides when; what it means is judged afterwards, from the folder.
//!
//! * **Intent first.** `action_requested` is on disk before anything is sent.
//! * **No secret is written.** Bodies of responses are not kept. Error texts and the last lines of commands
//!   are, without the run's own secrets and without words that look like a token. The whole output of
//!   commands is in the private folder.
//! * **Redirects are responses.** A standby that returns 307 has not served the request.
//! * **On an attached cluster** an action reaches only names with the run's own prefix (`attached_limits`).
//!   What it can create there is listed before, so that it is removed after the run.

mod assertions;
mod attached_limits;
mod command;
mod execute;
mod placeholders;
mod settings;

pub use attached_limits::{creations, refusal, request_refusal, setup_actions};
pub use placeholders::Names;

use crate::fault::FaultContext;
use crate::redact::Redactor;
use crate::snapshot::Taken;
use settings::Held;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_cluster::machine::poll_for;
use vaultquake_load::ProgramPlan;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Actor, NodeSelector, Role};

/// Enough for several polls, but not for an election.
const FOUND_WITHIN: Duration = Duration::from_secs(1);
/// The deadline of one request.
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);
/// The pause before the next attempt.
const AGAIN_AFTER: Duration = Duration::from_millis(100);

/// Everything that actions and expectations need.
pub struct ActionContext {
    context: Arc<FaultContext>,
    names: Names,
    /// Present when the scenario runs programs.
    programs: Option<ProgramPlan>,
    folder: RunFolder,
    unsecret: Redactor,
    /// The snapshots that actions took, by their names.
    snapshots: Mutex<BTreeMap<String, Vec<u8>>>,
    /// The same in their order, for `snapshot-equal`. `None` if the run does not restore them at its end.
    to_verify: Option<Mutex<Vec<Taken>>>,
    /// Whether an action has asked for a restore. A later snapshot may lack acknowledged writes.
    has_restored: AtomicBool,
    settings: tokio::sync::Mutex<Held>,
}

impl ActionContext {
    pub fn new(
        context: Arc<FaultContext>,
        names: Names,
        programs: Option<ProgramPlan>,
        folder: RunFolder,
    ) -> Self {
        let unsecret = Redactor::new(&context.access);
        let snapshots = Mutex::default();
        let settings = tokio::sync::Mutex::default();
        let has_restored = AtomicBool::new(false);
        Self {
            context,
            names,
            programs,
            folder,
            unsecret,
            snapshots,
            to_verify: None,
            has_restored,
            settings,
        }
    }

    /// Records each snapshot in the journal, and keeps it for [`Self::take_snapshots`].
    pub(crate) fn keeping_snapshots(self) -> Self {
        Self { to_verify: Some(Mutex::default()), ..self }
    }

    pub(crate) fn take_snapshots(&self) -> Vec<Taken> {
        self.to_verify.iter().flat_map(|taken| std::mem::take(&mut *taken.lock().unwrap())).collect()
    }

    /// The index of the node that is queried. A busy machine may delay the polls, so a missing one is waited
    /// for.
    async fn find(&self, whom: &NodeSelector) -> Option<usize> {
        let view = &self.context.view;
        let look = || match whom {
            NodeSelector::Leader | NodeSelector::Each => view.leader(),
            NodeSelector::Follower => (0..view.ids().len()).find(|index| view.role(*index) == Role::Standby),
            NodeSelector::Node(id) => view.index_of(id),
        };
        poll_for(FOUND_WITHIN, look).await
    }

    /// `None` if the blueprint has no tenant.
    fn token(&self, actor: Actor) -> Option<&str> {
        let access = &self.context.access;
        match actor {
            Actor::Operator => Some(&access.root_token),
            Actor::Tenant => access.tenants.first().map(|tenant| tenant.token.as_str()),
        }
    }
}
