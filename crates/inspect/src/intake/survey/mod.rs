//! From files and folders to deployments.
//!
//! `walk` lists the files, and `content` and `recognise` tell their kinds. The deployers follow their
//! references. Among the files that are left, `nodes` finds the configuration of each server, and `clusters`
//! groups the servers. `share` gives every other file to the deployments nearest to it, and `assemble`
//! settles the facts of each. `broken` finds the files that they need and that cannot be parsed.

mod assemble;
mod broken;
#[cfg(test)]
mod broken_tests;
mod clusters;
mod companions;
mod content;
mod data;
#[cfg(test)]
mod fixtures;
#[cfg(test)]
mod hazard_tests;
mod hints;
mod hosts;
mod limits;
#[cfg(test)]
mod machine_tests;
mod nodes;
mod observations;
mod recognise;
mod refusal;
#[cfg(test)]
mod rule_tests;
mod scopes;
mod servers;
mod share;
mod statements;
mod syntax;
#[cfg(test)]
mod tests;
mod walk;

use crate::intake::deployed::Deployed;
use crate::intake::location::{Location, Root};
use crate::intake::running::{Record, api_location};
use crate::intake::tree::normalised;
use crate::intake::{Deployment, Edit, FileRole, Source, SourceLocation, Tree, deployers, operations};
use assemble::Context;
use broken::{BrokenFile, Found, Mended};
use clusters::{Cluster, Failure, Site};
use recognise::{DetectedKind, File};
use scopes::Scopes;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_input::InputError;
use vaultquake_input::configcheck::Release;
use vaultquake_model::error::Error;

/// All texts are in memory at once.
const TEXT_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Each is compared with every other.
const SERVERS_MAX: usize = 500;
const ERRORS_SHOWN_MAX: usize = 10;
const RUNNING: &str = "a running cluster";

pub struct Survey {
    /// There is at least one. They are sorted by name.
    pub deployments: Vec<Deployment>,
    /// Files that no deployment has a use for.
    pub ignored: Vec<PathBuf>,
    broken: Vec<BrokenFile>,
}

impl Survey {
    /// `name` is that of the deployment that the user has chosen.
    ///
    /// # Errors
    /// A file that may belong to that deployment cannot be parsed.
    pub fn check_syntax(&self, name: Option<&str>) -> Result<(), IntakeError> {
        refuse(self.broken.iter().filter(|file| file.concerns(name)))
    }
}

fn refuse<'b>(broken: impl Iterator<Item = &'b BrokenFile>) -> Result<(), IntakeError> {
    let errors = broken.take(ERRORS_SHOWN_MAX).map(|file| file.error.clone());
    errors.reduce(InputError::and).map_or(Ok(()), |errors| Err(IntakeError::BrokenFile(errors)))
}

#[derive(Debug, thiserror::Error)]
pub enum IntakeError {
    /// A path, or the file of promises.
    #[error("{0}")]
    Unusable(#[from] InputError),
    #[error("{0}")]
    BrokenConfiguration(Error),
    #[error(
        "{0}\nCorrect the file, because the deployment cannot be read without it. If the cluster does not use the \
         file, list its path under `reviewed` in vaultquake.yaml."
    )]
    BrokenFile(InputError),
    #[error(
        "there is no server configuration, such as vault.hcl, and no deployment that can be read in {seen}"
    )]
    NoServer { seen: String },
    #[error("there are more than {0}; name only the folders of the deployment")]
    TooMuch(String),
}

impl IntakeError {
    /// Whether a sheet of facts would be a way out.
    pub fn lacks_facts(&self) -> bool {
        matches!(self, Self::BrokenConfiguration(_) | Self::NoServer { .. })
    }
}

