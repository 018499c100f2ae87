//! Cases, and the catalogue of all cases.

use crate::{CaseContext, Checked};
use futures_util::future::BoxFuture;
use std::sync::Arc;

/// The document that a case tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    AlphaPulse,
    Workflow,
    VoiceCore,
    Consciousness,
    ConfigService,
}

impl Source {
    /// The document's title, as reports cite it.
    pub fn document(self) -> &'static str {
        match self {
            Source::AlphaPulse => "AlphaPulse: Deploy Vault HA Cluster",
            Source::Workflow => "Workflow platform: Secrets Management",
            Source::VoiceCore => "VoiceCore AI: HashiCorp Vault Secrets Management",
            Source::Consciousness => "Consciousness Engine: HashiCorp Vault Deployment",
            Source::ConfigService => "Configuration Management Service: Vault Integration Guide",
        }
    }
}

/// Whether a case can run concurrently with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    /// Uses only its own names, so it can run concurrently with others.
    Any,
    /// Disturbs the whole cluster. It runs alone, after the others, and only where that is allowed.
    Alone,
}

type Run = dyn Fn(CaseContext) -> BoxFuture<'static, Checked> + Send + Sync;

/// One documented behaviour.
#[derive(Clone)]
pub struct Case {
    /// `kv2/cas/wrong-version-refused`: engine, topic, behaviour.
    pub id: &'static str,
    pub source: Source,
    /// One line that states the documented behaviour.
    pub meaning: &'static str,
    pub company: Concurrency,
    pub(super) run: Arc<Run>,
}

/// Cases, in the order in which they were added.
#[derive(Default)]
pub struct Cases {
    pub(crate) cases: Vec<Case>,
}

impl Cases {
    /// Adds a case that can run concurrently with others.
    pub fn add<F>(
        &mut self,
        id: &'static str,
        source: Source,
        meaning: &'static str,
        run: impl Fn(CaseContext) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Checked> + Send + 'static,
    {
        self.push(id, source, meaning, Box::new(move |ctx| Box::pin(run(ctx))));
    }

    /// Not generic, so it is compiled once and not for each case.
    fn push(&mut self, id: &'static str, source: Source, meaning: &'static str, run: Box<Run>) {
        self.cases.push(Case { id, source, meaning, company: Concurrency::Any, run: run.into() });
    }

    /// Adds a case that disturbs the whole cluster.
    pub fn add_alone<F>(
        &mut self,
        id: &'static str,
        source: Source,
        meaning: &'static str,
        run: impl Fn(CaseContext) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Checked> + Send + 'static,
    {
        self.add(id, source, meaning, run);
        if let Some(last) = self.cases.last_mut() {
            last.company = Concurrency::Alone;
        }
    }
}

/// The cases whose id contains one of the words. Without words, all cases.
pub fn matching(cases: Vec<Case>, words: &[String]) -> Vec<Case> {
    let wanted = |case: &Case| words.is_empty() || words.iter().any(|word| case.id.contains(word.as_str()));
    cases.into_iter().filter(wanted).collect()
}
