//! Decides whether the team's platform can be copied, and gives the copy its seal and its data.

use super::sandbox_launcher::CheckedSnapshot;
use crate::kms::{CopySeal, LocalKms};
use crate::platform::cluster::{CopiedPlatform, Data};
use crate::platform::compose::{ComposeCopy, Projects};
use crate::platform::helm::{HelmCopy, Releases};
use crate::platform::{Copy, SealSubstitute, Upgrade, Workplace};
use crate::platform_snapshot::{self, PREPARED_SNAPSHOT};
use crate::sandbox::{RunPlan, Sandbox, Task};
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::progress_output::Console;
use vaultquake_core::runtime::{runtime, until_stopped};
use vaultquake_inspect::intake::{Deployment, SHAMIR};
use vaultquake_inspect::twin::Sources;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::Procedure;
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_run::runner::Stop;

/// Its key is among the team's files, so a copy needs no other.
const STATIC: &str = "static";

/// What a copy is made from.
pub(super) enum Original {
    Compose(Projects),
    Helm(Box<Releases>),
}

impl Original {
    /// `next` are the files of `--to-files`, and `context` is the disposable one. Nothing is started.
    ///
    /// # Errors
    /// Why there can be no copy, as a clause.
    pub fn find(
        sources: &Sources,
        next: Option<&Sources>,
        context: Option<&str>,
        upgrade: &Upgrade,
    ) -> Result<Self> {
        if !upgrade.cluster.sealed_namespaces.is_empty() {
            bail!("the copy cannot open namespaces that have their own seal");
        }
        match sources.platform() {
            Platform::Compose(today) => {
                let next = match next.map(Sources::platform) {
                    Some(Platform::Compose(next)) => Some(next),
                    _ => None,
                };
                let projects = Projects { today, next };
                projects.check(upgrade).map(|()| Self::Compose(projects))
            }
            Platform::Kubernetes(set) => {
                let install = |sources: &Sources| sources.deployment()?.helm_install.clone();
                let today =
                    install(sources).ok_or("your files do not have all values of an official chart")?;
                let context =
                    context.ok_or("no test cluster was named with --disposable-context")?.to_owned();
                let releases = Releases { context, set, today, next: next.and_then(install) };
                releases.check(upgrade).map(|()| Self::Helm(Box::new(releases)))
            }
            _ => bail!("only a Compose project and a Helm release can be copied"),
        }
    }
}

/// One copy of a platform, from its start to its removal.
pub(super) struct PlatformCopy<'p> {
    pub original: Original,
    pub upgrade: Upgrade,
    pub deployment: Option<&'p Deployment>,
    /// With the run whose old version restores it.
    pub snapshot: Option<(&'p CheckedSnapshot, RunPlan)>,
    pub procedure: Procedure,
}

/// A copy whose servers have not started yet.
pub(super) struct Created<'c, 'w> {
    pub platform: &'c mut CopiedPlatform<'w>,
    pub data: Option<Data>,
    pub has_own_seal: bool,
}

