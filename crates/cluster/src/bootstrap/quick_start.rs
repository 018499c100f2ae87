//! Spares a new cluster its first election timeout.
//!
//! A new Raft node waits for one in `sys/init`, but a lone voter that restarts leads at once. So the node is
//! initialised with the shortest timeout, and restarted with its real configuration.

use std::io;
use std::path::{Path, PathBuf};
use vaultquake_input::Hcl;

/// A configuration file that has the shortest timeout for the moment.
pub struct QuickStart {
    file: PathBuf,
    original: String,
}

impl QuickStart {
    /// `None` if the file has no Raft storage, or has that timeout anyway.
    pub fn apply(file: &Path) -> Option<Self> {
        let original = std::fs::read_to_string(file).ok()?;
        std::fs::write(file, with_shortest_timeout(&original)?).ok()?;
        Some(Self { file: file.to_owned(), original })
    }

    pub fn undo(self) -> io::Result<()> {
        std::fs::write(self.file, self.original)
    }
}

fn with_shortest_timeout(config: &str) -> Option<String> {
    let hcl = Hcl::parse(config).ok()?;
    let mut text = config.to_owned();
    let storage = hcl.entries().into_iter().rfind(|entry| entry.name() == "storage")?.blocks().pop()?;
    if storage.kind("storage")? != "raft" {
        return None;
    }
    let options = storage.body.entries();
    match options.iter().rfind(|option| option.key == "performance_multiplier") {
        Some(option) if option.value.text()? == "1" => return None,
        Some(option) => text.replace_range(option.value_span.clone(), "1"),
        None => {
            let sign = if config.trim_start().starts_with('{') { ':' } else { '=' };
            text.insert_str(
                options.first()?.key_span.start,
                &format!("\"performance_multiplier\" {sign} 1, "),
            );
        }
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_is_set_once_in_hcl_and_in_json() {
        for config in [
            "storage \"raft\" {\n  path = \"/a\"\n}",
            "storage \"raft\" { performance_multiplier = 7 }",
            r#"{"storage": {"raft": {"path": "/a"}}}"#,
        ] {
            let quick = with_shortest_timeout(config).unwrap();
            assert!(Hcl::parse(&quick).is_ok() && with_shortest_timeout(&quick).is_none(), "{quick}");
        }
        assert_eq!(with_shortest_timeout("storage \"consul\" { path = \"a\" }"), None);
    }
}
