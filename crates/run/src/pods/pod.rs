//! What Kubernetes knows of one pod, and which pods are therefore the endpoints of a service. It reads no
//! clock.

use std::time::{Duration, Instant};
use vaultquake_input::client_path::{KubernetesService, ReadinessProbe};

/// The kubelet lists its containers once a second.
pub const KUBELET_NOTICES: Duration = Duration::from_secs(1);
const ACTIVE: u16 = 200;

#[derive(Clone, Debug)]
pub struct Pod {
    phase: Phase,
    container: Container,
    /// The label that the server sets.
    is_active: bool,
    passes_probe: bool,
    /// The probes in a row whose result contradicts `passes_probe`.
    contradictions: u32,
    has_restarted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Phase {
    Running,
    Terminating,
    Gone,
    /// Nothing reports on the pod from then on.
    MachineLost(Instant),
}

#[derive(Clone, Copy, Debug)]
enum Container {
    /// `None` stands for a start long ago.
    Started(Option<Instant>),
    Exited(Instant),
    Waiting,
}

impl Pod {
    /// `status` is that of `sys/health`. A node without one has no pod yet.
    pub fn first_seen(status: Option<u16>, is_ready: bool) -> Self {
        match status {
            Some(status) => Self {
                container: Container::Started(None),
                is_active: status == ACTIVE,
                passes_probe: is_ready,
                ..Self::in_phase(Phase::Running)
            },
            None => Self::in_phase(Phase::Gone),
        }
    }

    fn in_phase(phase: Phase) -> Self {
        Self {
            phase,
            container: Container::Waiting,
            is_active: false,
            passes_probe: false,
            contradictions: 0,
            has_restarted: false,
        }
    }

    pub fn delete(&mut self) {
        self.phase = Phase::Terminating;
    }

    pub fn remove(&mut self) {
        *self = Self::in_phase(Phase::Gone);
    }

    /// A server does so when it starts.
    pub fn remove_label(&mut self) {
        self.is_active = false;
    }

    pub fn lose_machine(&mut self, now: Instant) {
        self.phase = Phase::MachineLost(now);
    }

    /// The kubelet of a machine that is back finds the pod without a container.
    pub fn regain_machine(&mut self) {
        *self = Self { is_active: self.is_active, ..Self::in_phase(Phase::Running) };
    }

    /// Whether the kubelet restarts the container at once. It backs off from the second restart on.
    pub fn take_first_restart(&mut self) -> bool {
        !std::mem::replace(&mut self.has_restarted, true)
    }

    pub(super) fn responded(&mut self, status: u16, now: Instant) {
        match self.phase {
            Phase::MachineLost(_) => return,
            Phase::Gone => self.phase = Phase::Running,
            Phase::Running | Phase::Terminating => {}
        }
        if !matches!(self.container, Container::Started(_)) {
            self.container = Container::Started(Some(now));
            self.passes_probe = false;
            self.contradictions = 0;
        }
        self.is_active = status == ACTIVE;
    }

    pub(super) fn refused(&mut self, now: Instant) {
        match (self.phase, self.container) {
            // A server that shuts down takes its label off.
            (Phase::Terminating, _) => self.remove(),
            (Phase::Running, Container::Started(_)) => self.container = Container::Exited(now),
            _ => {}
        }
    }

    pub(super) fn probed(&mut self, probe: &ReadinessProbe, has_passed: bool, now: Instant) {
        let Container::Started(started) = self.container else { return };
        let is_early = started.is_some_and(|started| now < started + probe.initial_delay.0);
        if is_early || matches!(self.phase, Phase::MachineLost(_)) {
            return;
        }
        self.contradictions = if has_passed == self.passes_probe { 0 } else { self.contradictions + 1 };
        if self.contradictions >= if has_passed { probe.successes } else { probe.failures } {
            self.passes_probe = has_passed;
            self.contradictions = 0;
        }
    }

