//! Follows the page on a copied platform under load: the upgrade, giving up after the first node, and the
//! rollback.

use crate::plan::FIND_SERVER;
use crate::platform::clients::Clients;
use crate::platform::cluster::{CopiedPlatform, Data, Failure, ROUTE_WITHIN, Stage};
use crate::platform::log_cause::is_of_network;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::cpu::{self, MachineCpu};
use vaultquake_model::Verdict::{self, Fail, Inconclusive};
use vaultquake_model::rehearsal::{CopyFinding, PlanStep, PlatformTrial, Procedure};
use vaultquake_model::{RequestCost, Span, VersionCost, counted};

/// The time under load in which the cost of a request is measured.
const MEASURED_FOR: Duration = Duration::from_secs(6);
/// A standby of OpenBao lists from its own store.
const STANDBY_LAG_MAX: Duration = Duration::from_secs(2);
/// Without a target of the team's, an outage up to this length is only reported.
const OUTAGE_MAX: Span = Span::from_secs(60);
const TICK_MS: f64 = 10.0;
/// The names by which `--accept` knows the findings.
const COPY: &str = "copy of the platform";
const STEPS: &str = "steps on the platform";

/// What ends a trial early.
type Finding = (&'static str, CopyFinding);

struct Trial<'t, 'w> {
    platform: &'t mut CopiedPlatform<'w>,
    clients: Clients,
    result: &'t mut PlatformTrial,
    /// The mounts that did not work before the upgrade either.
    broken_before: Vec<String>,
}

/// `failover` is the longest outage that the team's target allows.
pub fn run(
    platform: &mut CopiedPlatform,
    procedure: Procedure,
    data: Option<Data>,
    failover: Option<Span>,
) -> PlatformTrial {
    let mut result =
        PlatformTrial { platform: platform.copy.name().into(), procedure, ..PlatformTrial::default() };
    let routes = platform.form(data).and_then(|()| platform.admit_clients());
    let ended = routes.map_err(|failure| does_not_serve(platform, &failure)).and_then(|routes| {
        let clients = platform.place.runtime.block_on(async { Clients::start(routes) });
        Trial { platform, clients, result: &mut result, broken_before: Vec::new() }.follow_page(failover)
    });
    result.is_complete = ended.is_ok();
    result.findings.extend(ended.err().map(|(name, finding)| (name.to_owned(), finding)));
    result.differences = platform.copy.differences();
    result
}

fn finding(name: &'static str, verdict: Verdict, what: String, advice: &str) -> Finding {
    (name, CopyFinding { verdict, what, advice: advice.to_owned() })
}

/// Both the upgrade and the rollback replace every container, so what a new one lacks is lost on the day.
fn does_not_serve(platform: &CopiedPlatform, failure: &Failure) -> Finding {
    let name = platform.copy.name();
    let is_of_copy = |line: &String| {
        is_of_network(line)
            || platform.copy.empty_folders().iter().any(|folder| line.contains(&format!("{folder}/")))
    };
    let is_of_files = failure.logged.as_ref().is_some_and(|line| !is_of_copy(line));
    if platform.stage == Stage::Restore && is_of_files {
        let what =
            format!("A new container of {name} cannot serve your snapshot, even with today's version.");
        let advice = "Your running containers have something that your files do not give a new one, and both the \
                      upgrade and the rollback would lose it. Add it to your files, such as a volume for the audit \
                      log, and rehearse again.";
        return finding(STEPS, Fail, format!("{what} {}", failure.in_words()), advice);
    }
    let advice = "If a file that production has is missing here, such as a certificate, add it and rehearse again. \
                  Otherwise a restarted node may fail in the same way. If the cause is only that the copy is \
                  isolated, or has new volumes, accept this, and rely on the step that tests the upgraded nodes on the day.";
    let what =
        format!("The copy of {name} did not form a cluster with today's version. {}", failure.in_words());
    finding(COPY, Inconclusive, what, advice)
}

/// Whether the machine had less than this fraction of its time to spare since then.
fn was_busy(since: Option<MachineCpu>, spare: f64) -> bool {
    let both = since.zip(cpu::machine().ok());
    both.is_some_and(|(then, now)| now.idle_s - then.idle_s < spare * (now.total_s - then.total_s))
}

impl Trial<'_, '_> {
    fn follow_page(mut self, failover: Option<Span>) -> Result<(), Finding> {
        let page = self.platform.page.clone();
        self.check_mounts("before the upgrade", true)?;
        let (old, _) = self.measure()?;
        let began = Instant::now();
        let cpu = cpu::machine().ok();
        let mut snapshot_at = began;
        let steps: Vec<_> = (1..).zip(&page.steps).collect();
        if let Some(undo) = &page.undo {
            for (number, step) in &steps[..page.first_node_step] {
                self.follow(&number.to_string(), step)?;
            }
            self.follow("U1", undo)?;
        }
        // The step before the first node's sets the version again.
        let skipped = if page.undo.is_some() { page.first_node_step - 2 } else { 0 };
        for (number, step) in steps.into_iter().skip(skipped) {
            if number == page.snapshot_step {
                snapshot_at = Instant::now();
            }
            self.follow(&number.to_string(), step)?;
        }
        self.check_routes("After the upgrade")?;
        self.result.outages = self.clients.outages(began);
        self.result.procedure.was_machine_busy = was_busy(cpu, 0.1);
        self.check_outages(failover);
        self.check_mounts("after the upgrade", false)?;
        self.result.writes = self.check_writes("the upgrade", Instant::now())?;
        let (new, was_machine_busy) = self.measure()?;
        self.result.cost = Some(VersionCost { old, new, was_machine_busy });
        self.let_others_lead()?;

        for (number, step) in (1..).zip(page.rollbacks.iter().flat_map(|(_, steps)| steps)) {
            self.follow(&format!("S{number}"), step)?;
        }
        self.check_routes("After the rollback")?;
        self.check_mounts("after the rollback", false)?;
        self.check_writes("the last snapshot, which the rollback restored,", snapshot_at).map(drop)
    }

    fn follow(&mut self, number: &str, step: &PlanStep) -> Result<(), Finding> {
        self.platform.place.say(&format!("step {number} on the copy: {}", step.title.replace('`', "")));
        let began = Instant::now();
        let cpu = cpu::machine().ok();
        let Err(failure) = self.platform.follow(step) else {
            self.result.procedure.step_ms.insert(step.title.clone(), began.elapsed().as_secs_f64() * 1e3);
            return Ok(());
        };
        let name = self.platform.copy.name();
        let what =
            format!("Step {number}, \"{}\", failed on a copy of {name}. {}", step.title, failure.in_words());
        let has_touched_no_node =
            number.parse().is_ok_and(|it: usize| it < self.platform.page.first_node_step);
        Err(match &failure.logged {
            _ if has_touched_no_node => finding(
                STEPS,
                Inconclusive,
                what,
                "No node had changed yet. Remove the cause, and rehearse again.",
            ),
            Some(line) if is_of_network(line) => {
                let advice =
                    "The copy has no route out, which may be the cause. Try this step on a test cluster.";
                finding(STEPS, Inconclusive, what, advice)
            }
            None if began.elapsed() > ROUTE_WITHIN && was_busy(cpu, 0.02) => finding(
                STEPS,
                Inconclusive,
                what,
                "This machine was overloaded. Rehearse again on an idle one.",
            ),
            _ => finding(STEPS, Fail, what, "Repair your files, and rehearse again before you upgrade."),
        })
    }

    /// Runs a command of the rehearsal's own, whose failure says nothing about the upgrade.
    fn ask(&mut self, command: &str) -> Result<String, Finding> {
        self.platform.run(command).map_err(|failure| {
            let what = format!("Vaultquake could not examine the copy. {}", failure.in_words());
            finding(COPY, Inconclusive, what, "Rehearse again.")
        })
    }

    /// `when` begins a sentence.
    fn check_routes(&self, when: &str) -> Result<(), Finding> {
        let place = self.platform.place;
        let began = Instant::now();
        for route in &self.clients.routes {
            while !place.runtime.block_on(route.serves()) {
                if began.elapsed() > ROUTE_WITHIN || place.stop.is_asked() {
                    let what = format!(
                        "{when}, no client was served through {} on the copy of {} for {} s.",
                        route.entrance.name,
                        self.platform.copy.name(),
                        ROUTE_WITHIN.as_secs()
                    );
                    let advice =
                        "See that this route follows a node that gets a new container or becomes the leader.";
                    return Err(finding(STEPS, Fail, what, advice));
                }
                std::thread::sleep(Duration::from_millis(250));
            }
        }
        Ok(())
    }

    fn check_outages(&mut self, failover: Option<Span>) {
        let limit = failover.unwrap_or(OUTAGE_MAX);
        let longest =
            self.result.outages.iter().max_by(|one, other| one.longest_ms.total_cmp(&other.longest_ms));
        let Some(outage) = longest.filter(|outage| outage.longest_ms > limit.as_ms()) else { return };
        let whose = if failover.is_some() { "your failover target" } else { "the limit" };
        let what = format!(
            "{} failed for {:.0} s during the upgrade of the copy, which is longer than {whose} of {limit}.",
            outage.clients,
            outage.longest_ms / 1e3
        );
        let is_certain = failover.is_some() && !self.result.procedure.was_machine_busy;
        let advice = "Look at the health checks of your balancer, or plan for that outage and accept it.";
        let (name, finding) = finding("outage", if is_certain { Fail } else { Inconclusive }, what, advice);
        self.result.findings.push((name.to_owned(), finding));
    }

    /// A mount that is broken from the start may be broken in production too, so it does not end the trial.
    fn check_mounts(&mut self, when: &str, is_first: bool) -> Result<(), Finding> {
        let listing = CopiedPlatform::broken_mounts(&self.clients.routes[0]);
        let Some(mut broken) = self.platform.place.runtime.block_on(listing) else {
            let what = format!("The mounts of the copy could not be listed {when}.");
            return Err(finding(COPY, Inconclusive, what, "Rehearse again."));
        };
        broken.retain(|path| !self.broken_before.contains(path));
        if broken.is_empty() {
            return Ok(());
        }
        let name = self.platform.copy.name();
        let what =
            format!("On the copy of {name}, the plugin of `{}` did not run {when}.", broken.join("`, `"));
        let advice =
            "See that a new container has the plugin with the registered checksum, and can execute it.";
        if !is_first {
            return Err(finding(STEPS, Fail, what, advice));
        }
        self.result
            .findings
            .push(("plugins of the copy".into(), finding(COPY, Inconclusive, what, advice).1));
        self.broken_before = broken;
        Ok(())
    }

    /// Returns the number of the writes that were acknowledged before then.
    fn check_writes(&self, event: &str, before: Instant) -> Result<u64, Finding> {
        std::thread::sleep(STANDBY_LAG_MAX);
        match self.platform.place.runtime.block_on(self.clients.written_and_lost(before)) {
            Some((written @ 1.., 0)) => Ok(written as u64),
            Some((written, lost @ 1..)) => {
                let written = counted(written as u64, "write");
                let what = format!("Of {written} that the copy acknowledged up to {event}, {lost} are lost.");
                Err(finding(STEPS, Fail, what, "Do not upgrade before this is explained."))
            }
            _ => {
                let what = format!("The writes up to {event} could not be checked on the copy.");
                Err(finding(COPY, Inconclusive, what, "Rehearse again."))
            }
        }
    }

    /// Also returns whether the machine was busy meanwhile.
    fn measure(&mut self) -> Result<(RequestCost, bool), Finding> {
        let seconds = MEASURED_FOR.as_secs();
        let ticks = "set -- $(cat $server/stat) && echo $((${14} + ${15}))";
        let script =
            format!("{FIND_SERVER}\nfirst=$({ticks}) && sleep {seconds} && echo $(($({ticks}) - first))");
        let began = Instant::now();
        let cpu = cpu::machine().ok();
        let own_before = cpu::own().ok();
        let all = format!("(for node in $(nodes); do as_server \"$node\" <<<'{script}' & done; wait)");
        let ticks: Option<f64> = self.ask(&all)?.lines().map(|line| line.parse::<f64>().ok()).sum();
        let (count, read_ms) = self.clients.count_and_read_ms(began);
        let requests = count as f64 * MEASURED_FOR.div_duration_f64(began.elapsed());
        let cpu_ms = ticks.filter(|ticks| *ticks > 0.0 && count > 0).map(|ticks| ticks * TICK_MS / requests);
        let own_s = own_before.zip(cpu::own().ok()).map(|(before, after)| after - before);
        let own_cpu_ms =
            own_s.filter(|own_s| *own_s > 0.0 && count > 0).map(|own_s| own_s * 1e3 / count as f64);
        Ok((RequestCost { cpu_ms, read_ms, own_cpu_ms }, was_busy(cpu, 0.25)))
    }

    /// Any node may lead after the upgrade. Raft chooses the successor, so not every node may get a turn.
    fn let_others_lead(&mut self) -> Result<(), Finding> {
        let cluster = &self.platform.copy.upgrade().cluster;
        let voters = cluster.nodes.len() - cluster.non_voter_count();
        let mut have_led = BTreeSet::from([self.ask("leader")?.trim().to_owned()]);
        for _ in 0..=voters {
            if have_led.len() == voters {
                break;
            }
            self.platform.place.say("letting another upgraded node lead");
            let step_down = "before=$(leader) && on \"$before\" operator step-down >/dev/null";
            self.ask(&format!("moved() {{ leader | grep -vxF \"$before\"; }} && {step_down}"))?;
            let leader = self.platform.run("within 30 moved 2>/dev/null; within 30 leader && leader");
            let leader = leader.map_err(|failure| {
                let what =
                    format!("After the upgrade of the copy, no other node took over. {}", failure.in_words());
                finding(STEPS, Fail, what, "Repair your files, and rehearse again before you upgrade.")
            })?;
            let leader = leader.trim();
            self.check_routes(&format!("While `{leader}` led after the upgrade"))?;
            self.check_mounts(&format!("while `{leader}` led"), false)?;
            have_led.insert(leader.to_owned());
        }
        Ok(())
    }
}
