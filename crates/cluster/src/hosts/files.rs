//! The file system of a host. Paths are those that its programs use, unless they are called `outside`.

use super::confine::Mount;
use crate::machine::linked_files::linked_files;
use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;

/// Programs start here.
pub const WORKING_FOLDER: &str = "/srv/working-folder";
const PROGRAMS: &str = "/.sandbox";
const COMMAND_LOG: &str = "/.sandbox/commands";
/// These are empty after a host has started.
const VOLATILE: [&str; 3] = ["/dev/shm", "/run", "/tmp"];
const DEVICES: [&str; 4] = ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"];

pub struct HostFiles {
    root: PathBuf,
    binds: Mutex<BTreeMap<PathBuf, Bind>>,
    /// What is put in place again when the host starts: files with their content, and folders.
    provided: Mutex<BTreeMap<PathBuf, Option<Vec<u8>>>>,
    /// Whether programs can write below a folder. The innermost decides.
    access: Mutex<BTreeMap<PathBuf, bool>>,
}

#[derive(Clone)]
struct Bind {
    outside: PathBuf,
    is_writable: bool,
}

/// The absolute path without `..` and without the link `/var/run`.
pub fn inside(path: impl AsRef<Path>) -> PathBuf {
    let mut absolute = PathBuf::from(WORKING_FOLDER);
    for component in path.as_ref().components() {
        match component {
            Component::ParentDir => {
                absolute.pop();
            }
            Component::CurDir => {}
            other => absolute.push(other),
        }
        if absolute == Path::new("/var/run") {
            absolute = "/run".into();
        }
    }
    absolute
}

impl HostFiles {
    pub(super) fn create(root: PathBuf, hosts_file: &Path) -> io::Result<Self> {
        let files =
            Self { root, binds: Mutex::default(), provided: Mutex::default(), access: Mutex::default() };
        for folder in VOLATILE.into_iter().chain([WORKING_FOLDER, "/var/log", "/var/tmp", "/root"]) {
            files.create_folder(folder)?;
        }
        symlink("../run", files.root.join("var/run"))?;
        // Programs can still write to them, but cannot change their modes.
        DEVICES.into_iter().for_each(|device| files.bind_read_only(device.as_ref(), device));
        files.bind_read_only(hosts_file, "/etc/hosts");
        files.write("/etc/nsswitch.conf", "hosts: files\n")?;
        files.add_user("root")?;
        Ok(files)
    }

    /// Where we find a file of the host. It is never a file of this machine that the host only borrows.
    pub fn outside(&self, path: impl AsRef<Path>) -> PathBuf {
        let path = inside(path);
        let binds = self.binds.lock().unwrap();
        let mut folders = binds.iter().rev().filter(|(_, bind)| bind.is_writable && bind.outside.is_dir());
        let bound = folders.find_map(|(at, bind)| Some(bind.outside.join(path.strip_prefix(at).ok()?)));
        bound.unwrap_or_else(|| self.below_root(&path))
    }

    fn below_root(&self, path: &Path) -> PathBuf {
        self.root.join(path.strip_prefix("/").unwrap_or(path))
    }

    pub fn create_folder(&self, path: impl AsRef<Path>) -> io::Result<()> {
        self.provided.lock().unwrap().insert(inside(&path), None);
        fs::create_dir_all(self.outside(path))
    }

    /// For a file that a program will create.
    pub fn create_parent(&self, path: impl AsRef<Path>) -> io::Result<()> {
        inside(path).parent().map_or(Ok(()), |folder| self.create_folder(folder))
    }

    pub fn write(&self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
        self.create_parent(&path)?;
        self.provided.lock().unwrap().insert(inside(&path), Some(content.as_ref().to_vec()));
        let mode = if content.as_ref().starts_with(b"#!") { 0o700 } else { 0o600 };
        let mut options = OpenOptions::new();
        options.write(true).create(true).truncate(true).mode(mode).custom_flags(libc::O_NOFOLLOW);
        options.open(self.outside(path))?.write_all(content.as_ref())
    }

    /// Makes a file or a folder of the run appear at `path`, for programs that start from now on.
    pub fn bind(&self, outside: &Path, path: impl AsRef<Path>) {
        self.binds
            .lock()
            .unwrap()
            .insert(inside(path), Bind { outside: outside.to_owned(), is_writable: true });
    }

    pub fn bind_read_only(&self, outside: &Path, path: impl AsRef<Path>) {
        self.binds
            .lock()
            .unwrap()
            .insert(inside(path), Bind { outside: outside.to_owned(), is_writable: false });
    }

    /// Programs that start from now on see `new` wherever they saw `old`.
    pub fn rebind(&self, old: &Path, new: &Path) {
        for bind in self.binds.lock().unwrap().values_mut().filter(|bind| bind.outside == old) {
            bind.outside = new.to_owned();
        }
    }

    /// Adds a user and a group of this name. Both are root.
    pub fn add_user(&self, name: &str) -> io::Result<()> {
        for (file, fields) in [("/etc/passwd", "x:0:0::/root:"), ("/etc/group", "x:0:")] {
            let before = fs::read_to_string(self.outside(file)).unwrap_or_default();
            self.write(file, format!("{before}{name}:{fields}\n"))?;
        }
        Ok(())
    }

