//! The hook `run-applications`. A run starts it, and talks to it on its standard streams.

use crate::api::KubeApi;
use crate::application::serve;
use vaultquake_core::exit::Exit;
use vaultquake_core::remote_runner::on_standard_streams;
use vaultquake_model::error::Error;

/// `server` is one of the servers' pods.
pub fn applications(context: Option<&str>, namespace: &str, server: &str) -> Exit {
    let runner = std::env::var("VAULTQUAKE_POD").ok();
    on_standard_streams(async |input, output| {
        let served = async {
            serve(&KubeApi::open(context, namespace).await?, server, runner.as_deref(), input, output).await
        };
        served.await.map_err(|error| {
            if error.is_code(403) {
                Error::from(error).explain(|error| {
                    format!("{error}; `vaultquake kube role SCENARIO` prints the rights that are needed")
                })
            } else {
                error.into()
            }
        })
    })
}
