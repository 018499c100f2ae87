//! Carries out `check` and `kube check`, and writes findings as SARIF.

pub mod check_config;
pub mod check_deployment;
pub mod options;
pub mod sarif;