    /// Makes a program of this machine and its libraries available. Returns its path, which is in no `PATH`.
    pub fn install(&self, program: &Path) -> io::Result<PathBuf> {
        let path = Path::new(PROGRAMS).join(program.file_name().unwrap_or_default());
        self.bind_read_only(&program.canonicalize()?, &path);
        self.install_libraries(program).map(|()| path)
    }

    pub fn install_libraries(&self, program: &Path) -> io::Result<()> {
        for (name, library) in linked_files(program).map_err(io::Error::other)? {
            self.bind_read_only(&library, format!("/{name}"));
        }
        Ok(())
    }

    /// Adds a command, given by its name or its path, that runs `script` with the builtins of a shell.
    pub fn add_script(&self, command: &str, script: &str) -> io::Result<()> {
        let shell = self.install("/bin/sh".as_ref())?;
        let path = if command.contains('/') { inside(command) } else { Path::new("/bin").join(command) };
        if path.starts_with(PROGRAMS) || self.binds.lock().unwrap().contains_key(&path) {
            return Err(io::Error::other(format!("{} belongs to the sandbox", path.display())));
        }
        self.write(path, format!("#!{}\n{script}\n", shell.display()))
    }

    /// Adds a command that only counts its calls.
    pub fn count_command(&self, command: &str) -> io::Result<()> {
        self.add_script(command, &format!("echo >> {COMMAND_LOG}"))
    }

    pub fn counted_calls(&self) -> u64 {
        fs::metadata(self.outside(COMMAND_LOG)).map_or(0, |log| log.len())
    }

    /// Removes what programs have written to memory. Returns the bound folders that were emptied.
    pub fn lose_memory(&self) -> io::Result<Vec<PathBuf>> {
        self.empty(&VOLATILE)
    }

    /// The same for these folders.
    pub fn empty(&self, folders: &[impl AsRef<Path>]) -> io::Result<Vec<PathBuf>> {
        let mut folders: Vec<_> = folders.iter().map(inside).collect();
        folders.retain(|folder| self.outside(folder).is_dir());
        let is_volatile = |path: &Path| folders.iter().any(|folder| path.starts_with(folder));
        let mut bound: Vec<_> = self.binds.lock().unwrap().keys().cloned().collect();
        bound.retain(|path| is_volatile(path) && self.outside(path).is_dir());
        for folder in bound.iter().chain(&folders).filter(|folder| self.outside(folder).is_dir()) {
            for entry in fs::read_dir(self.outside(folder))? {
                let path = entry?.path();
                fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path))?;
            }
        }
        let provided = self.provided.lock().unwrap().clone();
        for (path, content) in provided.into_iter().filter(|(path, _)| is_volatile(path)) {
            content.map_or_else(|| self.create_folder(&path), |content| self.write(&path, content))?;
        }
        Ok(bound)
    }

    pub(super) fn set_access(&self, access: BTreeMap<PathBuf, bool>) {
        *self.access.lock().unwrap() = access;
    }

    /// With one for each folder that has an access of its own.
    fn restricted_binds(&self) -> BTreeMap<PathBuf, Bind> {
        let mut binds = self.binds.lock().unwrap().clone();
        let access = self.access.lock().unwrap();
        for path in access.keys().filter(|path| self.outside(path).is_dir()) {
            binds.entry(path.clone()).or_insert(Bind { outside: self.outside(path), is_writable: true });
        }
        for (path, bind) in binds.iter_mut().filter(|(_, bind)| bind.outside.is_dir()) {
            bind.is_writable &= path.ancestors().find_map(|folder| access.get(folder)) != Some(&false);
        }
        binds
    }

    /// Creates the mount points. Returns the root, and the mounts with the outer ones first.
    pub(super) fn mounts(&self) -> io::Result<(CString, Vec<Mount>)> {
        let text = |path: &Path| CString::new(path.as_os_str().as_bytes());
        let mut binds = self.restricted_binds();
        let mut mounts = Vec::new();
        if let Some(Bind { is_writable, .. }) = binds.remove(Path::new("/")) {
            mounts.push(Mount { from: text(&self.root)?, to: text(&self.root)?, is_writable });
        }
        for (path, Bind { outside, is_writable }) in binds {
            let (parent, name) = path.parent().zip(path.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
            let parent = self.outside(parent);
            if outside.is_dir() {
                fs::create_dir_all(parent.join(name))?;
            } else {
                fs::create_dir_all(&parent)?;
                OpenOptions::new().append(true).create(true).open(parent.join(name))?;
            }
            let from = text(&for_keeper(&outside)?)?;
            mounts.push(Mount { from, to: text(&self.below_root(&path))?, is_writable });
        }
        Ok((text(&self.root)?, mounts))
    }
}

/// A link to a disk of the keeper resolves to the path at which the keeper has it. What is on that disk does
/// not exist there for us.
fn for_keeper(outside: &Path) -> io::Result<PathBuf> {
    outside.canonicalize().or_else(|error| {
        let (parent, name) = outside.parent().zip(outside.file_name()).ok_or(error)?;
        Ok(for_keeper(parent)?.join(name))
    })
}
