//! The statuses with which a node responds to a health check, whoever sends it.

/// What a listener with TLS returns for a request in plain text.
pub(crate) const PLAIN_TO_TLS: u16 = 400;

#[derive(Clone, Copy)]
pub(crate) struct HealthRequest<'u> {
    pub method: &'u str,
    /// The path with its query.
    pub uri: &'u str,
}

impl<'u> HealthRequest<'u> {
    pub fn is_health_check(self) -> bool {
        self.path().ends_with("/v1/sys/health")
    }

    /// The statuses of which the active node returns one. `None` for a path that something else may serve.
    pub fn of_active(self) -> Option<Vec<u16>> {
        self.statuses("activecode", 200)
    }

    pub fn of_sealed(self) -> Option<Vec<u16>> {
        self.statuses("sealedcode", 503)
    }

    pub fn of_standby(self) -> Option<Vec<u16>> {
        let is_ok = self.parameter("standbyok").is_some_and(|value| value != "false");
        if is_ok { self.of_active() } else { self.statuses("standbycode", 429) }
    }

    /// The statuses of a standby of Vault 1.19 or later that has no leader, whatever `standbyok` says.
    pub fn of_leaderless(self) -> Option<Vec<u16>> {
        self.statuses("haunhealthycode", 474)
    }

    fn statuses(self, parameter: &str, default: u16) -> Option<Vec<u16>> {
        Some(match self.path() {
            _ if self.is_health_check() && !["GET", "HEAD"].contains(&self.method) => vec![405],
            _ if self.is_health_check() => {
                vec![self.parameter(parameter).map_or(Ok(default), str::parse).ok()?]
            }
            "/v1/sys/init" | "/v1/sys/seal-status" => vec![200],
            // With and without the user interface.
            "/ui" | "/ui/" => vec![200, 404],
            "" | "/" | "/sys/health" => vec![307, 404],
            _ => return None,
        })
    }

    fn path(self) -> &'u str {
        self.uri.split('?').next().unwrap_or_default()
    }

    fn parameter(self, name: &str) -> Option<&'u str> {
        let mut pairs = self.uri.split(['?', '&']).map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| value)
    }
}
