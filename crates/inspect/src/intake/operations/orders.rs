//! What a hook means for the server: which signal reaches it, and what its unit then does. Nothing
//! is executed.

use super::unit::Unit;
use crate::intake::address::names_the_server;
use crate::intake::operation_notes::Uncertainty;
use crate::intake::server::Node;
use crate::intake::shell::{Certainty, Command, OUTPUT, Shell, file_name, has_gap, operands, option};
use crate::intake::upkeep::{Order, Recipient, UnitControl, Verb};
use crate::intake::{Deployment, Source};
use vaultquake_model::Product;

/// These change neither a process nor a file.
const HARMLESS: [&str; 7] = ["cat", "date", "logger", "pgrep", "pidof", "set", "sleep"];
const MAIN_PID: &str = "MAINPID";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum OrderOutcome {
    Nothing,
    /// The unit was asked to reload, and has no command for that.
    CannotReload,
    Reloads,
    Restarts,
    StaysDown,
}

pub(super) fn of_script(script: &Source, machine: &Shell) -> Vec<Order> {
    let mut run = Shell::default();
    run.files = machine.files.clone();
    run.run_by_hand(script);
    let mut orders = Vec::new();
    for (index, command) in run.commands.iter().enumerate() {
        orders.extend(of_command(command, &run.commands[..index]).unwrap_or(vec![Order::NotUnderstood]));
    }
    if run.is_cut_short {
        orders.push(Order::NotUnderstood);
    }
    orders
}

/// `None` for a drop-in that leaves the reload to a unit which is not among the files.
pub(super) fn of_unit(unit: &Unit, machine: &Shell, uncertainty: Uncertainty) -> Option<UnitControl> {
    let mut reload = Vec::new();
    for line in unit.all("Service.ExecReload") {
        let text = line.value.trim_start_matches(['-', '+', '!']);
        reload.extend(of_script(
            &Source::implied(&line.location, format!("{MAIN_PID}={MAIN_PID}\n{text}")),
            machine,
        ));
    }
    if unit.text("Service.Type") == Some("notify-reload") {
        let verb = signal(unit.text("Service.ReloadSignal").unwrap_or("HUP"));
        reload.push(verb.map_or(Order::NotUnderstood, |verb| Order::Known(verb, Recipient::MainProcess)));
    }
    if unit.is_drop_in && reload.is_empty() {
        return None;
    }
    Some(UnitControl {
        name: unit.name.clone(),
        user: unit.text("Service.User").unwrap_or_default().to_owned(),
        restart: unit.text("Service.Restart").unwrap_or(if unit.is_drop_in { "" } else { "no" }).to_owned(),
        reload,
        is_uncertain: uncertainty.is_some(),
    })
}

/// `None` if the command is not understood.
fn of_command(command: &Command, earlier: &[Command]) -> Option<Vec<Order>> {
    let arguments = &command.words[1..];
    let unit = |name: &&str| Recipient::Unit(name.trim_end_matches(".service").to_owned());
    let (verb, recipients) = match (command.program(), &operands(arguments, "-s --signal")[..]) {
        ("systemctl", ["is-active" | "show" | "status", ..]) => return Some(Vec::new()),
        ("systemctl", ["kill", names @ ..]) => (signal_among(arguments)?, names.iter().map(unit).collect()),
        ("systemctl", [verb, names @ ..]) => (unit_verb(verb)?, names.iter().map(unit).collect()),
        ("service" | "invoke-rc.d", [name, verb]) => (unit_verb(verb)?, vec![unit(name)]),
        ("pkill" | "killall", [name]) => (signal_among(arguments)?, vec![Recipient::Program((*name).into())]),
        ("kill", [MAIN_PID]) => (signal_among(arguments)?, vec![Recipient::MainProcess]),
        ("kill", [OUTPUT]) => (signal_among(arguments)?, vec![printed_process(earlier.last()?)?]),
        (program, _) => return HARMLESS.contains(&program).then(Vec::new),
    };
    // A reload is usually guarded by a test that the server runs. The guard of anything else may never hold.
    let is_reload = matches!(verb, Verb::Reload | Verb::Hangup);
    if command.certainty != Certainty::Sure && (!is_reload || command.certainty != Certainty::AtRunTime) {
        return None;
    }
    Some(recipients.into_iter().map(|recipient| Order::Known(verb, recipient)).collect())
}

fn unit_verb(word: &str) -> Option<Verb> {
    Some(match word {
        "reload" => Verb::Reload,
        "reload-or-restart" | "try-reload-or-restart" | "force-reload" => Verb::ReloadOrRestart,
        "restart" | "try-restart" | "condrestart" => Verb::Restart,
        "stop" => Verb::Stop,
        _ => return None,
    })
}