    fn is_serving(&self, now: Instant) -> bool {
        self.passes_probe
            && match (self.phase, self.container) {
                (Phase::MachineLost(at), _) => now < at + KubernetesService::NODE_GRACE.0,
                (_, Container::Exited(at)) => now < at + KUBELET_NOTICES,
                _ => true,
            }
    }
}

/// For each pod, whether the service gives it new connections.
pub(super) fn endpoints(service: &KubernetesService, pods: &[Pod], now: Instant) -> Vec<bool> {
    let is_selected = |pod: &Pod| pod.phase != Phase::Gone && (pod.is_active || !service.selects_active);
    if service.readiness.is_none() {
        return pods.iter().map(is_selected).collect();
    }
    let is_serving = |pod: &Pod| is_selected(pod) && pod.is_serving(now);
    let is_ready = |pod: &Pod| is_serving(pod) && pod.phase != Phase::Terminating;
    // Without a ready pod, kube-proxy uses those that still serve while they terminate.
    if pods.iter().any(is_ready) {
        pods.iter().map(is_ready).collect()
    } else {
        pods.iter().map(is_serving).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::Span;

    const STANDBY: u16 = 429;
    const SEALED: u16 = 503;
    const PROBE: ReadinessProbe = ReadinessProbe {
        path: None,
        initial_delay: Span::from_secs(5),
        period: Span::from_secs(5),
        timeout: Span::from_secs(3),
        failures: 2,
        successes: 1,
    };

    /// Three pods, of which the first leads.
    struct Chart {
        pods: [Pod; 3],
        began: Instant,
    }

    impl Chart {
        fn new() -> Self {
            let pods = [ACTIVE, STANDBY, STANDBY].map(|status| Pod::first_seen(Some(status), true));
            Self { pods, began: Instant::now() }
        }

        fn at(&self, seconds: u64) -> Instant {
            self.began + Duration::from_secs(seconds)
        }

        /// The endpoints of the active service and of that of all servers, each with all pods and with the
        /// ready ones.
        fn endpoints(&self, seconds: u64) -> [String; 4] {
            let services = [(true, None), (true, Some(PROBE)), (false, None), (false, Some(PROBE))];
            services.map(|(selects_active, readiness)| {
                let service = KubernetesService { selects_active, readiness, pre_stop: Span::default() };
                let endpoints = ('0'..).zip(endpoints(&service, &self.pods, self.at(seconds)));
                endpoints.filter(|(_, is_endpoint)| *is_endpoint).map(|(number, _)| number).collect()
            })
        }
    }

    #[test]
    fn a_dead_process_keeps_its_label_until_its_successor_has_started() {
        let mut chart = Chart::new();
        chart.pods[0].refused(chart.at(0));
        assert_eq!(chart.endpoints(0), ["0", "0", "012", "012"]);
        assert_eq!(chart.endpoints(1), ["0", "", "012", "12"]);
        chart.pods[0].responded(SEALED, chart.at(2));
        assert_eq!(chart.endpoints(2), ["", "", "012", "12"]);
        chart.pods[0].responded(STANDBY, chart.at(3));
        chart.pods[0].probed(&PROBE, true, chart.at(5));
        assert_eq!(chart.endpoints(5), ["", "", "012", "12"], "the initial delay is not over");
        chart.pods[0].probed(&PROBE, true, chart.at(10));
        chart.pods[1].responded(ACTIVE, chart.at(10));
        assert_eq!(chart.endpoints(10), ["1", "1", "012", "012"]);
    }

    #[test]
    fn a_deleted_pod_serves_until_it_stops_only_where_no_other_can() {
        let mut chart = Chart::new();
        chart.pods[0].delete();
        assert_eq!(chart.endpoints(0), ["0", "0", "012", "12"]);
        chart.pods[0].refused(chart.at(5));
        chart.pods[1].responded(ACTIVE, chart.at(5));
        assert_eq!(chart.endpoints(5), ["1", "1", "12", "12"]);
        chart.pods[0].responded(SEALED, chart.at(7));
        assert_eq!(chart.endpoints(7), ["1", "1", "012", "12"]);
    }

    #[test]
    fn the_pod_of_a_lost_machine_keeps_its_label_and_outlasts_its_probe() {
        let mut chart = Chart::new();
        chart.pods[0].lose_machine(chart.at(0));
        chart.pods[1].responded(ACTIVE, chart.at(10));
        for seconds in [5, 10, 15] {
            chart.pods[0].probed(&PROBE, false, chart.at(seconds));
        }
        assert_eq!(chart.endpoints(49), ["01", "01", "012", "012"]);
        assert_eq!(chart.endpoints(50), ["01", "1", "012", "12"]);
        chart.pods[0].regain_machine();
        assert_eq!(chart.endpoints(80), ["01", "1", "012", "12"]);
        chart.pods[0].responded(SEALED, chart.at(81));
        assert_eq!(chart.endpoints(81), ["1", "1", "012", "12"]);
    }

    #[test]
    fn a_server_that_hangs_is_dropped_by_its_probe() {
        let mut chart = Chart::new();
        chart.pods[0].probed(&PROBE, false, chart.at(3));
        assert_eq!(chart.endpoints(3), ["0", "0", "012", "012"]);
        chart.pods[0].probed(&PROBE, false, chart.at(8));
        assert_eq!(chart.endpoints(8), ["0", "", "012", "12"]);
    }

    #[test]
    fn only_the_first_restart_of_a_pod_comes_at_once() {
        let mut pod = Pod::first_seen(Some(ACTIVE), true);
        assert_eq!([pod.take_first_restart(), pod.take_first_restart()], [true, false]);
        pod.remove();
        assert!(pod.take_first_restart());
    }
}
