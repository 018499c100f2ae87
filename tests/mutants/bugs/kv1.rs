//! Bugs in a mount of KV version 1, whose answers have no version numbers.

use crate::lab::{Answer, Lab, no_content};
use crate::request::{Asked, Kind};
use hyper::Method;
use std::sync::Arc;
use std::time::Duration;

/// Old enough that the secret was written again since.
const AGE: Duration = Duration::from_secs(2);

pub async fn dropped(asked: Asked, lab: Arc<Lab>) -> Answer {
    if asked.is_write() && lab.one_in(5) {
        return Some(no_content());
    }
    lab.forward(&asked).await
}

/// The read-back finds an older value, as after restoring a slightly older state.
pub async fn undone(asked: Asked, lab: Arc<Lab>) -> Answer {
    let answer = lab.forward(&asked).await?;
    let is_read_back = asked.kind == Kind::Operator && asked.method == Method::GET;
    match is_read_back && asked.is_of_key(2) {
        true => lab.read_before(&asked.path, AGE).or(Some(answer)),
        false => Some(answer),
    }
}
