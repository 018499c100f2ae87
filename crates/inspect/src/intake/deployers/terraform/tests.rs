//! Deployments on each cloud and on Kubernetes, from sources, plans and states.

use crate::intake::deployed::Deployed;
use crate::intake::{Fact, Route, Tree};

const BOOT: &str = "#!/bin/bash\napt-get install -y vault=${release}-1\ncat > /etc/vault.d/vault.hcl <<CONF\n\
                    listener \"tcp\" { tls_disable = true }\nstorage \"raft\" {}\nCONF\n\
                    systemctl enable --now vault\n";
const GROUP: &str = r#"
variable "nodes" { default = 5 }
variable "release" { default = "1.19.0" }
resource "aws_launch_template" "safe" {
  user_data = base64encode(templatefile("${path.module}/boot.tpl", { release = var.release })); }
resource "aws_autoscaling_group" "safe" {; min_size = var.nodes; availability_zones = ["a", "b", "c"]
  launch_template { id = aws_launch_template.safe.id }; }
resource "aws_autoscaling_group" "wiki" { min_size = 9 }
"#;
const TARGETS: &str = r#"
resource "aws_lb_target_group" "safe" {; port = 8200; protocol = "TCP"
  health_check { path = "/v1/sys/health" }; }
"#;
const ATTACHMENT: &str = r#"
resource "aws_autoscaling_attachment" "a" {
  autoscaling_group_name = aws_autoscaling_group.safe.id
  lb_target_group_arn = aws_lb_target_group.safe.arn; }
resource "aws_lb_listener" "a" {; default_action { target_group_arn = aws_lb_target_group.safe.arn }; }
"#;
/// Trimmed from the output of OpenTofu with version 6.46 of the provider for AWS.
const PLAN: &str = include_str!("shown/plan.json");
const STATES: [&str; 2] = [include_str!("shown/state.json"), include_str!("shown/tfstate.json")];

/// In the texts, `;` ends a line and `BOOT` is the script in the folder `m`.
fn find(files: &[(&str, &str)]) -> Vec<Deployed> {
    let script = r#"templatefile("${path.module}/boot.tpl", { release = "1.21.4" })"#;
    let source = |(path, text): &(&str, &str)| {
        crate::intake::Source::whole(path.into(), &text.replace(';', "\n").replace("BOOT", script))
    };
    crate::intake::deployers::find(&files.iter().chain(&[("m/boot.tpl", BOOT)]).map(source).collect::<Tree>())
}

fn only(parts: &[&str]) -> Deployed {
    let mut found = find(&[("m/main.tf", &parts.concat())]);
    assert_eq!(found.len(), 1);
    found.remove(0)
}

/// A guess ends with `?`.
fn said<T: ToString>(fact: &Fact<T>) -> String {
    fact.value().map(T::to_string).unwrap_or_default() + if fact.is_known() { "" } else { "?" }
}

fn sizes(files: &[(&str, &str)]) -> Vec<String> {
    find(files)
        .iter()
        .map(|found| found.environment.clone().unwrap_or_default() + &said(&found.facts.nodes))
        .collect()
}

fn check(deployed: &Deployed) -> String {
    said(&deployed.facts.route.clone().map(|route| {
        let Route::Balanced { check: Some(check), .. } = route else { return String::new() };
        let crate::intake::HealthCheck {
            protocol, path, statuses, unhealthy_after, interval, timeout, ..
        } = check;
        format!("{protocol:?} {path} {statuses:?} {unhealthy_after}x{interval}+{timeout}")
    }))
}

#[test]
fn the_arguments_of_a_call_override_the_defaults() {
    let call = "\u{feff}module \"a\" {\r; source = \"../m\"; nodes = 2; release = \"1.21.4\"; }";
    let found = find(&[("m/main.tf", GROUP), ("prod/main.tf", call)]);
    let [Deployed { facts, .. }] = &found[..] else { panic!() };
    assert_eq!([said(&facts.nodes), said(&facts.zones), said(&facts.version)], ["2", "2", "1.21.4"]);
    assert_eq!(facts.nodes.location().unwrap().to_string(), "prod/main.tf:3");
}

