//! Assesses a deployment.
