//! The write-ahead log of faults: what is about to be done to a node that outlives the harness. It is on disk
//! before anything is done, so that another process can undo it.

use jiff::Timestamp;
use rustix::process::{Pid, Signal, kill_process_group};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use vaultquake_model::record::{DurableLines, RecordError};
use vaultquake_model::{HookName, NodeId};

/// A fault that has to be healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OpenFault {
    Kill,
    Stop,
    Pause,
    /// Through the API, without a hook.
    Seal,
    /// The node is cut off from the other nodes.
    Isolate,
    /// The clock of its host is this many seconds ahead, or behind if negative.
    ShiftClock {
        by_s: i64,
    },
    /// The pod was evicted. Kubernetes replaces it.
    Evict,
    /// The host of the pod was drained.
    Drain,
    /// The host of the node was ended.
    LoseHost,
    /// The pod was deleted with its volume.
    LoseVolume,
}

impl OpenFault {
    pub fn name(self) -> &'static str {
        match self {
            OpenFault::Kill => "kill",
            OpenFault::Stop => "stop",
            OpenFault::Pause => "pause",
            OpenFault::Seal => "seal",
            OpenFault::Isolate => "isolate",
            OpenFault::ShiftClock { .. } => "shift-clock",
            OpenFault::Evict => "evict",
            OpenFault::Drain => "drain",
            OpenFault::LoseHost => "lose-host",
            OpenFault::LoseVolume => "lose-volume",
        }
    }

    /// Whether it is done to the host, so that a restart of the node does not undo it.
    pub fn is_of_host(self) -> bool {
        matches!(
            self,
            OpenFault::Isolate | OpenFault::ShiftClock { .. } | OpenFault::Drain | OpenFault::LoseHost
        )
    }

    pub fn heal_hook(self) -> Option<HookName> {
        match self {
            OpenFault::Kill | OpenFault::Stop | OpenFault::Evict | OpenFault::LoseVolume => {
                Some(HookName::Start)
            }
            OpenFault::Drain => Some(HookName::HealDrain),
            OpenFault::LoseHost => Some(HookName::HealHost),
            OpenFault::Pause => Some(HookName::Resume),
            OpenFault::Seal => None,
            OpenFault::Isolate => Some(HookName::HealIsolate),
            OpenFault::ShiftClock { .. } => Some(HookName::HealClock),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Intent {
    pub number: u32,
    pub node: NodeId,
    pub fault: OpenFault,
    /// The command of the hook that heals the node; `None` if unsealing heals it.
    pub heal: Option<String>,
    /// The id of the cluster, which the guard had just found disposable.
    pub cluster_id: String,
    pub at: Timestamp,
}

/// The process of a hook, which is also its process group. The start time tells it from a later process with
/// the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookProcess {
    pub pid: u32,
    /// In clock ticks since the machine booted.
    pub started_ticks: u64,
}

impl HookProcess {
    pub fn of(pid: u32) -> Result<Self, String> {
        let started_ticks = crate::machine::started_ticks(pid)?;
        Ok(Self { pid, started_ticks })
    }

    /// Kills the process (SIGKILL) with everything that it started. Returns whether it still existed.
    pub fn end(self) -> bool {
        let group = i32::try_from(self.pid).ok().and_then(Pid::from_raw);
        match group {
            Some(group) if Self::of(self.pid) == Ok(self) => kill_process_group(group, Signal::KILL).is_ok(),
            _ => false,
        }
    }
}

/// An intent that is not marked as healed in the file.
#[derive(Clone, Debug, PartialEq)]
pub struct OpenIntent {
    pub intent: Intent,
    /// The hook's process, once its command may run.
    pub hook: Option<HookProcess>,
    /// Whether the hook or request is known to have ended. If not, it may still be running.
    pub act_ended: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "snake_case")]
enum Line {
    Intended(Intent),
    HookBegan {
        number: u32,
        process: HookProcess,
    },
    /// The hook or the request has ended, successfully or not.
    ActEnded {
        number: u32,
    },
    Healed {
        number: u32,
    },
}

pub struct IntentLog {
    path: PathBuf,
    lines: DurableLines<Line>,
    next: Mutex<u32>,
}

