//! Bugs in what an operator's own actions change.

use crate::request::Asked;
use crate::state::{Answer, State, no_content, refused};
use hyper::Method;
use std::sync::Arc;

/// The secret of the scenario `acted`.
const SECRET: &str = "acted/a";

fn reads(asked: &Asked, path: &str) -> bool {
    asked.method == Method::GET && asked.path.ends_with(path)
}

/// Nodes are busy from time to time. They must be asked again.
pub async fn sometimes_busy(asked: Asked, ctx: Arc<State>) -> Answer {
    if reads(&asked, SECRET) && ctx.one_in(3) {
        return Some(refused(503, "not now"));
    }
    ctx.forward(&asked).await
}

/// A deletion is acknowledged but not done.
pub async fn deletion_forgotten(asked: Asked, ctx: Arc<State>) -> Answer {
    if asked.method == Method::DELETE && asked.path.ends_with(SECRET) {
        return Some(no_content());
    }
    ctx.forward(&asked).await
}
