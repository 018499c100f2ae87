//! How each pod of a client started.

use vaultquake_model::{Entry, PodStep};

pub struct PodStart<'a> {
    pub number: u32,
    /// `None` for the client's own pod, which starts before the faults.
    pub fault: Option<&'a str>,
    /// When its init container started, and when that was seen.
    started_ms: Option<[f64; 2]>,
    pub end: PodEnd<'a>,
}

#[derive(Clone, Copy)]
pub enum PodEnd<'a> {
    HasSecret {
        waited_ms: f64,
        restarts: u32,
    },
    WithoutSecret {
        entry: &'a Entry,
        errors: &'a str,
    },
    /// Nothing follows from it about the servers.
    Lost(&'a str),
}

impl<'a> PodStart<'a> {
    pub(super) fn add(pods: &mut Vec<Self>, number: u32, step: &'a PodStep, entry: &'a Entry) {
        if let PodStep::Requested { fault } = step {
            let end = PodEnd::Lost("the run ended before its start was complete");
            pods.push(Self { number, fault: fault.as_deref(), started_ms: None, end });
        }
        let Some(pod) = pods.iter_mut().rfind(|pod| pod.number == number) else { return };
        match *step {
            PodStep::Requested { .. } => {}
            PodStep::Started { started_ms } => pod.started_ms = Some([started_ms, entry.t_ms]),
            PodStep::HasSecret { waited_ms, restarts } => pod.end = PodEnd::HasSecret { waited_ms, restarts },
            PodStep::WithoutSecret { ref errors } => pod.end = PodEnd::WithoutSecret { entry, errors },
            PodStep::Lost { ref reason } => pod.end = PodEnd::Lost(reason),
        }
    }

    pub fn started_ms(&self) -> Option<f64> {
        self.started_ms.map(|[started_ms, _]| started_ms)
    }

    /// For a pod without its secret, the least that it has waited.
    pub fn waited_ms(&self) -> Option<f64> {
        let [_, seen_ms] = self.started_ms?;
        match self.end {
            PodEnd::HasSecret { waited_ms, .. } => Some(waited_ms),
            PodEnd::WithoutSecret { entry, .. } => Some((entry.t_ms - seen_ms).max(0.0)),
            PodEnd::Lost(_) => None,
        }
    }

    /// When it had its secret.
    pub fn served_ms(&self) -> Option<f64> {
        let PodEnd::HasSecret { waited_ms, .. } = self.end else { return None };
        Some(self.started_ms()? + waited_ms)
    }
}
