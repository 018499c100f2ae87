//! Searches all written files for the run's secrets: audit files, server logs, stored data, snapshots, and
//! the shareable part of the run folder. Audit files and server logs must not contain any other token either.

use super::find_files::{below, is_compressed, name, with_rotated};
use super::{NodeRemains, RunFiles};
use flate2::read::GzDecoder;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use vaultquake_model::record::{RunFolder, open_text};
use vaultquake_model::secret_scan::{RunSecrets, Search};
use vaultquake_model::{NodeId, PlaceKind, PlaintextHit, PlaintextSearch, SearchedPlace, Unread};

/// The maximum number of hits in the journal.
const HITS_MAX: usize = 50;

pub(super) struct Searching<'a> {
    search: Search,
    /// The control words for each kind of file, which must be found there.
    controls: Vec<(PlaceKind, String)>,
    is_cancelled: &'a (dyn Fn() -> bool + Sync),
    pub found: PlaintextSearch,
}

/// `removed` is the search of the files that a long run has removed.
pub fn search(
    folder: &RunFolder,
    remains: &RunFiles,
    secrets: &RunSecrets,
    removed: PlaintextSearch,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> io::Result<PlaintextSearch> {
    let mut searching = Searching::new(remains, secrets, is_cancelled)?;
    let PlaintextSearch { secrets, forms, .. } = searching.found;
    searching.found = PlaintextSearch { secrets, forms, ..removed };
    // The run folder comes first, because a leak there must be reported whatever the servers wrote.
    searching.location(
        PlaceKind::RunFolder,
        None,
        vec![folder.run_json(), folder.journal(), folder.history()],
    );
    for node in &remains.nodes {
        for kind in PlaceKind::OF_SERVERS {
            searching.of_node(node, kind);
        }
    }
    let snapshots = folder.snapshots()?;
    if !snapshots.is_empty() {
        searching.location(PlaceKind::Snapshot, None, snapshots);
    }
    if is_cancelled() {
        searching.unread(None, "the search was interrupted".into(), false);
    }
    Ok(searching.found)
}

/// The control words. Audit files contain tenants, and stored data contains the names of policies. A server
/// logs its address and its mounts, and at any log level it prints its configuration when it starts.
fn controls(remains: &RunFiles, tenants: &[String]) -> Vec<(PlaceKind, String)> {
    // The audit files of a cluster that Vaultquake has set up contain requests even without any load.
    let audited = tenants.iter().take(1).map(String::as_str).chain([r#""type":"request""#]);
    let audited = audited.map(|word| (PlaceKind::Audit, word.to_owned()));
    let stored = [PlaceKind::StoredData, PlaceKind::Snapshot].map(|kind| (kind, remains.stored.clone()));
    let addresses = remains.nodes.iter().map(|node| (PlaceKind::ServerLog, node.url.clone()));
    let logged = [format!("path={}/", remains.kv_mount), " server configuration:".to_owned()];
    let logged = logged.map(|word| (PlaceKind::ServerLog, word));
    let ours = remains.nodes.iter().take(1).map(|node| (PlaceKind::RunFolder, format!("\"{}\"", node.id)));
    audited.chain(stored).chain(addresses).chain(logged).chain(ours).collect()
}

impl<'a> Searching<'a> {
    pub fn new(
        remains: &RunFiles,
        secrets: &RunSecrets,
        is_cancelled: &'a (dyn Fn() -> bool + Sync),
    ) -> io::Result<Self> {
        let controls = controls(remains, &secrets.tenants);
        let words: Vec<String> = controls.iter().map(|(_, word)| word.clone()).collect();
        let search = Search::new(&secrets.secrets, &words)?;
        let secrets = secrets.secrets.len() as u64;
        let forms = search.forms();
        let found = PlaintextSearch { secrets, forms, ..PlaintextSearch::default() };
        Ok(Self { search, controls, is_cancelled, found })
    }

    /// Searches for these secrets from now on.
    pub fn look_for(&mut self, secrets: &RunSecrets) -> io::Result<()> {
        let words: Vec<String> = self.controls.iter().map(|(_, word)| word.clone()).collect();
        self.search = Search::new(&secrets.secrets, &words)?;
        Ok(())
    }

    fn of_node(&mut self, node: &NodeRemains, kind: PlaceKind) {
        let files = &node.files;
        let found: Vec<io::Result<Vec<PathBuf>>> = match kind {
            PlaceKind::Audit => files.audit.iter().map(|file| with_rotated(file)).collect(),
            PlaceKind::ServerLog => files.log.iter().map(|file| Ok(vec![file.clone()])).collect(),
            PlaceKind::StoredData => files.data.iter().map(|folder| below(folder)).collect(),
            PlaceKind::Snapshot | PlaceKind::RunFolder => Vec::new(),
        };
        if found.is_empty() {
            self.unread(Some(&node.id), format!("the path of the {} is not known", kind.name()), false);
        }
        let mut paths = Vec::new();
        for files in found {
            match files {
                Ok(files) => paths.extend(files),
                Err(error) => {
                    let absent = error.kind() == io::ErrorKind::NotFound;
                    self.unread(Some(&node.id), format!("{}: {error}", kind.name()), absent);
                }
            }
        }
        self.location(kind, Some(&node.id), paths);
    }

    fn unread(&mut self, node: Option<&NodeId>, reason: String, absent: bool) {
        let node = node.cloned().unwrap_or_else(|| NodeId::new("run folder"));
        self.found.unread.push(Unread { node, reason, absent });
    }

    fn location(&mut self, kind: PlaceKind, node: Option<&NodeId>, paths: Vec<PathBuf>) {
        self.index_of(kind, node);
        for path in paths {
            if let Err(error) = self.file(kind, node, &path) {
                let absent = error.kind() == io::ErrorKind::NotFound;
                self.unread(node, format!("{}: {error}", name(&path)), absent);
            }
        }
    }

    /// The index of a place, which is added if it is new.
    fn index_of(&mut self, kind: PlaceKind, node: Option<&NodeId>) -> usize {
        let locations = &mut self.found.places;
        let known = locations.iter().position(|index| index.kind == kind && index.node.as_ref() == node);
        known.unwrap_or_else(|| {
            locations.push(SearchedPlace {
                kind,
                node: node.cloned(),
                files: 0,
                bytes: 0,
                control_found: false,
            });
            locations.len() - 1
        })
    }

    fn file(&mut self, kind: PlaceKind, node: Option<&NodeId>, path: &Path) -> io::Result<()> {
        let content: Box<dyn Read> = match kind {
            // A snapshot is an archive, so its unpacked content is searched.
            PlaceKind::Snapshot => Box::new(GzDecoder::new(File::open(path)?)),
            PlaceKind::RunFolder => open_text(path)?,
            _ if is_compressed(path) => return Err(io::Error::other("it is compressed")),
            _ => Box::new(File::open(path)?),
        };
        self.text(kind, node, &name(path), content)
    }

    pub fn text(
        &mut self,
        kind: PlaceKind,
        node: Option<&NodeId>,
        file: &str,
        text: impl Read,
    ) -> io::Result<()> {
        let found = self.search.run(text, self.is_cancelled)?;
        let index = self.index_of(kind, node);
        let searched = &mut self.found.places[index];
        searched.files += 1;
        searched.bytes += found.bytes;
        let mut of_kind = self.controls.iter().enumerate().filter(|(_, (kind, _))| *kind == searched.kind);
        searched.control_found |= of_kind.any(|(number, _)| found.has_control(number));
        let is_log = matches!(kind, PlaceKind::Audit | PlaceKind::ServerLog);
        let tokens = if is_log { found.tokens().cloned() } else { None };
        for hit in found.hits.into_iter().chain(tokens) {
            self.found.hits_total += hit.times;
            if self.found.hits.len() < HITS_MAX {
                self.found.hits.push(PlaintextHit {
                    kind: searched.kind,
                    node: searched.node.clone(),
                    file: file.to_owned(),
                    offset: hit.offset,
                    times: hit.times,
                    secret: hit.secret,
                    form: hit.form.to_owned(),
                });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::Compression;
    use flate2::write::GzEncoder;
    use std::fs;
    use std::io::Write;
    use vaultquake_cluster::backend::NodeFiles;
    use vaultquake_model::secret_scan::Secret;

    fn searched(audit: &str, journal: &str) -> PlaintextSearch {
        searched_with(audit, journal, None)
    }

    fn searched_with(audit: &str, journal: &str, snapshot: Option<&str>) -> PlaintextSearch {
        let directory = tempfile::tempdir().unwrap();
        let folder = RunFolder::make(directory.path()).unwrap();
        if let Some(content) = snapshot {
            let mut packed = GzEncoder::new(Vec::new(), Compression::best());
            packed.write_all(content.as_bytes()).unwrap();
            folder.write_snapshot("under-load", &packed.finish().unwrap()).unwrap();
        }
        let at = |name: &str| directory.path().join(name);
        fs::create_dir_all(at("data/raft")).unwrap();
        fs::write(at("data/raft/raft.db"), "sys/policy/tenant-t1 \0\0").unwrap();
        fs::write(at("n1.log"), "Api Address: https://127.0.0.1:7\n").unwrap();
        fs::write(at("audit.log"), audit).unwrap();
        for (path, text) in
            [(folder.run_json(), r#"{"nodes":["n1"]}"#), (folder.journal(), journal), (folder.history(), "")]
        {
            fs::write(path, text).unwrap();
        }
        let node = NodeRemains {
            id: NodeId::new("n1"),
            url: "https://127.0.0.1:7".into(),
            files: NodeFiles {
                audit: vec![at("audit.log")],
                log: Some(at("n1.log")),
                data: Some(at("data")),
            },
        };
        let kv_mount = "secret".into();
        let stored = "sys/policy/tenant-".into();
        let remains = RunFiles { nodes: vec![node], kv_mount, stored };
        let canary = Secret { name: "canary".into(), bytes: b"vqc0123456789ab".to_vec() };
        let secrets = RunSecrets { secrets: vec![canary], tenants: vec!["t1".into()] };
        search(&folder, &remains, &secrets, PlaintextSearch::default(), &|| false).unwrap()
    }

    #[test]
    fn every_kind_of_file_is_searched_and_has_its_control_word() {
        let found = searched("path: tenants/t1", "");
        assert_eq!((found.hits_total, &found.unread[..]), (0, &[][..]));
        assert!(found.places.iter().all(|place| place.control_found), "{:?}", found.places);
        let files: Vec<_> = found.places.iter().map(|searched| (searched.kind, searched.files)).collect();
        let [audit, log, data] = PlaceKind::OF_SERVERS;
        assert_eq!(files, [(PlaceKind::RunFolder, 3), (audit, 1), (log, 1), (data, 1)]);
    }

    #[test]
    fn the_unpacked_content_of_a_snapshot_is_searched() {
        let scan = |content| {
            let found = searched_with("path: tenants/t1", "", Some(content));
            let searched = found.places.iter().find(|searched| searched.kind == PlaceKind::Snapshot).unwrap();
            (found.hits_total, searched.files, searched.control_found)
        };
        assert_eq!(scan("sys/policy/tenant-t1"), (0, 1, true));
        assert_eq!(scan("sys/policy/tenant-t1 vqc0123456789ab"), (1, 1, true));
        assert_eq!(scan("something else"), (0, 1, false));
    }

    #[test]
    fn a_token_that_the_run_does_not_know_is_a_hit_in_a_log() {
        let line = "client_token=s.madeUpMadeUpMadeUpMadeUp\n";
        let found = searched(line, line);
        let hits: Vec<_> = found.hits.iter().map(|hit| (hit.kind, hit.secret.as_str())).collect();
        assert_eq!(hits, [(PlaceKind::Audit, "text of a token")]);
    }

    #[test]
    fn a_hit_has_its_place_but_never_its_value() {
        let found = searched("no tenant, but dnFjMDEyMzQ1Njc4OWFi", "vqc0123456789ab");
        assert_eq!(found.hits_total, 2);
        let ours = &found.hits[0];
        let audit = &found.hits[1];
        assert_eq!((ours.kind, ours.file.as_str(), ours.offset), (PlaceKind::RunFolder, "journal.jsonl", 0));
        assert_eq!((audit.kind, audit.form.as_str(), audit.offset), (PlaceKind::Audit, "base64", 15));
        assert!(!serde_json::to_string(&found).unwrap().contains("vqc0123456789ab"));
        let searched = found.places.iter().find(|searched| searched.kind == PlaceKind::Audit).unwrap();
        assert!(!searched.control_found);
    }
}
