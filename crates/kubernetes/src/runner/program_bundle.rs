//! This program as files that run in any container of the same processor: with the libraries that it uses
//! here.

use super::pod_manifest::HOME;
use elf::ElfBytes;
use elf::abi::DT_SONAME;
use elf::endian::AnyEndian;
use flate2::{Compression, write::GzEncoder};
use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::{fs, io};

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
    let paths = maps.lines().filter_map(|line| Some(&line[line.find('/')?..]));
    let paths = paths.map(|path| PathBuf::from(path.trim_end_matches(" (deleted)")));
    paths.filter(|path| path != program && file_name(path).contains(".so")).collect()
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The name by which the loader looks for a library. The file often has a longer one, such as
/// `libgcc_s-11-20231218.so.1`.
fn soname(library: &[u8]) -> Option<&str> {
    let parts = ElfBytes::<AnyEndian>::minimal_parse(library).ok()?.find_common_data().ok()?;
    let entry = parts.dynamic?.iter().find(|entry| entry.d_tag == DT_SONAME)?;
    parts.dynsyms_strs?.get(entry.d_val().try_into().ok()?).ok().filter(|name| !name.contains('/'))
}

/// The command that starts the program. With its own loader it does not care which libraries the image has.
fn starter(loader: Option<&str>) -> String {
    let run = match loader {
        Some(loader) => format!("{HOME}/lib/{loader} --library-path {HOME}/lib {HOME}/program"),
        None => format!("{HOME}/program"),
    };
    format!("#!/bin/sh\nexport VAULTQUAKE_PROGRAM={HOME}/vaultquake\nexec {run} \"$@\"\n")
}

pub(super) fn compress(content: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(content).and_then(|()| packed.finish()).expect("memory can be written")
}

pub fn own_program() -> io::Result<ProgramBundle> {
    let program = std::env::current_exe()?;
    bundle(&program, &libraries(&fs::read_to_string("/proc/self/maps")?, &program))
}

fn bundle(program: &Path, libraries: &BTreeSet<PathBuf>) -> io::Result<ProgramBundle> {
    let mut files = vec![("program".to_owned(), fs::read(program)?)];
    let mut loader = None;
    for library in libraries {
        let content = fs::read(library)?;
        let name = soname(&content).map_or_else(|| file_name(library), str::to_owned);
        if ["ld-", "ld.", "ld64."].iter().any(|start| file_name(library).starts_with(start)) {
            loader = Some(name.clone());
        }
        files.push((format!("lib/{name}"), content));
    }
    files.push(("vaultquake".to_owned(), starter(loader.as_deref()).into_bytes()));
    Ok(ProgramBundle { files })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_are_copied_under_the_names_that_the_loader_looks_for() {
        let folder = tempfile::Builder::new().prefix("usr lib64").tempdir().unwrap();
        let loaded = libraries(&fs::read_to_string("/proc/self/maps").unwrap(), Path::new(""));
        let mut maps = String::new();
        for (start, as_on_rhel) in [("libc", "libc-2.28.so"), ("ld-", "ld-2.28.so")] {
            let copy = folder.path().join(as_on_rhel);
            fs::copy(loaded.iter().find(|path| file_name(path).starts_with(start)).unwrap(), &copy).unwrap();
            maps += &format!("7f00-7f01 r-xp 00000000 fd:00 42   {}\n", copy.display());
        }
        let program = Path::new("/dev/null");
        let files = bundle(program, &libraries(&maps, program)).unwrap().files;
        assert!(files[1].0.starts_with("lib/ld-linux") && files[2].0 == "lib/libc.so.6", "{}", files[2].0);
        assert!(String::from_utf8_lossy(&files[3].1).contains(&format!("exec {HOME}/{} ", files[1].0)));
    }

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
