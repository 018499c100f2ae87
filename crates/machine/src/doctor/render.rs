//! Renders the diagnoses as a table.

use super::{AbilityRow, Diagnosis, State, ability_table};
use std::fmt::Write;
use vaultquake_cluster::backend::Capability;

/// Plain text with one line per diagnosis. The way to install a missing program follows on the next line.
pub fn render(diagnoses: &[Diagnosis]) -> String {
    let mut text = String::new();
    let width = diagnoses.iter().map(|diagnosis| diagnosis.name.len()).max().unwrap_or(0);
    for Diagnosis { name, state, detail, way_out } in diagnoses {
        let state = match state {
            State::Works => "ok",
            State::Missing => "missing",
        };
        let _ = writeln!(text, "{name:<width$}  {state:<7}  {detail}");
        if let Some(way_out) = way_out {
            let _ = writeln!(text, "{:<width$}  {:<7}  to get it: {way_out}", "", "");
        }
    }
    let mut notes: Vec<&str> = Vec::new();
    let _ = writeln!(
        text,
        "\n{:<32}  {:<7}  {:<24}  docker",
        "backends can", "process", "attach, if `disposable`"
    );
    for AbilityRow { ability, process, attach, docker } in ability_table(diagnoses) {
        let cells = [process, Some(attach), docker];
        let [process, attach, docker] =
            cells.map(|cell| cell.map_or_else(|| "missing".to_owned(), |can| state_label(can, &mut notes)));
        let _ = writeln!(text, "{:<32}  {process:<7}  {attach:<24}  {docker}", ability.name());
    }
    for (number, note) in (1..).zip(notes) {
        let _ = writeln!(text, "{number}) {note}");
    }
    text
}

/// The reasons are too long for a cell. They follow below the table, each one once.
fn state_label(capability: Capability, notes: &mut Vec<&str>) -> String {
    match capability {
        Capability::Yes => "yes".to_owned(),
        Capability::AsRoot => "as root".to_owned(),
        Capability::With(what) => format!("with {what}"),
        Capability::No(reason) => {
            let at = notes.iter().position(|note| *note == reason);
            let at = at.unwrap_or_else(|| {
                notes.push(reason);
                notes.len() - 1
            });
            format!("no {})", at + 1)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_aligned_and_shows_how_to_install() {
        let diagnosis = |name, state, way_out: Option<&str>| Diagnosis {
            name,
            state,
            detail: "seen".to_owned(),
            way_out: way_out.map(str::to_owned),
        };
        let diagnoses = [
            diagnosis("pip", State::Missing, Some("install it")),
            diagnosis("backend process", State::Works, None),
            diagnosis("backend docker", State::Works, None),
        ];
        let text = render(&diagnoses);
        insta::assert_snapshot!(text, @r"
        pip              missing  seen
                                  to get it: install it
        backend process  ok       seen
        backend docker   ok       seen

        backends can                      process  attach, if `disposable`   docker
        kill a node                       yes      with hook kill            yes
        stop a node                       yes      with hook stop            yes
        pause and resume a node           yes      with hooks pause, resume  yes
        start a node                      yes      with hook start           yes
        unseal a node                     yes      with unseal_keys_file     yes
        use an operator's token           yes      with token_file           yes
        isolate a node                    yes      with hook isolate         yes
        cut nodes off from each other     yes      no 1)                     yes
        cut clients off from a node       yes      no 1)                     yes
        slow the network between nodes    yes      no 1)                     yes
        lose packets between nodes        no 2)    no 1)                     yes
        fill a node's disk                as root  no 3)                     as root
        slow a node's disk                no 4)    no 3)                     as root
        limit a node's CPU time           no 4)    no 3)                     yes
        limit a node's memory             no 4)    no 3)                     yes
        disconnect a node's network       no 5)    no 3)                     yes
        rotate a node's audit file        yes      no 3)                     yes
        stop the database                 yes      no 6)                     yes
        replace a node's program          yes      with hook upgrade         yes
        disturb the KMS of the seal       yes      no 7)                     yes
        replace the cluster's keys        yes      no 8)                     yes
        wipe a node's storage             yes      with --delete-volumes     yes
        disturb the audit collector       yes      no 9)                     yes
        replace a node's certificate      yes      no 10)                    yes
        shift a node's clock              yes      with hook shift-clock     yes
        evict a node's pod                no 11)   with hook evict           no 11)
        drain a node's host               no 11)   with hook drain           no 11)
        end a node's host                 no 12)   with hook lose-host       no 12)
        1) a hook can only cut a whole node off from all others
        2) a TCP proxy cannot lose packets
        3) there is no hook for it
        4) only a container can have its own limit
        5) child processes share this machine's network
        6) the database of an attach file is never stopped
        7) the seal of an attached cluster cannot be changed
        8) the keys of an attached cluster are never replaced
        9) the audit devices of an attached cluster cannot be changed
        10) the certificates of an attached cluster are never replaced
        11) only Kubernetes evicts pods
        12) the nodes are on this machine
        ");
    }
}