#[test]
fn each_environment_has_its_variables() {
    let module = ("m/main.tf", GROUP);
    assert_eq!(sizes(&[module]), ["5"]);
    assert_eq!(
        sizes(&[module, ("m/a.auto.tfvars", "nodes = 3"), ("m/terraform.tfvars", "nodes = 1")]),
        ["3"]
    );
    assert_eq!(
        sizes(&[module, ("m/env/dev.tfvars", "nodes = 1"), ("m/env/prod.tfvars", "nodes = 3")]),
        ["dev1", "prod3"]
    );
    assert_eq!(
        sizes(&[module, ("live/terragrunt.hcl", "terraform { source = \"..//m\" }; inputs = { nodes = 7 }")]),
        ["7"]
    );
}

#[test]
fn what_an_unseen_value_may_change_is_a_guess() {
    for other in [
        ("m/more.tf", "variable \"vpc\" {}"),
        ("m/more.tf", "unheard_of {}"),
        ("m/more.tf", "terraform {; cloud {}; }"),
        ("m/override.tf", "variable \"nodes\" { default = 1 }"),
        ("m/more.tf.json", "{\"locals\": {}}"),
        ("m/terraform.tfvars", "nodes = = 1"),
        ("Makefile", "TF_VAR_release=$(R) tofu apply -var 'nodes=1'"),
    ] {
        let facts = find(&[("m/main.tf", GROUP), other]).remove(0).facts;
        assert_eq!([said(&facts.nodes), said(&facts.version)], ["5?", "1.19.0?"], "{other:?}");
    }
}

#[test]
fn a_doubtful_word_leaves_the_rest_of_a_script_certain() {
    let is_certain = |group: &str, line: &str| {
        let boot = BOOT.replace("${release}", "1.21.4").replace("storage", &format!("{line};storage"));
        let found =
            find(&[("p/main.tf", group), ("p/v.tf", "variable \"vpc\" {}"), ("p/boot.tpl", &boot)]).remove(0);
        found.facts.version.is_known() && !found.configurations[0][0].is_uncertain
    };
    let name = "cluster_name = \"${release}\"";
    assert!(is_certain(GROUP, name));
    assert!(!is_certain(&GROUP.replace("user_data =", "user_data = var.release == \"\" ? null :"), name));
    for line in ["seal \"${release}\" {}", "%{ if release == \"\" }ui = true%{ endif }"] {
        assert!(!is_certain(GROUP, line), "{line}");
    }
}

#[test]
fn lines_keep_their_places_around_an_inserted_file() {
    let boot = BOOT.replace("storage", "${file(\"seal.hcl\")};storage");
    let group = GROUP.replace(".tpl", ".tftpl");
    let boot = boot.replace("= true", "= \"$(plain)\"");
    let found =
        find(&[("p/main.tf", &group), ("p/boot.tftpl", &boot), ("p/seal.hcl", "seal \"awskms\" {;}")]);
    let locations = [1, 3, 4].map(|line| found[0].configurations[0][0].source.location(line).to_string());
    assert_eq!(locations, ["p/boot.tftpl:4", "p/seal.hcl:2", "p/boot.tftpl:6"]);
}

#[test]
fn a_template_that_includes_itself_is_named() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("main.tf"), GROUP.replace(';', "\n")).unwrap();
    std::fs::write(
        folder.path().join("boot.tpl"),
        BOOT.to_owned() + &"${templatefile(\"boot.tpl\", {})}\n".repeat(2),
    )
    .unwrap();
    let found = crate::intake::survey(&[folder.path().to_owned()], &[]).unwrap().deployments.remove(0);
    assert!(found.unread[0].reason.contains("includes itself") && !found.facts.storage.is_known());
}

#[test]
fn an_argument_of_lifecycle_that_is_not_modelled_gives_a_guess() {
    let group = GROUP.replace("var.nodes;", "var.nodes; lifecycle { enabled = false };");
    assert_eq!(said(&only(&[&group]).facts.nodes), "5?");
}