fn signal_among(arguments: &[String]) -> Option<Verb> {
    let is_other = |flag: &&str| matches!(*flag, "q" | "x" | "-quiet") || flag.starts_with("-kill-who");
    let flag = arguments.iter().filter_map(|word| word.strip_prefix('-')).find(|flag| !is_other(flag));
    signal(option(arguments, "-s").or(option(arguments, "--signal")).or(flag).unwrap_or("TERM"))
}

fn signal(name: &str) -> Option<Verb> {
    match name.trim_start_matches("SIG") {
        "HUP" | "1" => Some(Verb::Hangup),
        "TERM" | "15" | "INT" | "2" => Some(Verb::Terminate),
        _ => None,
    }
}

fn printed_process(command: &Command) -> Option<Recipient> {
    match (command.program(), &operands(&command.words[1..], "-p --property")[..]) {
        ("pidof" | "pgrep", [name]) => Some(Recipient::Program(file_name(name).into())),
        ("cat", [path]) => Some(Recipient::PidFile((*path).into())),
        ("systemctl", ["show", name]) if command.mentions("MainPID") && command.mentions("--value") => {
            Some(Recipient::Unit(name.trim_end_matches(".service").into()))
        }
        _ => None,
    }
}

/// What the orders do to the server. `None` if the files do not decide that.
pub(super) fn outcome(orders: &[Order], deployment: &Deployment, node: &Node) -> Option<OrderOutcome> {
    let product = deployment.facts.product.value().copied();
    let outcome_under = |unit| Receiver { unit, product, pid_file: node.option("pid_file") }.follow(orders);
    let units = &deployment.operations.upkeep.units;
    let first = outcome_under(units.first())?;
    let all_agree = units.iter().all(|unit| outcome_under(Some(unit)) == Some(first));
    if all_agree { Some(first) } else { None }
}

struct Receiver<'u> {
    /// Without a unit, the server is taken to have the unit of its maker's package.
    unit: Option<&'u UnitControl>,
    product: Option<Product>,
    pid_file: Option<String>,
}

impl Receiver<'_> {
    fn follow(&self, orders: &[Order]) -> Option<OrderOutcome> {
        let mut outcomes = Vec::new();
        for order in orders {
            let Order::Known(verb, recipient) = order else { return None };
            if self.is_meant(recipient)? {
                outcomes.push(self.obey(*verb)?);
            }
        }
        outcomes.dedup();
        if outcomes.len() <= 1 { Some(outcomes.pop().unwrap_or(OrderOutcome::Nothing)) } else { None }
    }

    /// Whether the recipient is the server. `None` if the recipient's name may be another name of the server.
    fn is_meant(&self, recipient: &Recipient) -> Option<bool> {
        let unit = self.unit.and_then(|unit| unit.name.strip_suffix(".service"));
        let (name, name_of_server) = match recipient {
            Recipient::MainProcess => return Some(true),
            Recipient::Unit(name) => (name, unit.or(self.product.map(Product::name))?),
            Recipient::Program(name) => (name, if self.product? == Product::Vault { "vault" } else { "bao" }),
            Recipient::PidFile(path) => (path, self.pid_file.as_deref().unwrap_or_default()),
        };
        let is_other =
            !names_the_server(name) && !has_gap(name) && (unit.is_some() || name.contains("syslog"));
        if name == name_of_server || is_other { Some(name == name_of_server) } else { None }
    }

    fn obey(&self, verb: Verb) -> Option<OrderOutcome> {
        match (verb, self.unit) {
            (Verb::Hangup, _) | (Verb::Reload | Verb::ReloadOrRestart, None) => Some(OrderOutcome::Reloads),
            (Verb::Restart, _) => Some(OrderOutcome::Restarts),
            (Verb::Stop, _) => Some(OrderOutcome::StaysDown),
            (_, None | Some(UnitControl { is_uncertain: true, .. })) => None,
            (Verb::Terminate, Some(unit)) => match &*unit.restart {
                "always" | "on-success" => Some(OrderOutcome::Restarts),
                "no" | "on-failure" | "on-abnormal" | "on-abort" => Some(OrderOutcome::StaysDown),
                _ => None,
            },
            (Verb::Reload | Verb::ReloadOrRestart, Some(unit)) => match &unit.reload[..] {
                [] if verb == Verb::Reload => Some(OrderOutcome::CannotReload),
                [] => Some(OrderOutcome::Restarts),
                [Order::Known(Verb::Hangup | Verb::Terminate, _)] => self.follow(&unit.reload),
                _ => None,
            },
        }
    }
}