/// What `assess` takes a single text for, or why it cannot use it. `None` if it is of no such kind.
pub fn describe(path: &Path, text: &str) -> Option<vaultquake_model::error::Result<&'static str>> {
    let source = Source::whole(path.to_owned(), text);
    let tree = Tree::from_iter([source.clone()]);
    if let Some(deployed) = deployers::find(&tree).first() {
        if let Some(file) =
            deployed.unread.iter().find(|file| file.reason.ends_with(crate::intake::kubernetes::NO_REPLICAS))
        {
            return Some(Err(file.reason.clone().into()));
        }
        return Some(Ok(match deployed.files.first().map(|file| file.taken_for) {
            Some(FileRole::KubernetesObjects) if deployed.by == Deployed::STATEFUL_SET => {
                "manifests of Kubernetes, for `kube check` and `assess`"
            }
            role => role.map_or(deployed.by, FileRole::name),
        }));
    }
    Some(match recognise::of_text(source, false) {
        DetectedKind::Balancer(_) => Ok("the configuration of a load balancer"),
        DetectedKind::Client(_) => Ok("the configuration of an Agent or a Proxy"),
        DetectedKind::Unusable(reason) => Err(reason.into()),
        DetectedKind::Text { source, .. } => {
            // What such a job runs may be in another file.
            let is_backup_job = text.contains("kind: CronJob")
                && ["backup", "snapshot"].iter().any(|word| text.contains(word));
            if !is_backup_job {
                operations::read_all(&[], &[source], &tree, &mut Default::default()).first()?;
            }
            Ok("a file that says something about backups, audit devices or roles, for `assess`")
        }
        _ => return None,
    })
}

/// Whether a `vaultquake.yaml` among the files names further ones. It is much quicker than a survey.
pub fn names_files(paths: &[PathBuf]) -> bool {
    let is_sheet = |path: &Path| {
        vaultquake_input::read_text(path)
            .is_ok_and(|text| crate::intake::stated::is_meant(path, &text, is_named(paths, path)))
    };
    let walked = walk::walk(paths).unwrap_or_default();
    let mut sheets =
        walked.iter().filter(|path| content::has_ending(path, "yaml yml json") && is_sheet(path));
    sheets.any(|path| {
        crate::intake::stated::read_promises(path).is_ok_and(|sheet| !sheet.twin.files.is_empty())
    })
}

/// Reads the files and folders as they would be with `edits`.
///
/// # Errors
/// A path does not exist, a file of promises has an error, or nothing describes a cluster.
pub fn survey(paths: &[PathBuf], edits: &[Edit]) -> Result<Survey, IntakeError> {
    survey_with(paths, edits, None)
}

/// Surveys the files of a cluster that runs. There need not be any.
pub fn survey_with(
    paths: &[PathBuf],
    edits: &[Edit],
    record: Option<&Record>,
) -> Result<Survey, IntakeError> {
    survey_as(paths, edits, record, None)
}

/// Surveys the files as they will be once they install this release.
pub fn survey_upgraded(
    paths: &[PathBuf],
    record: Option<&Record>,
    release: &Release,
) -> Result<Survey, IntakeError> {
    survey_as(paths, &[], record, Some(release))
}

fn survey_as(
    paths: &[PathBuf],
    edits: &[Edit],
    record: Option<&Record>,
    upgraded_to: Option<&Release>,
) -> Result<Survey, IntakeError> {
    let walked = walk::walk(paths)?;
    let inputs =
        Inputs { walked: &walked, named: paths, root: &Root::of(&walked), edits, record, upgraded_to };
    let (mut files, tree) = read(inputs, &Mended::new())?;
    let sheets: Vec<_> = files.iter().filter_map(File::promises).cloned().collect();
    let is_excluded = |path: &Path| sheets.iter().any(|sheet| sheet.names_as_reviewed(path));
    // No text inside such a file may be taken for a configuration.
    let is_left_out =
        |file: &mut File| is_excluded(&file.path) && file.source().is_some_and(broken::is_broken);
    let left_out: Vec<_> = files.extract_if(.., is_left_out).collect();
    let found = interpret(inputs, &mut files, &tree);
    let survey_again = |mended: &Mended| {
        let again = read(inputs, mended).and_then(|(mut files, tree)| interpret(inputs, &mut files, &tree));
        again.unwrap_or_default()
    };
    let broken = broken::find(&tree, found.as_deref().unwrap_or_default(), is_excluded, survey_again);
    if found.as_ref().is_err_and(IntakeError::lacks_facts) {
        refuse(broken.iter())?;
    }
    let mut deployments: Vec<_> = found?.into_iter().map(|found| found.deployment).collect();
    for deployment in &mut deployments {
        left_out.iter().for_each(|file| deployment.take(&file.path, FileRole::Reviewed));
    }
    deployments.sort_by(|a, b| a.name.cmp(&b.name));
    let listed: BTreeSet<_> = deployments.iter().flat_map(Deployment::listed_paths).collect();
    let ignored = files.into_iter().map(|file| file.path).filter(|path| !listed.contains(path)).collect();
    Ok(Survey { deployments, ignored, broken })
}