#[test]
fn a_balancer_is_read_only_through_a_reference() {
    assert_eq!(check(&only(&[GROUP])), "?");
    assert_eq!(check(&only(&[GROUP, TARGETS])), "Http /v1/sys/health [200..=399] 3x30s+10s?");
    assert_eq!(check(&only(&[GROUP, TARGETS, ATTACHMENT])), "Http /v1/sys/health [200..=399] 3x30s+10s");
    let with = |options| {
        check(&only(&[
            GROUP,
            &TARGETS.replace("health_check { path = \"/v1/sys/health\" }", options),
            ATTACHMENT,
        ]))
    };
    assert_eq!(with(""), "Tcp  [200..=399] 2x30s+10s");
    assert!(with("health_check { interval = data.a.b.c }").ends_with('?'));
    assert!(with("health_check { port = 80 }").ends_with('?'));
    assert!(
        with("dynamic \"health_check\" {; for_each = [7]; content { interval = health_check.value }; }")
            .ends_with("3x7s+10s")
    );
}

#[test]
fn instances_are_counted_with_their_zones() {
    let deployed = only(&[r#"
        resource "aws_subnet" "a" {; count = 3; availability_zone = "one"; }
        data "cloudinit_config" "a" {; part { content = BOOT }; }
        resource "aws_instance" "a" {; count = 3; subnet_id = aws_subnet.a[count.index].id
          user_data_base64 = data.cloudinit_config.a.rendered; }
        resource "aws_instance" "bastion" { user_data = "apt-get install -y vault" }
        resource "aws_elb" "a" {; instances = aws_instance.a.*.id; listener { instance_port = 8200 }
          health_check { target = "HTTPS:8200/v1/sys/health" }; }"#]);
    assert_eq!([said(&deployed.facts.nodes), said(&deployed.facts.zones)], ["3", "1"]);
    assert_eq!(check(&deployed), "Https /v1/sys/health [200..=200] 2x30s+5s");
}

#[test]
fn the_balancers_of_azure_and_google_have_their_defaults() {
    let scale_set = |link: &str| {
        format!(
            r#"resource "azurerm_linux_virtual_machine_scale_set" "a" {{; instances = 3
          custom_data = base64encode(BOOT); network_interface {{; ip_configuration {{ {link} }}; }}; }}"#
        )
    };
    let balancer =
        scale_set("load_balancer_backend_address_pool_ids = [azurerm_lb_backend_address_pool.a.id]")
            + r#"
        resource "azurerm_lb_backend_address_pool" "a" {}
        resource "azurerm_lb_probe" "a" {; port = 8200; number_of_probes = 4; }
        resource "azurerm_lb_rule" "a" {; backend_port = 8200; probe_id = azurerm_lb_probe.a.id
          backend_address_pool_ids = [azurerm_lb_backend_address_pool.a.id]; }"#;
    assert_eq!(check(&only(&[&balancer])), "Tcp  [200..=200] 1x15s+15s");
    let link = "application_gateway_backend_address_pool_ids = \
                azurerm_application_gateway.a.backend_address_pool[*].id";
    let gateway = scale_set(link)
        + r#"
        resource "azurerm_application_gateway" "a" {; backend_address_pool {}
          backend_http_settings {; protocol = "Https"; probe_name = "p"; }
          probe {; name = "p"; path = "/v1/sys/health"; match { status_code = ["200", "429"] }; }; }"#;
    assert_eq!(check(&only(&[&gateway])), "Https /v1/sys/health [200..=200, 429..=429] 3x30s+30s");
    let google = only(&[r#"
        resource "google_compute_instance_template" "a" { metadata = { startup-script = BOOT } }
        resource "google_compute_region_instance_group_manager" "a" {; target_size = 5
          version { instance_template = google_compute_instance_template.a.id }; }
        resource "google_compute_forwarding_rule" "a" {
          backend_service = google_compute_region_backend_service.a.id; }
        resource "google_compute_health_check" "a" {
          https_health_check {; port = 8200; request_path = "/v1/sys/health"; }; }
        resource "google_compute_region_backend_service" "a" {
          health_checks = [google_compute_health_check.a.id]
          backend { group = google_compute_region_instance_group_manager.a.instance_group }; }"#]);
    assert_eq!(
        [said(&google.facts.zones), check(&google)],
        ["3", "Https /v1/sys/health [200..=200] 2x5s+5s"]
    );
}

#[test]
fn a_script_that_nothing_refers_to_gives_guesses() {
    assert_eq!(said(&only(&["variable \"node_count\" { default = 5 }", TARGETS]).facts.nodes), "5?");
    assert_eq!(said(&only(&["resource \"aws_autoscaling_group\" \"a\" { min_size = 3 }"]).facts.nodes), "3?");
}

#[test]
fn a_module_of_a_registry_asks_for_the_state() {
    let call = |source| {
        find(&[("p/main.tf", &format!("module \"a\" {{; source = \"{source}\"; node_count = 3; }}"))])
    };
    let found = call("acme/vault-cluster/aws").remove(0);
    assert!(said(&found.facts.nodes) == "3?" && found.unread[0].reason.contains("show -json"));
    for other in ["acme/key-vault/azurerm", "acme/vault-policy/aws", "acme/roles/vault"] {
        assert!(call(other).is_empty(), "{other}");
    }
}

#[test]
fn settings_of_a_release_override_its_values() {
    let release = |values: &str| {
        only(&[&format!(
            r#"resource "helm_release" "a" {{; chart = "hashicorp/vault"
          values = [yamlencode({{ server = {{ ha = {{ enabled = true, replicas = 3 }} }} }}), {values}]
          set {{; name = "server.ha.replicas"; value = 5; }}; }}"#
        )])
    };
    assert_eq!(said(&release("").facts.nodes), "5");
    let hidden = release("file(\"absent.yaml\")");
    assert!(said(&hidden.facts.nodes) == "5?" && !hidden.unread.is_empty());
}

