//! Writes an image in the format that `docker load` reads. It contains one program, and its libraries if it
//! has any. The same files always give the same bytes, so the image of a static program has the same id on
//! every machine.

use serde_json::json;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use tar::{Builder, EntryType, Header};
use vaultquake_cluster::machine::Sha256;
use vaultquake_cluster::machine::linked_files::LIBRARIES;

/// The time of every entry and of the image itself. It is fixed, so that it never changes the image's id.
const TIME_S: u64 = 0;
const TIME: &str = "1970-01-01T00:00:00Z";

/// What the image contains and how it is labelled.
pub(super) struct Recipe {
    pub binary: PathBuf,
    /// The name of the program in the image.
    pub program: String,
    /// The program's linker, libraries and other files, each with its name in the image.
    pub linked: Vec<(String, PathBuf)>,
    /// The name and tag of the image.
    pub name: String,
    pub labels: Vec<(&'static str, String)>,
}

/// Writes the whole archive. The program is read twice, because its hash comes before its content.
pub(super) fn write(recipe: &Recipe, to: impl Write) -> io::Result<()> {
    let Digest { hasher, len: layer_len } = write_layer(recipe, Digest::default())?;
    let layer_digest = hasher.hex();
    let config = config(recipe, &layer_digest).to_string();
    let config_digest = Sha256::of(&config);
    let config_name = format!("{config_digest}.json");
    let layer_name = format!("{layer_digest}/layer.tar");
    let manifest =
        json!([{ "Config": config_name, "RepoTags": [recipe.name], "Layers": [layer_name] }]).to_string();

    let mut archive = Builder::new(to);
    let file = |len| header(EntryType::Regular, 0o644, len);
    archive.append_data(&mut file(config.len() as u64), config_name, config.as_bytes())?;
    // A layer is an archive too, so it needs no padding.
    archive.append_data(&mut file(layer_len), layer_name, io::empty())?;
    write_layer(recipe, archive.get_mut())?;
    archive.append_data(&mut file(manifest.len() as u64), "manifest.json", manifest.as_bytes())?;
    archive.into_inner()?.flush()
}

#[derive(Default)]
struct Digest {
    hasher: Sha256,
    len: u64,
}

impl Write for Digest {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.hasher.write(bytes).inspect(|len| self.len += *len as u64)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The architecture of this program, as engines name it.
pub(super) fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

fn config(recipe: &Recipe, layer_digest: &str) -> serde_json::Value {
    let labels: serde_json::Map<_, _> =
        recipe.labels.iter().map(|(name, value)| ((*name).to_owned(), value.as_str().into())).collect();
    let mut env = vec!["PATH=/bin".to_owned()];
    if !recipe.linked.is_empty() {
        env.push(format!("LD_LIBRARY_PATH=/{LIBRARIES}"));
    }
    json!({
        "architecture": architecture(),
        "os": "linux",
        "created": TIME,
        "config": { "Entrypoint": [recipe.program], "Env": env, "Labels": labels },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{layer_digest}")] },
        "history": [{ "created": TIME, "created_by": "vaultquake" }],
    })
}

/// The only layer: the program, what it is linked with, and a folder for its temporary files.
fn write_layer<W: Write>(recipe: &Recipe, to: W) -> io::Result<W> {
    // Without entries of their own, the folders would be created for root only.

    let above = recipe.linked.iter().flat_map(|(name, _)| Path::new(name).ancestors().skip(1));
    let mut folders: BTreeMap<_, _> =
        above.filter(|folder| *folder != Path::new("")).map(|folder| (folder, 0o755)).collect();
    folders.extend([(Path::new("bin"), 0o755), (Path::new("tmp"), 0o1777)]);
    let mut layer = Builder::new(to);
    for (folder, mode) in folders {
        layer.append_data(&mut header(EntryType::Directory, mode, 0), folder.join(""), io::empty())?;
    }
    let program = (format!("bin/{}", recipe.program), recipe.binary.clone());
    for (name, path) in [&program].into_iter().chain(&recipe.linked) {
        let file = File::open(path)?;
        let len = file.metadata()?.len();
        layer.append_data(&mut header(EntryType::Regular, 0o755, len), name, file.take(len))?;
    }
    layer.into_inner()
}

fn header(kind: EntryType, mode: u32, len: u64) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_mode(mode);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(TIME_S);
    header.set_size(len);
    header
}

#[cfg(test)]
mod tests {
    use super::*;

    fn archive(binary: &Path) -> Vec<u8> {
        let labels = vec![("a", "b".to_owned())];
        let recipe = Recipe {
            binary: binary.into(),
            program: "bao".into(),
            linked: Vec::new(),
            name: "x/y:1".into(),
            labels,
        };
        let mut bytes = Vec::new();
        write(&recipe, &mut bytes).unwrap();
        bytes
    }

    fn entries(bytes: &[u8]) -> BTreeMap<String, Vec<u8>> {
        let mut archive = tar::Archive::new(bytes);
        let read = |entry: io::Result<tar::Entry<&[u8]>>| {
            let mut entry = entry.unwrap();
            let name = entry.path().unwrap().display().to_string();
            let mut content = Vec::new();
            entry.read_to_end(&mut content).unwrap();
            (name, content)
        };
        archive.entries().unwrap().map(read).collect()
    }

    #[test]
    fn the_same_program_gives_the_same_bytes_whenever_it_was_written() {
        let folder = tempfile::tempdir().unwrap();
        let one = folder.path().join("one");
        let two = folder.path().join("two");
        for (path, when_s) in [(&one, 1), (&two, 2_000_000_000)] {
            std::fs::write(path, b"program").unwrap();
            let when = std::time::UNIX_EPOCH + std::time::Duration::from_secs(when_s);
            File::options().write(true).open(path).unwrap().set_modified(when).unwrap();
        }
        assert_eq!(archive(&one), archive(&two));
        std::fs::write(&two, b"another").unwrap();
        assert_ne!(archive(&one), archive(&two));
    }

    #[test]
    fn each_part_is_named_after_its_hash() {
        let folder = tempfile::tempdir().unwrap();
        let binary = folder.path().join("bao");
        std::fs::write(&binary, vec![7; 1000]).unwrap();
        let parts = entries(&archive(&binary));
        let manifest: serde_json::Value = serde_json::from_slice(&parts["manifest.json"]).unwrap();
        let config = &parts[manifest[0]["Config"].as_str().unwrap()];
        assert_eq!(manifest[0]["Config"], format!("{}.json", Sha256::of(config)));
        let layer = &parts[manifest[0]["Layers"][0].as_str().unwrap()];
        let config: serde_json::Value = serde_json::from_slice(config).unwrap();
        let digest = format!("sha256:{}", Sha256::of(layer));
        assert_eq!(config["rootfs"]["diff_ids"][0], digest);
        let inside = entries(layer);
        assert_eq!(inside.keys().collect::<Vec<_>>(), ["bin/", "bin/bao", "tmp/"]);
        assert_eq!(inside["bin/bao"], vec![7; 1000]);
    }
}
