//! Starts and joins tasks. Each future is boxed first, so that the scheduler is compiled once for each type
//! of result, and not once for each call. That shortens the build. Requests of the load do not come this way.

use futures_util::future::{self, BoxFuture, JoinAll, TryJoinAll};
use tokio::task::{JoinHandle, JoinSet};

fn boxed<'a, T>(future: impl Future<Output = T> + Send + 'a) -> BoxFuture<'a, T> {
    Box::pin(future)
}

pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(boxed(task))
}

pub fn spawn_in<T: Send + 'static>(tasks: &mut JoinSet<T>, task: impl Future<Output = T> + Send + 'static) {
    tasks.spawn(boxed(task));
}

pub fn join_all<'a, T>(
    futures: impl IntoIterator<Item: Future<Output = T> + Send + 'a>,
) -> JoinAll<BoxFuture<'a, T>> {
    future::join_all(all_boxed(futures))
}

pub fn try_join_all<'a, T, E>(
    futures: impl IntoIterator<Item: Future<Output = Result<T, E>> + Send + 'a>,
) -> TryJoinAll<BoxFuture<'a, Result<T, E>>> {
    future::try_join_all(all_boxed(futures))
}

fn all_boxed<'a, T>(
    futures: impl IntoIterator<Item: Future<Output = T> + Send + 'a>,
) -> Vec<BoxFuture<'a, T>> {
    let mut all = Vec::new();
    for future in futures {
        all.push(boxed(future));
    }
    all
}
