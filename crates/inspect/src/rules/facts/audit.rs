//! The audit devices, and whether one failure can block them all.

use crate::rules::Located;
use std::path::PathBuf;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AuditDevice {
    /// With the folder of its file.
    File(PathBuf),
    Stdout,
    Socket,
    Syslog,
}

impl AuditDevice {
    pub fn name(&self) -> &'static str {
        match self {
            Self::File(_) => "file",
            Self::Stdout => "stdout",
            Self::Socket => "socket",
            Self::Syslog => "syslog",
        }
    }
}

/// Whether all devices write files into one folder, or into folders inside it.
pub fn share_a_folder(devices: &[Located<AuditDevice>]) -> bool {
    folders(devices)
        .is_some_and(|all| all.iter().any(|outer| all.iter().all(|inner| inner.starts_with(outer))))
}

/// Whether it depends on the mounts of the machine if one full disk blocks all devices.
pub fn may_share_a_disk(devices: &[Located<AuditDevice>]) -> bool {
    devices.len() > 1 && folders(devices).is_some() && !share_a_folder(devices)
}

/// `None` unless all devices write files.
fn folders(devices: &[Located<AuditDevice>]) -> Option<Vec<&PathBuf>> {
    devices
        .iter()
        .map(|device| if let AuditDevice::File(folder) = &device.value { Some(folder) } else { None })
        .collect()
}

pub(super) fn sorted_names(devices: &[Located<AuditDevice>]) -> Vec<&'static str> {
    let mut names: Vec<_> = devices.iter().map(|device| device.value.name()).collect();
    names.sort_unstable();
    names
}
