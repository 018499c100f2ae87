//! What differs between the versions of the official charts.

use vaultquake_model::Product::{self, OpenBao, Vault};
use vaultquake_model::Version;

/// Each chart that changed the default tag of the server's image, with that tag. The last is the newest known
/// chart.
const TAGS_OF_VAULT: &str = "\
    0.3.0=1.3.1 0.4.0=1.3.2 0.5.0=1.4.0 0.6.0=1.4.2 0.7.0=1.5.2 0.8.0=1.5.4 0.9.0=1.6.1 \
    0.9.1=1.6.2 0.10.0=1.7.0 0.12.0=1.7.2 0.13.0=1.7.3 0.14.0=1.8.0 0.15.0=1.8.1 0.16.0=1.8.2 \
    0.16.1=1.8.3 0.17.0=1.8.4 0.18.0=1.9.0 0.19.0=1.9.2 0.20.0=1.10.3 0.21.0=1.11.2 0.22.0=1.11.3 \
    0.22.1=1.12.0 0.23.0=1.12.1 0.24.0=1.13.1 0.25.0=1.14.0 0.26.0=1.15.1 0.27.0=1.15.2 0.28.0=1.16.1 \
    0.28.1=1.17.2 0.29.0=1.18.1 0.30.0=1.19.0 0.30.1=1.20.1 0.31.0=1.20.4 0.32.0=1.21.2 0.33.0=2.0.2 \
    0.34.0=2.0.3 0.34.1=2.0.4 0.35.0=2.2.2";
const TAGS_OF_OPENBAO: &str = "\
    0.5.0=2.0.1 0.6.0=2.0.2 0.7.0=2.1.0 0.8.1=2.1.1 0.9.0=2.2.0 0.13.0=2.2.2 0.16.0=2.3.1 \
    0.16.3=2.3.2 0.17.0=2.4.0 0.18.1=2.4.1 0.19.1=2.4.3 0.19.3=2.4.4 0.25.0=2.5.0 0.25.6=2.5.1 \
    0.26.2=2.5.2 0.27.2=2.5.3 0.28.3=2.5.4 0.28.4=2.5.5 0.28.5=2.6.0 0.28.6=2.6.1 0.29.2=2.6.2 \
    0.29.6=2.6.3 0.30.0=2.7.0 0.30.2=2.7.1 0.30.5=2.7.2 0.30.8=2.7.3 0.30.9=2.7.4";

const NEVER: u64 = u64::MAX;
/// Keys that not every chart reads, with the first minor version that does: of Vault's chart, and of
/// OpenBao's.
const KEYS: [(&str, u64, u64); 32] = [
    ("extraObjects", NEVER, 19),
    ("global.externalBaoAddr", NEVER, 0),
    ("global.namespace", 26, 0),
    ("injector.externalVaultAddr", 0, NEVER),
    ("injector.podDisruptionBudget", 19, 0),
    ("injector.webhook", 20, 0),
    ("server.enterpriseLicense", 0, NEVER),
    ("server.gateway.httpRoute", NEVER, 24),
    ("server.gateway.tlsRoute", NEVER, 21),
    ("server.ha.raft.redundancyZones", 33, NEVER),
    ("server.httproute", 34, NEVER),
    ("server.ingress.activeService", 14, 0),
    ("server.livenessProbe.execCommand", 27, 0),
    ("server.networkPolicy.ingress", 27, 0),
    ("server.persistentVolumeClaimRetentionPolicy", 27, 0),
    ("server.preStop", 30, NEVER),
    ("server.route.activeService", 14, 0),
    ("server.service.active", 23, 0),
    ("server.service.publishNotReadyAddresses", 20, 0),
    ("server.serviceAccount.serviceDiscovery", 23, 0),
    ("server.statefulSet.securityContext", 21, 0),
    ("server.terminationGracePeriodSeconds", 19, 0),
    ("server.topologySpreadConstraints", 20, 0),
    ("serverTelemetry.prometheusRules", 22, 0),
    ("serverTelemetry.serviceMonitor", 22, 0),
    ("serverTelemetry.serviceMonitor.authorization", 28, 0),
    ("serverTelemetry.serviceMonitor.matchLabels", 32, NEVER),
    ("serverTelemetry.serviceMonitor.metricRelabelings", 31, NEVER),
    ("serverTelemetry.serviceMonitor.tlsConfig", 28, 0),
    ("snapshotAgent", NEVER, 22),
    ("ui.activeOpenbaoPodOnly", NEVER, 0),
    ("ui.activeVaultPodOnly", 0, NEVER),
];

#[derive(Clone, Copy)]
pub struct Chart {
    pub product: Product,
    /// `None` unless it is pinned. The newest chart is then assumed.
    version: Option<[u64; 3]>,
}

impl Chart {
    /// A range such as `~0.29.1` or `0.29` pins no version.
    pub fn new(product: Product, version: Option<&str>) -> Self {
        let numbers = |text: &str| {
            let parts = text.trim_start_matches(['=', 'v']).split('.').map(|part| part.parse().ok());
            parts.collect::<Option<Vec<u64>>>()?.try_into().ok()
        };
        Self { product, version: version.and_then(numbers) }
    }

    pub fn is_before(self, version: [u64; 3]) -> bool {
        self.version.is_some_and(|pinned| pinned < version)
    }

    fn tags(self) -> impl DoubleEndedIterator<Item = (Version, &'static str)> {
        let table = match self.product {
            Vault => TAGS_OF_VAULT,
            OpenBao => TAGS_OF_OPENBAO,
        };
        let rows = table.split(' ').filter_map(|row| row.split_once('='));
        rows.filter_map(|(chart, tag)| Some((Version::parse(chart)?, tag)))
    }

    /// The newest known chart, if this one is newer still.
    pub fn newer_than(self) -> Option<Version> {
        self.tags().next_back().map(|(newest, _)| newest).filter(|newest| self.version > Some(newest.numbers))
    }

    pub fn default_tag(self) -> Option<&'static str> {
        let pinned = if self.newer_than().is_some() { None } else { self.version }?;
        self.tags().rfind(|(since, _)| since.numbers <= pinned).map(|(_, tag)| tag)
    }

    /// OpenBao 2.7 has no `file`, so its chart has `pebbledb` since 0.30. A chart that is not pinned is taken
    /// to be one that suits the image.
    pub fn standalone_storage(self, tag: Option<&str>) -> &'static str {
        let is_old_image = tag.and_then(Version::parse).is_some_and(|it| it.series() < (2, 7));
        let is_old = self.version.map_or(is_old_image, |pinned| pinned < [0, 30, 0]);
        if self.product == Vault || is_old { "file" } else { "pebbledb" }
    }

    pub fn ignored_keys(self) -> impl Iterator<Item = &'static str> {
        KEYS.into_iter().filter_map(move |(key, of_vault, of_openbao)| {
            let since = if self.product == Vault { of_vault } else { of_openbao };
            if since == NEVER || self.is_before([0, since, 0]) { Some(key) } else { None }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_input::configcheck::Release;
    use vaultquake_input::configcheck::options::types;

    #[test]
    fn the_server_of_each_chart_is_known_and_has_the_default_storage() {
        for product in Product::ALL {
            for (version, tag) in Chart::new(product, None).tags() {
                let release = Release::new(product, tag).unwrap();
                assert!(!release.is_newer_than_known(), "{release}");
                let pinned = Chart::new(product, Some(&version.to_string())).standalone_storage(None);
                let unpinned = Chart::new(product, None).standalone_storage(Some(tag));
                assert!(pinned == unpinned && types("storage", &release).contains(&pinned), "{release}");
            }
        }
    }
}