#[derive(Clone, Copy)]
struct Inputs<'i> {
    walked: &'i [PathBuf],
    /// The paths that the user has typed.
    named: &'i [PathBuf],
    root: &'i Root,
    edits: &'i [Edit],
    record: Option<&'i Record>,
    upgraded_to: Option<&'i Release>,
}

/// Whether the user has named the file itself, and not only its folder.
fn is_named(named: &[PathBuf], file: &Path) -> bool {
    named.iter().any(|path| path.strip_prefix(".").unwrap_or(path) == file)
}

fn read(
    Inputs { walked, named, root, edits, .. }: Inputs,
    mended: &Mended,
) -> Result<(Vec<File>, Tree), IntakeError> {
    let mut files = Vec::new();
    let mut texts = Vec::new();
    let mut bytes = 0;
    for path in walked {
        let is_named = is_named(named, path);
        let mut content = content::read(path, is_named, edits);
        if let content::Content::Text { source, .. } = &mut content
            && !mended.is_empty()
            && let Some(text) = mended.get(&normalised(path))
        {
            source.text.clone_from(text);
        }
        let text = content.source().cloned();
        bytes += text.as_ref().map_or(0, |source| source.text.len());
        if bytes > TEXT_BYTES_MAX {
            return Err(IntakeError::TooMuch(format!("{} MiB of text files", TEXT_BYTES_MAX >> 20)));
        }
        let file = File::recognise(path.clone(), root.locate(path), content, is_named)?;
        match file.promises() {
            Some(stated) => {
                let read = |path: &PathBuf| content::read(path, true, edits).source().cloned();
                texts.extend(stated.configuration_files.iter().filter_map(read));
            }
            None => texts.extend(text),
        }
        files.push(file);
    }
    Ok((files, Tree::from_iter(texts)))
}

/// Removes from `files` those that a deployer or a statement accounts for.
fn interpret(inputs: Inputs, files: &mut Vec<File>, tree: &Tree) -> Result<Vec<Found>, IntakeError> {
    let Inputs { root, record, upgraded_to, .. } = inputs;
    // An earlier survey has read other files.
    crate::intake::budget::Budget::take_exceeded();
    let scopes = Scopes::of(files);
    let deployed = deployers::find(tree);
    let stated = files.iter().filter_map(File::promises).flat_map(|file| &file.configuration_files);
    let claimed: BTreeSet<_> =
        deployed.iter().flat_map(Deployed::paths).chain(stated).map(|path| normalised(path)).collect();
    files.retain(|file| !claimed.contains(&normalised(&file.path)));

    let context = Context { root, scopes: &scopes, tree, record, upgraded_to };
    let (clusters, failures) = all_clusters(deployed, files, context)?;
    let of_deployer = |Cluster { deployed, .. }: &Cluster| {
        let parts: Vec<_> = deployed.parts().cloned().collect();
        (parts, deployed.texts().filter_map(broken::error_of_configuration).collect())
    };
    let of_deployers: Vec<_> = clusters.iter().map(of_deployer).collect();
    let deployments = assemble_all(clusters, &failures, files, context)?;
    // The alert rules of other services are taken too, and the cluster does not need them.
    let unrelated: BTreeSet<_> =
        files.iter().filter(|file| file.observation.is_none()).map(|file| &file.path).collect();
    let found = |(mut deployment, (parts, errors)): (Deployment, (Vec<PathBuf>, _))| {
        deployment.aliases.extend((!deployment.is_example).then(|| root.alias()));
        let taken = deployment.files.iter().map(|file| &file.path).filter(|path| !unrelated.contains(path));
        let parts = parts.iter().chain(taken).map(|path| normalised(path)).collect();
        Found { deployment, parts, errors }
    };
    Ok(deployments.into_iter().zip(of_deployers).map(found).collect())
}

