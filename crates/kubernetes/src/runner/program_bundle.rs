//! This program as files that run in any container of the same processor: with the libraries that it uses here.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::HOME;

pub struct ProgramBundle {
    /// Names below the home of the pod, with their content.
    pub files: Vec<(String, Vec<u8>)>,
}

impl ProgramBundle {
    pub fn bytes(&self) -> usize {
        self.files.iter().map(|(_, content)| content.len()).sum()
    }
}

/// The libraries that this process has loaded. The kernel lists them.
fn libraries(maps: &str, program: &Path) -> BTreeSet<PathBuf> {
    let paths = maps.lines().filter_map(|line| line.split_whitespace().nth(5)).map(PathBuf::from);
    paths.filter(|path| path != program && path.to_string_lossy().contains(".so")).collect()
}

/// The command that starts the program. With its own loader it does not care which libraries the image has.
fn starter(loader: Option<&str>) -> String {
    let run = match loader {
        Some(loader) => format!("{HOME}/lib/{loader} --library-path {HOME}/lib {HOME}/program"),
        None => format!("{HOME}/program"),
    };
    format!("#!/bin/sh\nexport VAULTQUAKE_PROGRAM={HOME}/vaultquake\nexec {run} \"$@\"\n")
}

pub fn own_program() -> io::Result<ProgramBundle> {
    let program = std::env::current_exe()?;
    let libraries = libraries(&fs::read_to_string("/proc/self/maps")?, &program);
    let name =
        |path: &PathBuf| path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let loader = libraries.iter().map(name).find(|name| name.starts_with("ld-") || name.starts_with("ld."));
    let mut files = vec![("program".to_owned(), fs::read(&program)?)];
    for library in &libraries {
        files.push((format!("lib/{}", name(library)), fs::read(library)?));
    }
    files.push(("vaultquake".to_owned(), starter(loader.as_deref()).into_bytes()));
    Ok(ProgramBundle { files })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_program_is_copied_with_its_loader() {
        let copied = own_program().unwrap();
        let names: Vec<_> = copied.files.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!((names.first(), names.last()), (Some(&"program"), Some(&"vaultquake")));
        assert!(names.iter().any(|name| name.starts_with("lib/libc.")), "{names:?}");
        let starter = String::from_utf8(copied.files.last().unwrap().1.clone()).unwrap();
        assert!(starter.contains("--library-path /vaultquake/lib /vaultquake/program \"$@\""), "{starter}");
    }
}
