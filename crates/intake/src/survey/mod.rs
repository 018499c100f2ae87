//! From files and folders to deployments.

mod walk;

use crate::server::{self, Known, Node, ServerText};
use crate::{Deployment, Edit, Operations, PromisesFile, Server, Source, TakenFile};
use std::path::PathBuf;
use vaultquake_model::input::{InputError, read_text};

pub struct Survey {
    pub deployments: Vec<Deployment>,
    /// Files that are of no kind that an assessment reads.
    pub ignored: Vec<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum IntakeError {
    #[error(transparent)]
    Unusable(#[from] InputError),
    #[error("there is no server configuration; name a file such as vault.hcl")]
    NoServer,
}

/// # Errors
/// There is no server configuration that can be used.
pub fn survey(paths: &[PathBuf], edits: &[Edit]) -> Result<Survey, IntakeError> {
    let (mut texts, mut ignored, mut files, mut stated) =
        (Vec::new(), Vec::new(), Vec::new(), PromisesFile::default());
    for path in walk::walk(paths)? {
        let text = crate::fix::apply(&path, &read_text(&path).unwrap_or_default(), edits);
        if crate::is_promises_file(&text) {
            stated = crate::promises::from_text(&path, &text)?.or(stated);
            files.push(TakenFile { path, taken_for: "promises" });
        } else if texts.is_empty() && server::shape(&text).is_some_and(|it| it.has_storage) {
            texts.push(ServerText::plain(Source::whole(path.clone(), &text)));
            files.push(TakenFile { path, taken_for: "server configuration" });
        } else {
            ignored.push(path);
        }
    }
    if texts.is_empty() {
        return Err(IntakeError::NoServer);
    }
    let node = Node::read(texts)?;
    let (nodes, nodes_place) = stated.nodes.map_or((3, None), |it| (it.value, Some(it.place)));
    let (product, version) = stated.server.map_or((None, None), |it| (Some(it.0), it.1));
    let known = Known {
        product,
        version: version.as_deref(),
        variables: Default::default(),
        nodes,
        nodes_place: nodes_place.as_ref(),
    };
    let mut assumptions = Vec::new();
    let weaknesses = server::weaknesses(std::slice::from_ref(&node), &known, &mut assumptions);
    let server = Server {
        configurations: vec![node.texts.iter().map(|it| it.source.clone()).collect()],
        for_drills: vec![server::for_drills(&node)],
        seal_place: node.seal_place(),
        storage_place: node.storage.place,
        config: node.config,
        nodes,
        nodes_place,
        product,
        version,
    };
    let operations = Operations {
        audit_devices: stated.audit,
        backup_interval: stated.backup_every,
        ..Operations::default()
    };
    let deployment = Deployment {
        name: "default".into(),
        files,
        unread: Vec::new(),
        assumptions,
        server,
        kubernetes: None,
        balancer: None,
        clients: Vec::new(),
        rules: None,
        operations,
        audit_logs: Vec::new(),
        snapshots: Vec::new(),
        keys: None,
        promises: stated.promises,
        weaknesses,
    };
    Ok(Survey { deployments: vec![deployment], ignored })
}
