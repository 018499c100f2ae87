//! What the servers' pods tell about TLS: the certificates that they trust, and the names by which they are
//! known.

use crate::api::{KubeApi, KubeError};
use std::time::Duration;
use vaultquake_inspect::kubecheck::installation::Installation;
use vaultquake_inspect::kubecheck::resources::{items, name};

const READ_WITHIN: Duration = Duration::from_secs(15);

/// Prints the certificates in the files that may have a CA, the likeliest first. Its arguments are the
/// mounted volumes. A key never leaves the pod, because nothing but certificates is printed. The servers' own
/// certificates come last, for those who sign their own.
const PRINT_CERTIFICATES: &str = r#"
show() {
    for file; do
        [ -f "$file" ] && [ -r "$file" ] || continue
        echo "file $file"
        inside=
        while read -r line || [ -n "$line" ]; do
            case $line in *-----BEGIN\ CERTIFICATE-----*) inside=1 line='-----BEGIN CERTIFICATE-----' ;; *-----BEGIN*) inside= ;; esac
            [ -z "$inside" ] || echo "$line"
            case $line in -----END*) inside= ;; esac
        done < "$file"
    done
}
show "$BAO_CACERT" "$VAULT_CACERT" ${BAO_CAPATH:+"$BAO_CAPATH"/*} ${VAULT_CAPATH:+"$VAULT_CAPATH"/*}
for volume; do show "$volume"/*[cC][aA]* "$volume"; done
show /var/run/secrets/kubernetes.io/serviceaccount/ca.crt "$SSL_CERT_FILE"
show /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt
for volume; do show "$volume"/*.crt "$volume"/*.pem "$volume"/*.cert; done
"#;

/// A file of certificates in a server's pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrustFile {
    pub path: String,
    pub pem: String,
}

/// The files that may have the CA of the servers' certificates, the likeliest first. It is an error if no pod
/// can be read.
pub async fn trust_files(api: &KubeApi, servers: &Installation<'_>) -> Result<Vec<TrustFile>, KubeError> {
    let mut command = vec!["sh", "-c", PRINT_CERTIFICATES, "sh"];
    command.extend(volumes(servers));
    let mut found = Vec::new();
    let mut failure = None;
    for pod in servers.pod_names() {
        match api.run_in(&pod, servers.container_name(), &command, None, READ_WITHIN).await {
            Ok(ran) => match ran.failed {
                None => add_files(&String::from_utf8_lossy(&ran.stdout), &mut found),
                Some(reason) => failure = Some(KubeError::failed(&format!("a command in {pod}"), reason)),
            },
            Err(error) => failure = Some(error),
        }
    }
    match failure {
        Some(failure) if found.is_empty() => Err(failure),
        _ => Ok(found),
    }
}

/// Where the server has its volumes, but for those of its data and its audit log.
fn volumes<'r>(servers: &Installation<'r>) -> Vec<&'r str> {
    let is_claim =
        |volume: &str| items(&servers.spec.volume_claim_templates).iter().any(|it| name(it) == volume);
    let mounts = items(&servers.container.volume_mounts).iter();
    mounts.filter(|mount| !is_claim(&mount.name)).map(|mount| mount.mount_path.as_str()).collect()
}

fn add_files(printed: &str, found: &mut Vec<TrustFile>) {
    for part in format!("\n{printed}").split("\nfile ") {
        let Some((path, pem)) = part.split_once('\n') else { continue };
        let pem = format!("{}\n", pem.trim());
        if pem.contains("CERTIFICATE") && found.iter().all(|known| known.pem != pem) {
            found.push(TrustFile { path: path.to_owned(), pem });
        }
    }
}

/// A name in the namespace as other pods may write it, from the longest form to the shortest. A certificate
/// may also have it with the domain of the cluster after `.svc`.
fn forms(short: &str, servers: &Installation) -> Vec<String> {
    let namespace = servers.namespace();
    vec![format!("{short}.{namespace}.svc"), format!("{short}.{namespace}"), short.to_owned()]
}

pub fn names_of_pod(servers: &Installation, pod: &str) -> Vec<String> {
    let mut names = forms(&format!("{pod}.{}", servers.headless_service()), servers);
    names.push(pod.to_owned());
    names
}

pub fn names_of_service(servers: &Installation, service: &str) -> Vec<String> {
    let mut names = forms(service, servers);
    let address = servers.service(service).and_then(|it| it.spec.as_ref()?.cluster_ip.clone());
    names.extend(address.filter(|address| address != "None" && !address.is_empty()));
    names
}

/// The names by which the servers verify each other, and the command line in their pods verifies them.
pub fn configured_names(servers: &Installation) -> Vec<String> {
    let variables = ["BAO_TLS_SERVER_NAME", "VAULT_TLS_SERVER_NAME"].map(|name| servers.variable(name));
    let mounted = items(&servers.pod_spec().volumes).iter().filter_map(|it| it.config_map.as_ref());
    let maps =
        mounted.flat_map(|it| servers.resources.config_maps.iter().filter(|map| name(*map) == it.name));
    let texts = maps.flat_map(|map| map.data.iter().flat_map(|data| data.values()));
    let for_joins = texts.flat_map(|text| text.split("leader_tls_servername").skip(1));
    let for_joins = for_joins.filter_map(|rest| rest.trim_start_matches('"').split('"').nth(1));
    let all = variables.into_iter().flatten().chain(for_joins).chain(["localhost", "127.0.0.1"]);
    all.map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;
    use vaultquake_inspect::kubecheck::resources::Resources;

    #[test]
    fn the_ca_comes_first_and_no_key_leaves_the_pod() {
        let volume = tempfile::Builder::new().prefix("tls volume").tempdir().unwrap();
        let block = |kind: &str, text: &str| format!("-----BEGIN {kind}-----\n{text}\n-----END {kind}-----");
        let both = format!("{}\n{}\n", block("PRIVATE KEY", "hunter2"), block("CERTIFICATE", "own"));
        for (name, text) in [
            ("both.pem", both),
            ("ca.key", block("EC PRIVATE KEY", "hunter2")),
            ("vault.ca", format!("\u{feff}{}", block("CERTIFICATE", "beside"))),
            ("named", block("CERTIFICATE", "named")),
        ] {
            std::fs::write(volume.path().join(name), text).unwrap();
        }
        let mut shell = Command::new("sh");
        shell.args(["-c", PRINT_CERTIFICATES, "sh"]).arg(volume.path());
        let ran =
            shell.env_remove("BAO_CACERT").env("VAULT_CACERT", volume.path().join("named")).output().unwrap();
        let printed = String::from_utf8_lossy(&ran.stdout);
        assert!(ran.status.success() && !printed.contains("hunter2"));
        let mut found = Vec::new();
        add_files(&printed, &mut found);
        add_files(&printed, &mut found);
        found.retain(|file| file.path.contains("tls volume"));
        let wanted = ["named", "beside", "own"].map(|text| block("CERTIFICATE", text) + "\n");
        assert_eq!(found.into_iter().map(|file| file.pem).collect::<Vec<_>>(), wanted);
    }

    #[test]
    fn the_names_of_the_configuration_are_found() {
        let text = r#"
kind: ConfigMap
metadata: { name: c }
data: { a.hcl: 'retry_join { leader_tls_servername = "hcl.example" }', b.json: '{ "leader_tls_servername": "json.example" }' }
---
kind: StatefulSet
spec:
  template:
    spec:
      volumes: [{ name: config, configMap: { name: c } }]
      containers: [{ name: vault, env: [{ name: VAULT_TLS_SERVER_NAME, value: env.example }] }]
"#;
        let resources = Resources::parse(text).unwrap();
        let names = configured_names(&Installation::find(&resources, None).unwrap());
        assert_eq!(names, ["env.example", "hcl.example", "json.example", "localhost", "127.0.0.1"]);
    }
}
