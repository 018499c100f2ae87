//! Which server a twin gets for a team's files, and what its provenance says about that.

use super::{Equipment, Sources, TwinFlags, runs};
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::options::LikeOptions;
use vaultquake_model::{Server, SuiteBackend};
use vaultquake_scenario::find_named;

const CONFIG: &str = "disable_mlock = true\napi_addr = \"http://a:8200\"\ncluster_addr = \"https://a:8201\"\n\
                      storage \"raft\" { path = \"/vault/file\" }\n\
                      listener \"tcp\" {\naddress = \"0.0.0.0:8200\"\ntls_disable = true\n}\n";

fn compose(image: &str) -> String {
    format!(
        "services:\n  a:\n    image: {image}\n    command: server\n    deploy: {{ replicas: 3 }}\n    \
         volumes: ['./a.hcl:/vault/config/a.hcl', 'data:/vault/file']\n"
    )
}

/// The server, and all parts of the provenance. An error is returned as the only part.
fn plan(files: &[(&str, &str)]) -> (String, Vec<String>) {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("a.hcl", CONFIG), ("vaultquake.yaml", "nodes: 3")].iter().chain(files) {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let like = LikeOptions { like: vec![folder.path().into()], env: None };
    let sources = match Sources::read(TwinFlags { like, ..TwinFlags::default() }) {
        Ok(sources) => sources,
        Err(error) => return (String::new(), vec![error.why]),
    };
    let twin = sources.describe_on(Equipment::of_this_machine, None, None).unwrap();
    let path = find_named(&["leader-kill".into()]).unwrap().remove(0);
    let mut scenario = twin.load(&path, None).unwrap().unwrap();
    twin.fit(&mut scenario, SuiteBackend::Process).unwrap();
    twin.place(&mut scenario, true, &twin.named_server());
    let provenance = scenario.deployment.provenance.unwrap();
    (twin.spec.server.unwrap(), [provenance.yours, provenance.stand_ins].concat())
}

#[track_caller]
fn assert_plan(files: &[(&str, &str)], server: &str, part: &str) {
    let (chosen, parts) = plan(files);
    assert_eq!(chosen, server);
    assert!(parts.iter().any(|line| line.contains(part)), "{part}: {parts:?}");
}

#[test]
fn an_image_gives_its_product_its_edition_and_the_newest_patch_of_its_series() {
    for (image, server, part) in [
        ("hashicorp/vault:1.17.2", "vault@1.17.2", "Vault 1.17.2 (compose.yaml:3)"),
        ("hashicorp/vault:1.17", "vault@1.17.6", "1.17.6 for your Vault 1.17, which is a guess (`server`)"),
        ("hashicorp/vault:latest", "vault@2.0.1", "as your version is not known (`server`)"),
        ("hashicorp/vault-enterprise:${V:-1.19-ent}", "vault@1.19.5+ent", "your Vault Enterprise 1.19,"),
        (
            "hashicorp/vault-enterprise",
            "vault@2.0.1+ent",
            "Enterprise, whose version is not known (`server`)",
        ),
    ] {
        assert_plan(&[("compose.yaml", &compose(image))], server, part);
    }
}

#[test]
fn the_example_of_a_missing_env_file_is_a_guess() {
    let compose = compose("hashicorp/vault-enterprise:${V:-1.19-ent}");
    let files = [("compose.yaml", &*compose), (".env.example", "V=1.21-ent")];
    assert_plan(&files, "vault@1.21.4+ent", "Vault Enterprise 1.21, which is a guess (`server`)");
}

#[test]
fn files_that_start_vault_get_vault_and_silent_ones_name_the_key() {
    let script = "#!/bin/sh\napt-get install -y $PACKAGE\nsystemctl enable --now vault\n";
    assert_plan(
        &[("boot.sh", script)],
        "vault@2.0.1",
        "Vault is a guess and your version is not known (`server`)",
    );
    assert_plan(&[("boot.sh", &script.replace("$PACKAGE", "openbao"))], "openbao@2.7.2", "(`server`)");
    assert_plan(&[], "openbao@2.7.2", "your product and version are not known (`server`)");
}

#[test]
fn a_series_is_run_only_in_its_edition() {
    let server = |version: &str| Server { product: "vault".into(), version: version.into() };
    assert!(runs("1.21", &server("1.21.4")) && runs("1.21+ent", &server("1.21.4+ent")));
    assert!(!runs("1.21", &server("1.21.4+ent")) && !runs("1.21+ent", &server("1.21.4")));
}

#[test]
fn the_plan_names_what_keeps_the_real_cluster_from_starting() {
    let sound = compose("hashicorp/vault:1.21.4");
    let twice = sound.replace("command: server", "command: server -config=/vault/config/a.hcl");
    assert_plan(&[("compose.yaml", &twice)], "vault@1.21.4", "finds `read-twice` at compose.yaml:4");
    assert!(!plan(&[("compose.yaml", &sound)]).1.concat().contains("broken"));
}

#[test]
fn a_placeholder_counts_only_outside_a_seal_that_is_replaced() {
    let seal = format!("{CONFIG}seal \"azurekeyvault\" {{ tenant_id = \"REPLACE_WITH_TENANT\" }}\n");
    assert!(!plan(&[("a.hcl", &seal)]).1.concat().contains("placeholder"));
    let named = format!("{CONFIG}cluster_name = \"REPLACE_WITH_NAME\"\n");
    assert_plan(&[("a.hcl", &named)], "openbao@2.7.2", "`cluster_name` has a placeholder");
}

#[test]
fn each_choice_of_one_play_names_its_inventory() {
    let play = "- hosts: all\n  tasks:\n    - template: { src: a.hcl, dest: /etc/openbao/openbao.hcl }\n";
    let three = "all:\n  hosts:\n    a:\n    b:\n    c:\n";
    let files = [
        ("site.yml", play),
        ("inventory.yml", three),
        ("hosts", "localhost\n"),
        ("vaultquake.yaml", "slo: 99"),
    ];
    let choices = plan(&files).1.concat();
    let has = |nodes, file| choices.lines().any(|line| line.contains(nodes) && line.ends_with(file));
    assert!(has("3 nodes in", "inventory.yml") && has("1 node in", "hosts"), "{choices}");
}

#[test]
fn a_sheet_with_only_wrong_keys_is_an_error_and_a_pipeline_of_that_name_is_none() {
    assert_plan(&[("vaultquake.yaml", "availability: 99.99")], "", "did you mean `slo`?");
    assert_plan(&[("vaultquake.yaml", "SLO: 99.99\nFailover: 10s")], "", "did you mean `");
    let files = [("vaultquake.yml", "nightly:\n  script: vaultquake run nightly")];
    assert_eq!(plan(&files).0, "openbao@2.7.2");
}