/// The file with a run's intents, below its private folder.
pub fn intents_file(private: &Path) -> PathBuf {
    private.join("intents.jsonl")
}

impl IntentLog {
    /// Opens the log, and keeps what it already contains.
    pub fn open(path: &Path) -> Result<Self, RecordError> {
        let number = |line: &Line| match line {
            Line::Intended(intent) => Some(intent.number),
            _ => None,
        };
        let last = DurableLines::<Line>::read(path)?.iter().filter_map(number).max();
        let next = Mutex::new(last.unwrap_or(0) + 1);
        Ok(Self { path: path.to_owned(), lines: DurableLines::open(path)?, next })
    }

    /// Writes an intent. It is on disk when this returns.
    pub fn intend(
        &self,
        node: &NodeId,
        fault: OpenFault,
        heal: Option<String>,
        cluster_id: &str,
    ) -> Result<u32, RecordError> {
        let mut next = self.next.lock().unwrap();
        let number = *next;
        *next += 1;
        drop(next);
        self.lines.append(&Line::Intended(Intent {
            number,
            node: node.clone(),
            fault,
            heal,
            cluster_id: cluster_id.to_owned(),
            at: Timestamp::now(),
        }))?;
        Ok(number)
    }

    pub fn hook_began(&self, number: u32, process: HookProcess) -> Result<(), RecordError> {
        self.lines.append(&Line::HookBegan { number, process })
    }

    pub fn act_ended(&self, number: u32) -> Result<(), RecordError> {
        self.lines.append(&Line::ActEnded { number })
    }

    /// Records that these faults of the node have been undone.
    pub fn undone(&self, node: &NodeId, which: fn(OpenFault) -> bool) -> Result<(), RecordError> {
        let is_undone = |open: &OpenIntent| &open.intent.node == node && which(open.intent.fault);
        for open in open_intents(&self.path)?.into_iter().filter(is_undone) {
            self.lines.append(&Line::Healed { number: open.intent.number })?;
        }
        Ok(())
    }
}

/// The intents that are not known to be healed, oldest first. Empty if there is no file.
pub fn open_intents(path: &Path) -> Result<Vec<OpenIntent>, RecordError> {
    let mut open = BTreeMap::new();
    for line in DurableLines::<Line>::read(path)? {
        match line {
            Line::Intended(intent) => {
                open.insert(intent.number, OpenIntent { intent, hook: None, act_ended: false });
            }
            Line::HookBegan { number, process } => {
                open.entry(number).and_modify(|intent| intent.hook = Some(process));
            }
            Line::ActEnded { number } => {
                open.entry(number).and_modify(|intent| intent.act_ended = true);
            }
            Line::Healed { number } => {
                open.remove(&number);
            }
        }
    }
    Ok(open.into_values().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unhealed_intents_stay_open_for_later_processes() {
        let folder = tempfile::tempdir().unwrap();
        let path = intents_file(folder.path());
        let n1 = NodeId::new("n1");
        let n2 = NodeId::new("n2");
        let log = IntentLog::open(&path).unwrap();
        let first = log.intend(&n1, OpenFault::Kill, Some("start it".into()), "c").unwrap();
        log.act_ended(first).unwrap();
        log.intend(&n2, OpenFault::ShiftClock { by_s: -300 }, Some("set it".into()), "c").unwrap();
        log.undone(&n1, |_| true).unwrap();
        drop(log);
        let open = open_intents(&path).unwrap();
        assert_eq!(open.len(), 1);
        assert_eq!((&open[0].intent.node, open[0].act_ended), (&n2, false));
        assert_eq!(open[0].intent.fault, OpenFault::ShiftClock { by_s: -300 });
        let log = IntentLog::open(&path).unwrap();
        assert_eq!(log.intend(&n1, OpenFault::Seal, None, "c").unwrap(), 3);
        log.undone(&n2, |harm| !harm.is_of_host()).unwrap();
        assert_eq!(
            open_intents(&path).unwrap().len(),
            2,
            "the clock of a host survives a restart of its node"
        );
        log.undone(&n2, OpenFault::is_of_host).unwrap();
        let open: Vec<_> = open_intents(&path).unwrap().into_iter().map(|open| open.intent.fault).collect();
        assert_eq!(open, [OpenFault::Seal]);
    }
}