#[test]
fn a_stateful_set_is_read_as_its_object() {
    let deployed = only(&[r#"resource "kubernetes_stateful_set_v1" "a" {; metadata { name = "a" }
        spec {; replicas = 3; template {; spec {
          container {; name = "a"; image = "hashicorp/vault:1.21.4"; args = ["server"]; }; }; }; }; }"#]);
    assert_eq!([said(&deployed.facts.nodes), said(&deployed.facts.version)], ["3", "1.21.4"]);
}

#[test]
fn plans_and_states_are_read_without_their_secrets() {
    for text in [PLAN, STATES[0], STATES[1]] {
        let deployed = find(&[("shown.json", text)]).remove(0);
        assert_eq!([said(&deployed.facts.nodes), said(&deployed.facts.version)], ["3", "1.21.4"]);
        assert_eq!(deployed.facts.zones.value(), Some(&3));
        assert!(deployed.facts.route.is_known() && check(&deployed).contains("health?standbyok=true ["));
        assert!(
            text.contains("CANARY-seal")
                && !deployed.configurations[0][0].source.text.contains("CANARY-seal")
        );
        assert!(!format!("{:?}{:?}", deployed.facts, deployed.assumptions).contains("CANARY"));
    }
}

#[test]
fn a_plan_wins_over_its_sources_and_they_fill_its_gaps() {
    let mut plan: serde_json::Value = serde_json::from_str(PLAN).unwrap();
    for resource in plan["resource_changes"].as_array_mut().unwrap() {
        if resource["change"]["after"].as_object_mut().unwrap().remove("user_data").is_some() {
            resource["change"]["after_unknown"]["user_data"] = true.into();
        }
    }
    let plan = ("plan.json", &*plan.to_string());
    assert!(find(&[plan])[0].unread[0].reason.contains("boot script"));
    let root = "module \"cluster\" { source = \"./m\" }; resource \"aws_subnet\" \"private\" {}";
    let found = find(&[plan, ("main.tf", root), ("m/main.tf", GROUP)]);
    let [Deployed { facts, .. }] = &found[..] else { panic!() };
    assert_eq!([said(&facts.nodes), said(&facts.version)], ["3", "1.19.0"]);
}

#[test]
fn the_files_that_provisioners_copy_are_followed() {
    let machine = r#"resource "hcloud_server" "a" {; count = 3
        provisioner "file" {; source = "../a.hcl"; destination = "/etc/a.hcl"; }
        provisioner "remote-exec" { inline = ["vault server -config=/etc/a.hcl"] }; }"#;
    let found =
        find(&[("p/main.tf", machine), ("a.hcl", "listener \"tcp\" {};storage \"raft\" {}")]).remove(0);
    assert!(said(&found.facts.nodes) == "3" && !found.configurations[0][0].is_uncertain);
    assert!(found.paths().any(|path| path.ends_with("a.hcl")));
}

