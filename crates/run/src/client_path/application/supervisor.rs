//! Starts and stops an application, and starts it again where a supervisor or a scheduler would.
//!
//! * **A service that refuses to start without the cluster** is started again when that is back.
//! * **A job runs twice before the first fault,** because its second run may do less than its first. After a
//!   failure it is repeated when the cluster is back.

use super::RunningApplication;
use super::launcher::{Exit, Instance};
use crate::client_path::watch::LOOK_EVERY;
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_model::error::Error;
use vaultquake_model::{Application, ApplicationEvent, ApplicationKind, Event, Span};

/// Longer than the recorder needs to notice that its route has stopped serving.
const RESTART_AFTER: Duration = Duration::from_secs(1);
/// A fault that came sooner would seem to be the cause of the exit.
const IDLE_AFTER_EXIT: Duration = Duration::from_secs(4);
/// For the request of a job that comes just after its token has ended.
const AFTER_MAX_TTL: Duration = Duration::from_secs(2);

pub struct Supervision {
    instance: Option<Instance>,
    starts: usize,
    /// The index of its VAULT_TOKEN.
    pub token: usize,
    started: Instant,
    exited: Option<Instant>,
    is_job: bool,
    /// The longest run of a job.
    longest_run: Duration,
    /// Whether it was started during a fault, and has not worked since.
    is_catching_up: bool,
    /// Whether it was idle when a fault stopped it.
    was_idle: bool,
    restart_at: Option<Instant>,
    /// The failed starts in a row since its route last did not serve.
    failures: usize,
    pub is_healthy: Option<bool>,
    pub exit_description: Option<String>,
}

impl Supervision {
    pub fn new(spec: &Application) -> Self {
        Self {
            instance: None,
            starts: 0,
            token: 0,
            started: Instant::now(),
            exited: None,
            is_job: spec.kind == Some(ApplicationKind::Job),
            longest_run: Duration::ZERO,
            is_catching_up: false,
            was_idle: false,
            restart_at: None,
            failures: 0,
            is_healthy: None,
            exit_description: None,
        }
    }
}

impl RunningApplication {
    pub fn start(&self, during_fault: bool) {
        let mut supervision = self.supervision();
        supervision.failures = 0;
        supervision.is_catching_up = during_fault;
        self.launch(&mut supervision, during_fault);
    }

    fn launch(&self, supervision: &mut Supervision, during_fault: bool) {
        self.keep_token_alive(supervision);
        self.ledger.note_start(during_fault);
        supervision.starts += 1;
        supervision.started = Instant::now();
        supervision.restart_at = None;
        supervision.is_healthy = None;
        supervision.exit_description = None;
        match self.launchers[supervision.token].start() {
            Ok(instance) => supervision.instance = Some(instance),
            Err(error) => self.note_harness_error(supervision, &error),
        }
    }

    pub fn stop(&self) {
        let was_idle = self.is_idle() && !self.has_ended();
        let mut supervision = self.supervision();
        self.ledger.record(ApplicationEvent::Stopped);
        supervision.instance = None;
        supervision.restart_at = None;
        supervision.was_idle = was_idle;
        // It may have let its token end, which its next start must not suffer from.
        supervision.token = (supervision.token + 1).min(self.launchers.len() - 1);
        self.keep_token_alive(&supervision);
    }

    /// The recorder renews VAULT_TOKEN until the application sends it.
    fn keep_token_alive(&self, supervision: &Supervision) {
        self.ledger.give_token(&self.access.tokens[supervision.token], self.access.token_period);
    }

    fn note_harness_error(&self, supervision: &mut Supervision, error: &Error) {
        self.ledger.record(ApplicationEvent::Stopped);
        let reason = format!("{} could not be run: {error}", self.spec.id);
        self.ledger.journal.write(Event::HarnessError { reason });
        supervision.instance = None;
        supervision.exit_description = Some(error.to_string());
    }

    pub fn is_job(&self) -> bool {
        self.supervision().is_job
    }

    pub fn is_running(&self) -> bool {
        self.supervision().instance.is_some()
    }

