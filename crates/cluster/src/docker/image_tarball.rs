//! Writes an image in the format that `docker load` reads. It contains one program, and its libraries if it has any.
//! The same files always give the same bytes, so the image of a static program has the same id on every machine.

use super::linked_files::LIBRARIES;
use crate::machine::Sha256;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Cursor, Read, Write};
use std::path::{Path, PathBuf};
use tar::{Builder, EntryType, Header};

const BLOCK: u64 = 512;
/// The time of every entry and of the image itself. It is fixed, so that it never changes the image's id.
const TIME_S: u64 = 0;
const TIME: &str = "1970-01-01T00:00:00Z";

/// What the image contains and how it is labelled.
pub(super) struct Recipe<'a> {
    pub binary: &'a Path,
    /// The name of the program in the image.
    pub program: &'a str,
    /// The program's linker and libraries, each with its name in the image.
    pub linked: &'a [(String, PathBuf)],
    /// The name and tag of the image.
    pub name: &'a str,
    pub labels: Vec<(&'static str, String)>,
}

/// Writes the whole archive. The program is read twice, because its hash comes before its content.
pub(super) fn write(recipe: &Recipe, to: impl Write) -> io::Result<()> {
    let mut hasher = Sha256::default();
    let layer_len = io::copy(&mut layer(recipe)?, &mut hasher)?;
    let layer_digest = hasher.hex();
    let config = config(recipe, &layer_digest).to_string();
    let config_digest = Sha256::of(&config);
    let (config_name, layer_name) = (format!("{config_digest}.json"), format!("{layer_digest}/layer.tar"));
    let manifest =
        json!([{ "Config": config_name, "RepoTags": [recipe.name], "Layers": [layer_name] }]).to_string();

    let mut archive = Builder::new(to);
    let mut append = |name: &str, len: u64, content: &mut dyn Read| -> io::Result<()> {
        archive.append(&header(name, EntryType::Regular, 0o644, len)?, content)
    };
    append(&config_name, config.len() as u64, &mut config.as_bytes())?;
    append(&layer_name, layer_len, &mut layer(recipe)?)?;
    append("manifest.json", manifest.len() as u64, &mut manifest.as_bytes())?;
    archive.into_inner()?.flush()
}

fn config(recipe: &Recipe, layer_digest: &str) -> serde_json::Value {
    let labels: serde_json::Map<_, _> =
        recipe.labels.iter().map(|(name, value)| ((*name).to_owned(), value.as_str().into())).collect();
    let mut env = vec!["PATH=/bin".to_owned()];
    env.extend((!recipe.linked.is_empty()).then(|| format!("LD_LIBRARY_PATH=/{LIBRARIES}")));
    json!({
        "architecture": match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            other => other,
        },
        "os": "linux",
        "created": TIME,
        "config": { "Entrypoint": [recipe.program], "Env": env, "Labels": labels },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{layer_digest}")] },
        "history": [{ "created": TIME, "created_by": "vaultquake" }],
    })
}

/// The only layer: the program, what it is linked with, and a folder for its temporary files.
fn layer(recipe: &Recipe) -> io::Result<impl Read> {
    // Without entries of their own, the folders would be created for root only.
    let mut folders = BTreeMap::from([(Path::new("bin"), 0o755), (Path::new("tmp"), 0o1777)]);
    let above = recipe.linked.iter().flat_map(|(name, _)| Path::new(name).ancestors().skip(1));
    folders.extend(above.filter(|folder| *folder != Path::new("")).map(|folder| (folder, 0o755)));
    let mut before = Vec::new();
    for (folder, mode) in folders {
        let name = format!("{}/", folder.display());
        before.extend_from_slice(header(&name, EntryType::Directory, mode, 0)?.as_bytes());
    }
    let mut layer: Box<dyn Read> = Box::new(Cursor::new(before));
    let program = (format!("bin/{}", recipe.program), recipe.binary.to_owned());
    for (name, path) in [&program].into_iter().chain(recipe.linked) {
        let file = File::open(path)?;
        let len = file.metadata()?.len();
        let header = Cursor::new(*header(name, EntryType::Regular, 0o755, len)?.as_bytes());
        let padding = io::repeat(0).take(len.next_multiple_of(BLOCK) - len);
        layer = Box::new(layer.chain(header).chain(file.take(len)).chain(padding));
    }
    // Two empty blocks end an archive.
    Ok(layer.chain(io::repeat(0).take(2 * BLOCK)))
}

fn header(name: &str, kind: EntryType, mode: u32, len: u64) -> io::Result<Header> {
    let mut header = Header::new_gnu();
    header.set_path(name)?;
    header.set_entry_type(kind);
    header.set_mode(mode);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(TIME_S);
    header.set_size(len);
    header.set_cksum();
    Ok(header)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn archive(binary: &Path) -> Vec<u8> {
        let labels = vec![("a", "b".to_owned())];
        let recipe = Recipe { binary, program: "bao", linked: &[], name: "x/y:1", labels };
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
        let (one, two) = (folder.path().join("one"), folder.path().join("two"));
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