impl PlatformCopy<'_> {
    /// Creates the copy, hands it to `work`, and removes it. The inner error says why there can be none.
    pub fn with<T>(
        self,
        out: &Path,
        terminal: &Arc<Console>,
        stop: &Stop,
        work: impl FnOnce(Created) -> T,
    ) -> Result<Result<T>, CommandError> {
        let folder =
            RunFolder::create(out, jiff::Timestamp::now(), "platform-copy", std::process::id().into());
        let terminal = terminal.clone();
        let place = Workplace::new(folder.map_err(CommandError::setup)?, stop.clone(), move |text| {
            terminal.line(text)
        });
        let place = place.map_err(CommandError::setup)?;
        let ended = self.work_in(&place, work);
        place.remove().map_err(CommandError::setup)?;
        ended
    }

    fn work_in<T>(
        mut self,
        place: &Workplace,
        work: impl FnOnce(Created) -> T,
    ) -> Result<Result<T>, CommandError> {
        let of_files = self.deployment.and_then(|deployment| deployment.facts.seal.value());
        let kind =
            self.snapshot.as_ref().map(|(snapshot, _)| snapshot.seal_kind()).or(of_files.map(|it| &**it));
        let kind = kind.unwrap_or(SHAMIR);
        let has_own_seal = [SHAMIR, STATIC].contains(&kind);
        let is_of_helm = matches!(self.original, Original::Helm(_));
        let (plan, relay) = match &self.snapshot {
            _ if has_own_seal => (None, None),
            Some(_) if is_of_helm => {
                return Ok(Err(
                    "a copy on Kubernetes has no route to the KMS that opens your snapshot".into()
                ));
            }
            Some((snapshot, _)) => snapshot.seal_of_a_copy(place.files())?,
            None if is_of_helm => (None, None),
            None => (Some(LocalKms::with_new_key().into()), None),
        };
        let kms = plan
            .map(|plan| CopySeal::set_up(plan, place.files()))
            .transpose()
            .map_err(CommandError::setup)?;
        let _open = kms.as_ref().map(CopySeal::open);
        let seal = match &kms {
            Some(kms) if relay.is_some() => {
                let description = "Its seal reached only the key of --seal, through a relay.".to_owned();
                Some(SealSubstitute::with_kms(kms.stanza(), description))
            }
            Some(kms) => {
                let description = format!("It had a transit seal of Vaultquake's in place of `{kind}`.");
                Some(SealSubstitute::with_kms(kms.stanza(), description))
            }
            None if has_own_seal => None,
            None => {
                self.procedure.key_threshold = 1;
                Some(SealSubstitute::key_shares())
            }
        };
        let copy: Result<Box<dyn Copy>> = match self.original {
            Original::Compose(projects) => {
                ComposeCopy::create(place, self.upgrade, projects, seal).map(|copy| Box::new(copy) as _)
            }
            Original::Helm(releases) => {
                HelmCopy::create(place, self.upgrade, *releases, seal).map(|copy| Box::new(copy) as _)
            }
        };
        let mut platform = match copy.and_then(|copy| CopiedPlatform::new(place, copy, &self.procedure)) {
            Ok(platform) => platform,
            Err(reason) => return Ok(Err(reason)),
        };
        let data = self.snapshot.map(|(snapshot, run)| prepare(snapshot, run, place)).transpose()?;
        Ok(Ok(work(Created { platform: &mut platform, data, has_own_seal })))
    }
}

fn prepare(snapshot: &CheckedSnapshot, run: RunPlan, place: &Workplace) -> Result<Data, CommandError> {
    let token = format!("vq-{:032x}", rand::random::<u128>());
    match snapshot.do_task(&place.folder, run, Task::AddToken(token.clone()), &place.stop)? {
        Exit::Pass => {}
        exit => {
            return Err(CommandError { exit, why: "the snapshot was not restored".into(), missing: false });
        }
    }
    let file =
        std::path::absolute(place.folder.private().join(PREPARED_SNAPSHOT)).map_err(CommandError::setup)?;
    Ok(Data { snapshot: file, token, keys: snapshot.unseal_keys.clone() })
}

/// The part inside the sandbox.
pub(super) fn add_token(sandbox: &Sandbox, token: &str, stop: &Stop) -> Result<Exit> {
    let lines = Console::new().part(None);
    let added =
        runtime()?.block_on(until_stopped(stop, platform_snapshot::add_token(sandbox, token, &lines)));
    lines.finish();
    match added {
        None => Ok(Exit::Interrupted),
        Some(Err(error)) if matches!(error.find(), Some(BootstrapError::WrongKeys(_))) => {
            Ok(usage(format!("the keys do not open the snapshot: {error}")).report())
        }
        Some(added) => added.map(|()| Exit::Pass),
    }
}
