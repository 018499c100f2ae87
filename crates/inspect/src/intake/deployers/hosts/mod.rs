//! What boot scripts, cloud-init and Dockerfiles do to a machine.

mod boot;
mod cloud_init;
pub(crate) mod dockerfile;
pub(crate) mod installation;
pub(crate) mod started;
#[cfg(test)]
mod tests;

pub(crate) use boot::{follow, install};