/// The clusters of the deployers, and those that the other files describe. There is at least one.
fn all_clusters(
    deployed: Vec<Deployed>,
    files: &[File],
    Context { root, scopes, record, .. }: Context,
) -> Result<(Vec<Cluster>, Vec<Failure>), IntakeError> {
    let drafts = nodes::drafts(files, scopes);
    if drafts.len() + deployed.len() > SERVERS_MAX {
        return Err(IntakeError::TooMuch(format!("{SERVERS_MAX} server configurations")));
    }
    let (plain, mut failures) = clusters::of_drafts(drafts, files);
    let mut all =
        clusters::joined(deployed.into_iter().map(|found| Cluster::new(found, root)).collect(), plain);
    if all.is_empty() {
        let uncertainty = Some("nothing shows how that data becomes a configuration".to_owned());
        let found = files.iter().filter_map(|file| data::find(file.source()?));
        all.extend(
            found.map(|found| Cluster { uncertainty: uncertainty.clone(), ..Cluster::new(found, root) }),
        );
    }
    if all.is_empty()
        && let Some(record) = record
    {
        let running = Cluster::new(Deployed::new(RUNNING, api_location(&record.address)), root);
        let site = Site { locations: vec![Location::default()], ..Site::default() };
        all.push(Cluster { site, is_plain: true, ..running });
    }
    if all.is_empty() {
        let sheets = files.iter().filter(|file| file.promises().is_some_and(|file| file.describes_cluster()));
        all.extend(sheets.map(|file| {
            let stated =
                Deployed::new("your sheet of facts", SourceLocation { file: file.path.clone(), line: 1 });
            Cluster { is_plain: true, ..Cluster::new(stated, root) }
        }));
    }
    if !all.is_empty() {
        limits::add_to(&mut all);
        Ok((all, failures))
    } else if let Some(refusal) = limits::refusal() {
        Err(refusal.into())
    } else if failures.is_empty() {
        Err(IntakeError::NoServer { seen: refusal::seen(files) })
    } else {
        Err(IntakeError::BrokenConfiguration(failures.swap_remove(0).reason))
    }
}

fn assemble_all(
    mut clusters: Vec<Cluster>,
    failures: &[Failure],
    files: &[File],
    context @ Context { root, record, .. }: Context,
) -> Result<Vec<Deployment>, InputError> {
    for Failure { site, reason } in failures {
        let nearness = |cluster: &Cluster| share::nearness(&site.locations[0], &cluster.site);
        let nearest = clusters.iter().map(nearness).max();
        for cluster in clusters.iter_mut().filter(|cluster| Some(nearness(cluster)) == nearest) {
            let others = site.paths.iter().filter(|path| !cluster.site.paths.contains(path));
            others.for_each(|path| cluster.deployed.leave(path, reason.to_string()));
        }
    }
    let mut sites: Vec<&Site> = clusters.iter().map(|cluster| &cluster.site).collect();
    let mut names = share::names(&sites, &root.name(), files);
    // Examples do not change the name of the only real deployment.
    if let [only] =
        (0..sites.len()).filter(|index| !clusters[*index].deployed.is_example).collect::<Vec<_>>()[..]
    {
        let alone = share::names(&[sites[only]], &root.name(), files).remove(0);
        if !names.contains(&alone) {
            names[only] = alone;
        }
    }
    if let Some(record) = record
        && clusters[0].deployed.by == RUNNING
    {
        names[0].clone_from(&record.name);
    }
    // The files beside a configuration that cannot be used must not go to another one.
    sites.extend(failures.iter().map(|failure| &failure.site));
    let mut shares: Vec<Vec<&File>> = vec![Vec::new(); sites.len()];
    for file in files {
        let defined: Vec<_> =
            (0..sites.len()).filter(|index| sites[*index].paths.contains(&file.path)).collect();
        let owners = if defined.is_empty() { share::owners(&file.location, &sites, &names) } else { defined };
        owners.into_iter().for_each(|index| shares[index].push(file));
    }
    let named = names.into_iter().zip(clusters).zip(shares);
    named.map(|((name, cluster), files)| assemble::assemble(name, cluster, files, context)).collect()
}