#[test]
fn the_limits_of_a_group_win_over_its_present_capacity() {
    let raised = STATES[0].replace("\"min_size\": 3", "\"min_size\": 5");
    assert_eq!(sizes(&[("shown.json", &raised)]), ["5"]);
}

#[test]
fn a_check_that_may_not_decide_where_requests_go_is_a_guess() {
    let whole = [GROUP, TARGETS, ATTACHMENT].concat();
    for (from, to, reason) in [
        ("aws_lb_listener", "other", "no listener"),
        ("port = 8200", "port = 443", "asks a port"),
        ("path = \"/v1/sys/health\"", "port = data.a.b.c", "`port`"),
    ] {
        let route = only(&[&whole.replace(from, to)]).facts.route;
        assert!(matches!(&route, Fact::Guessed(_, own) if own.contains(reason)), "{route:?}");
    }
    let is_read = |address: &str, port| {
        let boot = BOOT.replace("tls_disable", &format!("address = \"{address}\"; tls_disable"));
        find(&[("p/main.tf", &whole.replace("8200", port)), ("p/boot.tpl", &boot)])[0].facts.route.is_known()
    };
    assert!(
        is_read("0.0.0.0:443", "443")
            && !is_read("0.0.0.0:443", "8200")
            && !is_read("127.0.0.1:8200", "8200")
    );
}

fn findings(deployed: &Deployed) -> String {
    let mut all = Vec::new();
    crate::rules::check(&mut deployed.facts.clone(), &deployed.operations.details, None, &mut all);
    let of_groups = all.iter().filter(|finding| finding.code.name().starts_with("group-"));
    of_groups
        .map(|finding| format!("{} {:?}", finding.code.name(), finding.harm))
        .collect::<Vec<_>>()
        .join(", ")
}

#[test]
fn a_group_must_not_replace_sound_nodes() {
    let with = |kind: &str, query: &str, seal: &str| {
        let group = GROUP.replace("var.nodes;", &format!("var.nodes; health_check_type = {kind};"));
        let text = group + &TARGETS.replace("sys/health", &format!("sys/health{query}")) + ATTACHMENT;
        find(&[("p/main.tf", &text), ("p/boot.tpl", &BOOT.replace("storage", &format!("{seal};storage")))])
            .remove(0)
    };
    for (kind, query, seal, expected) in [
        ("\"ELB\"", "", "", "group-replaces-standbys LosesData"),
        ("\"ELB\"", "?standbyok=true", "", "group-replaces-sealed LosesData"),
        ("\"ELB\"", "?standbyok=true", "seal \"awskms\" {}", "group-replaces-sealed LosesData"),
        ("\"ELB\"", "?standbyok=true&sealedcode=200", "", "group-replaces-leaderless LosesData"),
        ("\"ELB\"", "?standbyok=true&sealedcode=200&haunhealthycode=200", "", ""),
        ("\"ELB\"; suspended_processes = [\"ReplaceUnhealthy\"]", "", "", ""),
        ("\"EC2\"", "", "", ""),
    ] {
        assert_eq!(findings(&with(kind, query, seal)), expected, "{kind} {query}");
    }
    let group = GROUP.replace("var.nodes;", "var.nodes; health_check_type = \"ELB\";");
    let targets =
        TARGETS.replace("sys/health", "sys/health?perfstandbyok=true&sealedcode=200&haunhealthycode=200");
    let count = |version| {
        only(&[&group.replace("1.19.0", version), &targets, ATTACHMENT]).operations.details.group_checks.len()
    };
    assert_eq!([count("1.19.0"), count("1.19.0+ent")], [1, 0]);
    let undecided = with("data.a.b.c", "", "");
    assert!(
        !undecided.operations.details.group_checks[0].1.is_certain()
            && undecided.unread[0].reason.contains("may replace")
    );
}

