//! Renders the Compose file and writes the files that it needs.

use super::{API_PORT, CLUSTER_PORT, COMPOSE_FILE, ComposeError, FIRST_PORT, nodes_of};
use std::fs::{self, DirBuilder};
use std::io::Write;
use std::net::Ipv4Addr;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use vaultquake_client::certificates::{NodeCertificate, RunCa};
use vaultquake_cluster::backend::node_config::{self, NodeAddresses, NodePlan};
use vaultquake_model::record::put_whole;
use vaultquake_model::{Blueprint, Disk, ServerTuning};

/// PostgreSQL and Redis. The same file for all blueprints.
pub const HELPERS: &str = include_str!("../../helpers.yaml");

/// The Compose file of a blueprint. `image` is the default image.
pub fn render(blueprint: &Blueprint, image: &str) -> Result<String, ComposeError> {
    render_at(blueprint, image, FIRST_PORT)
}

/// Like [`render`], but publishes the first node on `first_port` and each further node on the port two
/// higher.
pub fn render_at(blueprint: &Blueprint, image: &str, first_port: u16) -> Result<String, ComposeError> {
    let Blueprint { name, summary, .. } = blueprint;
    let mut file = format!(
        "# {summary}
#
# Written by `vaultquake compose {name}` from the blueprint; edit the blueprint, not this file. The node configurations
# and certificates must be in the same folder: `vaultquake compose {name} --out DIR` writes all files there, the keys with
# mode 0600. Then, in DIR:
#
#     docker-compose up -d                              (or `docker compose up -d`)
#     vaultquake compose {name} --out . --bootstrap
#     vaultquake run SCENARIO --backend attach --cluster cluster.yaml
#
# VAULTQUAKE_IMAGE selects any image with `bao` on its PATH. Without a registry, build one with
# `vaultquake server image`.
services:
"
    );
    for node in nodes_of(blueprint, first_port) {
        let id = node.id;
        let container = node.container;
        let host_port = node.host_port;
        file += &format!(
            r#"  {id}:
    image: ${{VAULTQUAKE_IMAGE:-{image}}}
    container_name: {container}
    hostname: {id}
    entrypoint: ["bao", "server", "-config=/node/server.hcl"]
    working_dir: /node
    # The user who wrote the keys can read them, and owns the files that the node writes.
    user: "${{VAULTQUAKE_UID:-0}}:${{VAULTQUAKE_GID:-0}}"
    environment: {{ HOME: /node, TZ: UTC, CHECKPOINT_DISABLE: "1", AWS_EC2_METADATA_DISABLED: "true", OPTOUT_LICENSE_REPORTING: "true" }}
    # No automatic restart: a stopped node stays down until a command starts it.
    restart: "no"
    ports: ["127.0.0.1:{host_port}:{API_PORT}"]
    volumes:
      - ./{id}:/node
"#
        );
        if blueprint.tls.enabled {
            file.extend(
                ["pem", "key"].map(|kind| format!("      - ./tls/{id}.{kind}:/tls/{id}.{kind}:ro\n")),
            );
        }
    }
    Ok(file)
}

