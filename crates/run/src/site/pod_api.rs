//! As much of the API of Kubernetes as `service_registration "kubernetes"` needs.

use super::config::{NodeConfig, address};
use super::surroundings::Site;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use vaultquake_cluster::hosts::{Host, Relay};
use vaultquake_input::configcheck::STAND_IN_SECRET;
use vaultquake_model::FileDifference;
use vaultquake_model::error::Result;

const API: &str = "kubernetes.default.svc";
const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const POD: &str = r#"{"metadata":{"labels":{"component":"server"}}}"#;

pub fn provide(site: &Site, host: &Arc<Host>, config: &mut NodeConfig) -> Result<()> {
    if config.stanzas("service_registration").iter().all(|stanza| stanza.kind != "kubernetes") {
        return Ok(());
    }
    let done = "A stand-in for the API of Kubernetes accepted the labels of the pods.";
    site.account.note([FileDifference::minor(done, "the rights of their service account")]);
    for (option, name) in [("namespace", "K8S_NAMESPACE"), ("pod_name", "K8S_POD_NAME")] {
        if config.variable(name).is_none() && config.texts(option).is_empty() {
            let done = format!("VAULT_{name} was set, because `service_registration` needs it.");
            let difference = FileDifference::decisive(done, "whether your servers get it");
            site.account.note([difference.in_file(config.path())]);
            config.environment.insert(format!("VAULT_{name}"), "stand-in".to_owned());
        }
    }
    for (name, value) in [("KUBERNETES_SERVICE_HOST", API), ("KUBERNETES_SERVICE_PORT", "443")] {
        config.environment.insert(name.to_owned(), value.to_owned());
    }
    host.files.write(format!("{ACCOUNT}/token"), STAND_IN_SECRET)?;
    host.files.write(format!("{ACCOUNT}/ca.crt"), std::fs::read(site.ca.ca_file())?)?;
    site.serve(host, &address(&format!("https://{API}")).ok_or("the API has no address")?, |listener| {
        let acceptor = site.tls_acceptor(&[API.to_owned()])?;
        Ok(Relay::serving(listener, move |stream| {
            let accepting = acceptor.accept(stream);
            async move {
                let mut stream = accepting.await?;
                stream.read_u8().await?;
                let head = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length:";
                stream.write_all(format!("{head} {}\r\n\r\n{POD}", POD.len()).as_bytes()).await?;
                stream.flush().await?;
                tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
            }
        })?)
    })
}