    pub fn longest_run(&self) -> Duration {
        self.supervision().longest_run
    }

    pub fn has_ended(&self) -> bool {
        let supervision = self.supervision();
        supervision.instance.is_none() && supervision.restart_at.is_none()
    }

    /// A job that has run before has worked, even if its next run has begun.
    pub fn works(&self) -> bool {
        let supervision = self.supervision();
        let has_run = supervision.is_job && supervision.starts > 1;
        has_run
            || self.ledger.is_served() && (self.spec.probe.is_none() || supervision.is_healthy == Some(true))
    }

    /// Whether it has recovered as far as it will.
    pub fn is_settled(&self) -> bool {
        if self.has_ended() || self.is_idle() {
            return true;
        }
        !self.is_job() && self.works() && self.ledger.has_caught_up() && self.ledger.is_settled()
    }

    /// Whether waiting would show nothing new. Only `idle_after` allows that conclusion.
    pub fn is_idle(&self) -> bool {
        let Some(idle_after) = self.spec.idle_after else { return false };
        if self.has_ended() {
            return self.supervision().exited.is_none_or(|exited| exited.elapsed() > IDLE_AFTER_EXIT);
        }
        if self.spec.kind.is_some() || self.is_job() || !self.works() {
            return false;
        }
        if self.supervision().was_idle {
            return self.ledger.has_caught_up();
        }
        // Without a health check it may be a job, which has yet to use its token again.
        let token_lives = match (&self.spec.probe, self.spec.approle.token_max_ttl) {
            (None, Some(max_ttl)) => Span(max_ttl.0 + AFTER_MAX_TTL),
            _ => Span::default(),
        };
        self.ledger.is_idle_for(idle_after.max(token_lives))
    }

    pub(super) async fn supervise(self: Arc<Self>) {
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            let has_caught_up = self.works() && self.ledger.has_caught_up();
            let mut supervision = self.supervision();
            let route_serves = self.ledger.route_serves();
            if !route_serves {
                supervision.failures = 0;
            }
            match supervision.instance.as_mut().and_then(Instance::exit) {
                Some(Err(error)) => self.note_harness_error(&mut supervision, &error),
                Some(Ok(exit)) => self.note_exit(&mut supervision, exit),
                None if has_caught_up => supervision.is_catching_up = false,
                None => {}
            }
            if route_serves && supervision.restart_at.is_some_and(|at| at <= Instant::now()) {
                self.launch(&mut supervision, false);
            }
        }
    }

    fn note_exit(&self, supervision: &mut Supervision, Exit { how, is_success }: Exit) {
        supervision.instance = None;
        supervision.exited = Some(Instant::now());
        supervision.exit_description = Some(format!("it ended with {how}"));
        supervision.is_job |= is_success && supervision.starts == 1 && self.may_be_job();
        supervision.failures = if is_success && supervision.is_job { 0 } else { supervision.failures + 1 };
        // The first failure may be that of the fault.
        let has_attempts = supervision.failures <= Application::ATTEMPTS_MAX;
        let is_restarted = if supervision.is_job {
            supervision.longest_run = supervision.longest_run.max(supervision.started.elapsed());
            if is_success { supervision.starts == 1 && self.has_faults } else { has_attempts }
        } else {
            self.spec.restart || supervision.is_catching_up && has_attempts
        };
        if is_restarted {
            supervision.restart_at = Some(Instant::now() + RESTART_AFTER);
        }
        self.ledger.flush();
        self.ledger.record(if supervision.is_job {
            ApplicationEvent::JobEnded { how, has_succeeded: is_success }
        } else {
            ApplicationEvent::Exited { how, is_restarted }
        });
        if supervision.is_job {
            self.keep_token_alive(supervision);
        }
    }

    /// A service may end with exit code 0 too, when it loses a credential or a request fails.
    fn may_be_job(&self) -> bool {
        let spec = &self.spec;
        let is_service = spec.kind.is_some() || spec.probe.is_some() || spec.restart;
        !is_service && self.ledger.is_served() && !self.ledger.has_met_failure()
    }
}
