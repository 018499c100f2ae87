//! What a file of a deployment was taken for.

use serde::{Serialize, Serializer};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileRole {
    ServerConfiguration,
    ServerEnvironment,
    ServerUnit,
    BootScript,
    AnsiblePlay,
    AnsibleInventory,
    Terraform,
    ComposeFile,
    Dockerfile,
    Entrypoint,
    ContainerVariables,
    NomadJob,
    KubernetesObjects,
    Kustomization,
    ConfigMapContent,
    HelmChart,
    HelmValues,
    HelmScript,
    LoadBalancer,
    Agent,
    Proxy,
    AgentTemplate,
    ClientPolicy,
    ClientUnit,
    BackupJob,
    UnscheduledBackupJob,
    BackupSchedule,
    DisabledBackupSchedule,
    TimedUnit,
    UnsealScript,
    UnsealJob,
    AuditDevices,
    LogRotation,
    Roles,
    Autopilot,
    PostgresConfiguration,
    ScrapeConfiguration,
    AlertRules,
    Snapshot,
    AuditLog,
    Keys,
    Promises,
    Reviewed,
}

impl FileRole {
    /// As pages and JSON results show it.
    pub fn name(self) -> &'static str {
        match self {
            Self::ServerConfiguration => "server configuration",
            Self::ServerEnvironment => "server environment",
            Self::ServerUnit => "unit of the server",
            Self::BootScript => "boot script",
            Self::AnsiblePlay => "Ansible play",
            Self::AnsibleInventory => "Ansible inventory",
            Self::Terraform => "Terraform",
            Self::ComposeFile => "Compose file",
            Self::Dockerfile => "Dockerfile",
            Self::Entrypoint => "entrypoint",
            Self::ContainerVariables => "variables of a container",
            Self::NomadJob => "Nomad job",
            Self::KubernetesObjects => "Kubernetes objects",
            Self::Kustomization => "kustomization",
            Self::ConfigMapContent => "content of a ConfigMap",
            Self::HelmChart => "Helm chart",
            Self::HelmValues => "Helm values",
            Self::HelmScript => "script that installs the chart",
            Self::LoadBalancer => "load balancer",
            Self::Agent => "Agent",
            Self::Proxy => "Proxy",
            Self::AgentTemplate => "template of an Agent",
            Self::ClientPolicy => "policy of a client",
            Self::ClientUnit => "unit of a client",
            Self::BackupJob => "backup job",
            Self::UnscheduledBackupJob => "backup job without a schedule",
            Self::BackupSchedule => "backup schedule",
            Self::DisabledBackupSchedule => "backup schedule that is turned off",
            Self::TimedUnit => "unit that a timer starts",
            Self::UnsealScript => "script that unseals",
            Self::UnsealJob => "job that unseals",
            Self::AuditDevices => "audit devices",
            Self::LogRotation => "log rotation",
            Self::Roles => "roles",
            Self::Autopilot => "autopilot",
            Self::PostgresConfiguration => "PostgreSQL configuration",
            Self::ScrapeConfiguration => "scrape configuration",
            Self::AlertRules => "alert rules",
            Self::Snapshot => "snapshot",
            Self::AuditLog => "audit log",
            Self::Keys => "unseal or recovery keys",
            Self::Promises => "promises",
            Self::Reviewed => "reviewed by you",
        }
    }

    pub fn is_of_backup(self) -> bool {
        matches!(
            self,
            Self::BackupJob
                | Self::UnscheduledBackupJob
                | Self::BackupSchedule
                | Self::DisabledBackupSchedule
        )
    }
}

impl Serialize for FileRole {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
