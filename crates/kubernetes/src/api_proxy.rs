//! The way to the API server through a proxy, by the rules of `kubectl`. The crate `kube` would ignore
//! `NO_PROXY`, send passwords without decoding them, and quote them in its errors.

use hyper::Uri;
use hyper_util::rt::{TokioExecutor, TokioIo};
use kube::client::ConfigExt;
use std::sync::Arc;
use tower::{BoxError, ServiceBuilder, service_fn};
use vaultquake_client::{Proxy, ProxySettings};
use vaultquake_model::error::{Context, Result};

const IN_KUBECONFIG: &str = "`proxy-url` in the kubeconfig";

/// A proxy as the user has named it. It has no `Debug`, because it may have a password.
pub struct NamedProxy {
    setting: &'static str,
    url: String,
    way_around: String,
}

fn host_and_port(server: &Uri) -> (&str, u16) {
    let usual = if server.scheme_str() == Some("http") { 80 } else { 443 };
    (server.host().unwrap_or_default(), server.port_u16().unwrap_or(usual))
}

impl NamedProxy {
    /// `variable` reads the environment. The proxy of the kubeconfig comes first, and has no exceptions.
    pub fn to(
        server: &Uri,
        of_kubeconfig: Option<String>,
        variable: &dyn Fn(&str) -> Option<String>,
    ) -> Option<Self> {
        if let Some(url) = of_kubeconfig.filter(|url| !url.is_empty()) {
            return Some(Self { setting: IN_KUBECONFIG, url, way_around: format!("remove {IN_KUBECONFIG}") });
        }
        let is_for_servers = |name: &str| name.starts_with("VAULT_") || name.starts_with("BAO_");
        let settings = ProxySettings::read(&|name| if is_for_servers(name) { None } else { variable(name) });
        let (host, port) = host_and_port(server);
        let host = host.trim_matches(['[', ']']);
        let (setting, url) = settings.chosen(server.scheme_str() != Some("http"), host, port)?.clone();
        Some(Self { setting, url, way_around: format!("add {host} to NO_PROXY") })
    }

    /// The sentence for an API server that was not reached.
    pub fn explain(&self, reason: &str) -> String {
        format!("{reason}. To connect without {}, {}", self.setting, self.way_around)
    }

    pub fn client(&self, mut config: kube::Config) -> Result<kube::Client> {
        let url = self.url.trim();
        if url.starts_with("socks5://") || url.starts_with("https://") {
            config.proxy_url = Some(url.parse().map_err(|_| format!("{} is not a URL", self.setting))?);
            return kube::Client::try_from(config).map_err(Into::into);
        }
        let proxy = Proxy::new(self.setting, url, self.way_around.clone());
        let proxy = Arc::new(proxy.explain(|error| format!("{}: {error}", self.setting))?);
        through(proxy, config).map_err(Into::into)
    }
}

fn through(proxy: Arc<Proxy>, config: kube::Config) -> Result<kube::Client, kube::Error> {
    let tunnel = service_fn(move |server: Uri| {
        let proxy = proxy.clone();
        Box::pin(async move {
            let (host, port) = host_and_port(&server);
            proxy.tunnel(&format!("{host}:{port}")).await.map(TokioIo::new)
        })
    });
    let https = config.rustls_https_connector_with_connector(tunnel)?;
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(hyper_util::client::legacy::Client::builder(TokioExecutor::new()).build(https));
    Ok(kube::Client::new(service, config.default_namespace))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(server: &str, of_kubeconfig: Option<&str>, set: &[(&str, &str)]) -> Option<&'static str> {
        let variable = |name: &str| set.iter().find(|(known, _)| *known == name).map(|set| set.1.to_owned());
        Some(NamedProxy::to(&server.parse().unwrap(), of_kubeconfig.map(str::to_owned), &variable)?.setting)
    }

    #[test]
    fn the_proxy_is_chosen_as_kubectl_chooses_it() {
        for (server, no_proxy, is_direct) in [
            ("https://10.0.0.1:6443", "", false),
            ("https://10.0.0.1:6443", "example.com, 10.0.0.0/8", true),
            ("https://api.example.com", ".example.com", true),
            ("https://api.example.com", "api.example.com:6443", false),
            ("https://[fd00::1]:6443", "fd00::/8", true),
            ("https://127.0.0.1:6443", "", true),
        ] {
            let got = chosen(server, None, &[("https_proxy", "proxy:3128"), ("NO_PROXY", no_proxy)]);
            assert_eq!(got, (!is_direct).then_some("https_proxy"), "{server} {no_proxy}");
        }
        assert_eq!(chosen("https://a", None, &[("VAULT_PROXY_ADDR", "p"), ("HTTP_PROXY", "p")]), None);
        assert_eq!(chosen("https://a", Some("http://p"), &[("NO_PROXY", "*")]), Some(IN_KUBECONFIG));
    }
}
