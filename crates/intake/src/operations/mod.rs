//! Reads how a deployment is run from its scripts, units, schedules and Terraform files.

use crate::{Deployment, Operations, Source, Weakness};

pub(crate) fn read(_: &Source, _: &mut Operations) -> Option<&'static str> {
    None
}

pub(crate) fn weaknesses(_: &Deployment) -> Vec<Weakness> {
    Vec::new()
}
