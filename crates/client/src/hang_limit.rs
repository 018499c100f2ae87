//! Gives up a node that hangs. Otherwise each of many hundred requests would wait until its own deadline.

use std::sync::Mutex;
use std::time::{Duration, Instant};

/// A response that takes longer counts as a hang, so that a node which barely responds is given up too.
const SLOW_RESPONSE: Duration = Duration::from_secs(5);
/// A failure that comes sooner, such as a refused connection, costs no time.
const SLOW_FAILURE: Duration = Duration::from_secs(1);

pub(crate) struct HangLimit {
    limit: Duration,
    /// How long the node has hung, and until when that is counted. Concurrent requests count once.
    hung: Mutex<(Duration, Instant)>,
}

impl HangLimit {
    pub fn new(limit: Duration) -> Self {
        Self { limit, hung: Mutex::new((Duration::ZERO, Instant::now())) }
    }

    pub fn is_reached(&self) -> bool {
        self.hung.lock().unwrap().0 >= self.limit
    }

    pub fn record(&self, sent: Instant, ended: Instant, has_response: bool) {
        if ended - sent >= if has_response { SLOW_RESPONSE } else { SLOW_FAILURE } {
            let (total, until) = &mut *self.hung.lock().unwrap();
            *total += ended.saturating_duration_since(sent.max(*until));
            *until = ended.max(*until);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Client, Endpoint, Failure, LoadClient};

    #[test]
    fn concurrent_hangs_count_once_and_quick_requests_never() {
        let limit = HangLimit::new(Duration::from_secs(15));
        let zero = Instant::now();
        let at = |seconds| zero + Duration::from_secs(seconds);
        (0..8).for_each(|_| limit.record(at(0), at(10), false));
        (10..100).for_each(|second| limit.record(at(second), at(second + 1), true));
        assert!(!limit.is_reached());
        limit.record(at(100), at(106), true);
        assert!(limit.is_reached());
    }

    #[tokio::test]
    async fn no_client_waits_for_a_node_that_was_given_up() {
        let hanging = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = Endpoint::new(&format!("http://{}", hanging.local_addr().unwrap()), None).unwrap();
        let limited = endpoint.with_hang_limit(SLOW_FAILURE);
        let load = LoadClient::new(&limited).unwrap();
        assert_eq!(load.get("kv/a", None, SLOW_FAILURE).await.err(), Some(Failure::Timeout));
        assert!(limited.is_given_up() && !endpoint.is_given_up());
        assert_eq!(load.get("kv/a", None, SLOW_FAILURE).await.err(), Some(Failure::ConnectTimeout));
        let error = Client::new(&limited).unwrap().get("kv/a").await.unwrap_err();
        assert!(error.to_string().contains("given up"), "{error}");
    }
}