/// Writes the Compose file, node configurations and certificates into `out`, with the ports of [`render_at`].
///
/// # Errors
/// The folder already contains a cluster's files, or a file cannot be written.
pub fn write_cluster_at(
    blueprint: &Blueprint,
    image: &str,
    first_port: u16,
    out: &Path,
) -> Result<(), ComposeError> {
    let compose = claim_folder(out)?;
    let tls = out.join("tls");
    hide_from_git(&tls)?;
    let ca = if blueprint.tls.enabled {
        Some(RunCa::create(&tls).map_err(ComposeError::io("cannot write certificates to", &tls))?)
    } else {
        None
    };
    for node in nodes_of(blueprint, first_port) {
        let folder = out.join(&node.id);
        hide_from_git(&folder)?;
        for disk in Disk::ALL {
            create_private(&folder.join(disk.folder()))?;
        }
        if let Some(ca) = &ca {
            // The certificate names the node by its id. Clients on this machine reach its published port on
            // loopback.
            ca.issue(&node.id, Ipv4Addr::LOCALHOST.into())
                .map_err(ComposeError::io("cannot write certificates to", &tls))?;
        }
        // Paths inside the container.
        let certificate = if ca.is_some() {
            Some(NodeCertificate {
                cert_file: format!("/tls/{}.pem", node.id).into(),
                key_file: format!("/tls/{}.key", node.id).into(),
            })
        } else {
            None
        };
        let addresses = NodeAddresses {
            api: (Ipv4Addr::UNSPECIFIED, API_PORT).into(),
            cluster: (Ipv4Addr::UNSPECIFIED, CLUSTER_PORT).into(),
            known_api: format!("{}:{API_PORT}", node.id),
            known_cluster: format!("{}:{CLUSTER_PORT}", node.id),
        };
        let plan = NodePlan {
            id: &node.id,
            folder: Path::new("/node"),
            addresses: &addresses,
            certificate: certificate.as_ref(),
            seal: None,
            collector: None,
        };
        let tuning = &ServerTuning::default();
        let deployment = &Default::default();
        let config =
            node_config::render(node_config::ServerSettings { blueprint, tuning, deployment }, &plan);
        let path = folder.join("server.hcl");
        fs::write(&path, config).map_err(ComposeError::io("cannot write", &path))?;
    }
    let uid = rustix::process::getuid();
    let gid = rustix::process::getgid();
    let owner = format!("VAULTQUAKE_UID={}\nVAULTQUAKE_GID={}\n", uid.as_raw(), gid.as_raw());
    let env = out.join(".env");
    fs::write(&env, owner).map_err(ComposeError::io("cannot write", &env))?;
    // Written last: if this file exists, all others do too.
    fs::write(&compose, render_at(blueprint, image, first_port)?)
        .map_err(ComposeError::io("cannot write", &compose))
}

/// Writes the Compose file of the services, with new random passwords.
///
/// # Errors
/// The files already exist, or a file cannot be written.
pub fn write_helpers(out: &Path) -> Result<(), ComposeError> {
    let compose = claim_folder(out)?;
    for name in ["postgres-password", "redis-password"] {
        write_private(&out.join(name), &format!("{:032x}", rand::random::<u128>()))?;
    }
    fs::write(&compose, HELPERS).map_err(ComposeError::io("cannot write", &compose))
}

/// Adds a file or folder to the `.gitignore` beside it, so that `git add .` stages no key. The user's own
/// entries stay, because `--out` may be the root of a repository.
fn hide_from_git(path: &Path) -> Result<(), ComposeError> {
    let list = path.with_file_name(".gitignore");
    let entry = format!("/{}", path.file_name().unwrap_or_default().display());
    let added = fs::File::options().read(true).append(true).create(true).open(&list).and_then(|mut file| {
        let listed = std::io::read_to_string(&file)?;
        if listed.lines().any(|line| line == entry) {
            return Ok(());
        }
        let line_end = if listed.is_empty() || listed.ends_with('\n') { "" } else { "\n" };
        writeln!(file, "{line_end}{entry}")
    });
    added.map_err(ComposeError::io("cannot write", &list))
}

/// Writes a file atomically, with mode 0600, and hides it from Git.
pub fn write_private(path: &Path, content: &str) -> Result<(), ComposeError> {
    hide_from_git(path)?;
    put_whole(path, content.as_bytes(), 0o600).map_err(ComposeError::io("cannot write", path))
}

/// Creates the folder, unless it has a Compose file already. Returns the path for that file.
fn claim_folder(out: &Path) -> Result<PathBuf, ComposeError> {
    let compose = out.join(COMPOSE_FILE);
    if compose.exists() {
        return Err(ComposeError::Taken(compose));
    }
    create_private(out).map(|()| compose)
}

fn create_private(path: &Path) -> Result<(), ComposeError> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .map_err(ComposeError::io("cannot create", path))
}
