//! The image of a runner container: this program, and files of this machine at the paths that they have here.

use super::Engine;
use super::image_tarball::Recipe;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use vaultquake_cluster::machine::linked_files::linked_files;
use vaultquake_cluster::machine::{Sha256, own_program};
use vaultquake_model::error::{Context, Result};

/// PostgreSQL and nginx look their user up.
const USERS: [(&str, &str); 2] = [
    ("passwd", "root:x:0:0::/:\nnobody:x:65534:65534::/:\n"),
    ("group", "root:x:0:\nnobody:x:65534:\nnogroup:x:65534:\n"),
];

/// Each file by its name in the image.
#[derive(Default)]
pub struct RunnerFiles(BTreeMap<String, PathBuf>);

impl RunnerFiles {
    /// Adds a file, or all below a folder. What does not exist is left out, and so are the links to folders
    /// in a folder.
    pub fn add(&mut self, path: impl AsRef<Path>) {
        let path = path.as_ref();
        if path.is_file() {
            self.0.insert(name_in_image(path), path.to_owned());
        }
        let below = std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
        below.filter(|path| !(path.is_symlink() && path.is_dir())).for_each(|path| self.add(path));
    }

    pub fn add_program(&mut self, path: &Path) -> Result<()> {
        self.add(path);
        self.add_libraries_of(path)
    }

    /// Adds a program to the image's PATH.
    pub fn add_command(&mut self, name: &str, path: &Path) -> Result<()> {
        self.0.insert(format!("bin/{name}"), path.to_owned());
        self.add_libraries_of(path)
    }

    fn add_libraries_of(&mut self, program: &Path) -> Result<()> {
        linked_files(program)?.iter().for_each(|(_, library)| self.add(library));
        Ok(())
    }
}

fn name_in_image(path: &Path) -> String {
    let mut name = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(part) => name.push(part),
            Component::ParentDir => {
                name.pop();
            }
            _ => {}
        }
    }
    name.display().to_string()
}

impl Engine {
    /// Loads the image unless the engine has it, and returns its id.
    pub async fn runner_image(&self, mut files: RunnerFiles, say: &dyn Fn(&str)) -> Result<String> {
        let binary = own_program()?;
        files.add_libraries_of(&binary)?;
        files.add("/etc/ld.so.cache");
        // Reading all files would delay every run.
        let mut stamps = String::new();
        let mut bytes = 0;
        for path in files.0.values().chain([&binary]) {
            let about = path.metadata().explain(|error| format!("{}: {error}", path.display()))?;
            stamps += &format!("{path:?} {} {:?}\n", about.len(), about.modified()?);
            bytes += about.len();
        }
        let name = format!("vaultquake/runner:{}", &Sha256::of(stamps)[..12]);
        if let Some((id, _)) = self.find_image(&name).await? {
            return Ok(id);
        }
        say(&format!("building the image {name} ({} MB)", bytes / 1_000_000));
        let users = tempfile::tempdir()?;
        for (name, text) in USERS {
            std::fs::write(users.path().join(name), text)?;
            files.0.insert(format!("etc/{name}"), users.path().join(name));
        }
        let linked = files.0.into_iter().collect();
        Ok(self
            .load_image(Recipe { binary, program: "vaultquake".into(), linked, name, labels: Vec::new() })
            .await?
            .id)
    }
}
