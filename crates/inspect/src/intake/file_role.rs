//! What a file of a deployment was taken for.

use serde::{Serialize, Serializer};

/// Declares each role together with its name.
macro_rules! roles {
    ($($role:ident = $name:literal,)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum FileRole {
            $($role,)+
        }

        impl FileRole {
            /// The name that pages and JSON results show.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$role => $name,)+
                }
            }
        }
    };
}

roles! {
    ServerConfiguration = "server configuration",
    ServerEnvironment = "server environment",
    ServerUnit = "unit of the server",
    BootScript = "boot script",
    AnsiblePlay = "Ansible play",
    AnsibleInventory = "Ansible inventory",
    Terraform = "Terraform",
    ComposeFile = "Compose file",
    Dockerfile = "Dockerfile",
    Entrypoint = "entrypoint",
    ContainerVariables = "variables of a container",
    NomadJob = "Nomad job",
    KubernetesObjects = "Kubernetes objects",
    Kustomization = "kustomization",
    ConfigMapContent = "content of a ConfigMap",
    HelmChart = "Helm chart",
    HelmValues = "Helm values",
    HelmScript = "script that installs the chart",
    LoadBalancer = "load balancer",
    Agent = "Agent",
    Proxy = "Proxy",
    AgentTemplate = "template of an Agent",
    ClientPolicy = "policy of a client",
    ClientUnit = "unit of a client",
    BackupJob = "backup job",
    UnscheduledBackupJob = "backup job without a schedule",
    BackupSchedule = "backup schedule",
    DisabledBackupSchedule = "backup schedule that is turned off",
    TimedUnit = "unit that a timer starts",
    UnsealScript = "script that unseals",
    UnsealJob = "job that unseals",
    AuditDevices = "audit devices",
    LogRotation = "log rotation",
    Roles = "roles",
    Autopilot = "autopilot",
    PostgresConfiguration = "PostgreSQL configuration",
    ScrapeConfiguration = "scrape configuration",
    AlertRules = "alert rules",
    Snapshot = "snapshot",
    AuditLog = "audit log",
    Keys = "unseal or recovery keys",
    Promises = "promises",
    Reviewed = "reviewed by you",
}

impl FileRole {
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