#[test]
fn the_groups_of_google_and_azure_have_checks_of_their_own() {
    let google = only(&[r#"
        resource "google_compute_instance_template" "a" { metadata_startup_script = BOOT }
        resource "google_compute_region_instance_group_manager" "a" {; target_size = 3
          distribution_policy_target_shape = "ANY_SINGLE_ZONE"; named_port {; name = "api"; port = 8200; }
          auto_healing_policies { health_check = google_compute_health_check.a.id }
          version { instance_template = google_compute_instance_template.a.id }; }
        resource "google_compute_health_check" "a" {
          https_health_check {; port_name = "api"; request_path = "/v1/sys/health"; }; }"#]);
    let azure = only(&[r#"
        resource "azurerm_linux_virtual_machine_scale_set" "a" {; instances = 3; custom_data = BOOT
          upgrade_mode = "Rolling"
          health_probe_id = azurerm_lb_probe.a.id; automatic_instance_repair { enabled = true }; }
        resource "azurerm_lb_probe" "a" {; protocol = "Https"; request_path = "/v1/sys/health"; }"#]);
    assert_eq!([findings(&google), findings(&azure)], ["group-replaces-standbys LosesData"; 2]);
    assert!(!google.facts.zones.is_known());
}

#[test]
fn machines_and_the_play_that_configures_them_are_one_deployment() {
    let play = ("a/site.yml", "- hosts: vault;  tasks:;  - copy: {src: v.hcl, dest: /etc/vault.d/vault.hcl}");
    let text = ("a/files/v.hcl", "listener \"tcp\" {};storage \"raft\" {}");
    let whole = [GROUP, TARGETS, ATTACHMENT].concat();
    let bare = &*whole.replace("user_data", "other");
    let found = find(&[play, text, ("p/main.tf", bare)]);
    let [one] = &found[..] else { panic!() };
    assert!(said(&one.facts.zones) == "3?" && check(one).ends_with("10s?") && !one.configurations.is_empty());
    let named =
        "resource \"aws_instance\" \"vault\" { count = 2 }; resource \"aws_instance\" \"vault_bastion\" {}";
    assert_eq!(sizes(&[play, text, ("dev/main.tf", named), ("prod/main.tf", bare)]), ["2?", "5?"]);
    let listed = |hosts| said(&find(&[play, text, ("a/hosts", hosts), ("p/main.tf", named)])[0].facts.nodes);
    assert_eq!([listed("[vault];a;b"), listed("[vault];a;b;c")], ["2", "3?"]);
    assert_eq!(find(&[play, text, ("m/main.tf", &whole)]).len(), 2);
}

#[test]
fn the_values_of_a_release_may_be_a_set_of_files() {
    let release = r#"resource "helm_release" "a" {; chart = "hashicorp/vault"
        values = [for name in fileset(path.module, "v/*.yaml") : file(name)]; }"#;
    let first = ("p/v/a.yaml", "server: {ha: {enabled: true, replicas: 2}}");
    assert_eq!(sizes(&[("p/main.tf", release), first, ("p/v/b.yaml", "server: {ha: {replicas: 5}}")]), ["5"]);
}

#[test]
fn a_root_that_cannot_be_evaluated_is_named_and_its_script_gives_guesses() {
    let boot = format!("{BOOT}echo '0 * * * * root vault operator raft snapshot save /a' > /etc/cron.d/a");
    for root in [("p/main.tf.json", "{\"resource\": {}}"), ("p/main.tf", "resource = =")] {
        let mut found = find(&[root, ("p/boot.sh", &boot.replace("${release}", "1.21.4"))]).remove(0);
        assert!(found.unread[0].path.ends_with(root.0));
        crate::intake::operations::read_all(&found.installed, &[], &Tree::default(), &mut found.operations);
        let facts = crate::intake::operations::facts(&found.operations, "raft");
        assert!(matches!((facts.restarts, facts.backup), (Fact::Guessed(..), Fact::Guessed(..))));
    }
}

#[test]
fn a_size_that_a_policy_may_lower_is_a_guess() {
    let policy = r#"resource "aws_autoscaling_policy" "a" {
        autoscaling_group_name = aws_autoscaling_group.safe.name; }"#;
    let elastic = GROUP.replace("min_size = var", "min_size = 1; desired_capacity = var");
    let nodes = |parts: &[&str]| said(&only(parts).facts.nodes);
    assert_eq!([nodes(&[&elastic]), nodes(&[GROUP, policy]), nodes(&[&elastic, policy])], ["5", "5", "5?"]);
}
