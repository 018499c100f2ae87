//! Each way to deploy, with one step that can be followed and one that cannot.

use super::*;
use crate::intake::go_template;
use crate::intake::yaml_tree::Node;
use crate::intake::{Fact, Source};
use proptest::prelude::*;

const OFFICIAL: &str = "https://helm.releases.hashicorp.com";
const RAFT: &str = "server: { ha: { enabled: true, replicas: 3, raft: { enabled: true } } }";
const FIVE: &str = "server: { ha: { replicas: 5 } }";
const UMBRELLA: &str = "name: safe\ndependencies:\n\
    - { name: vault, alias: store, version: 0.29.1, repository: 'OFFICIAL', condition: store.enabled }";
const REPOSITORY: &str = "kind: HelmRepository\nmetadata: { name: makers }\nspec: { url: 'OFFICIAL' }";
const RELEASE: &str = "kind: HelmRelease
metadata: { name: vault }
spec:
  chart: { spec: { chart: vault, version: 0.29.1, sourceRef: { kind: HelmRepository, name: makers } } }
  values: { RAFT }
";
const SERVERS: &str = "apiVersion: apps/v1
kind: StatefulSet
metadata: { name: safe }
spec:
  replicas: 3
  selector: { matchLabels: { app: safe } }
  template:
    metadata: { labels: { app: safe } }
    spec:
      volumes: [{ name: config, configMap: { name: settings } }]
      containers:
        - name: main
          image: hashicorp/vault:1.21.4
          args: [server, -config=/config/main.hcl]
          volumeMounts: [{ name: config, mountPath: /config }]
";
const SETTINGS: &str = r#"apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data:
  main.hcl: |
    listener "tcp" { tls_disable = 1 }
    storage "raft" { path = "/data" }
"#;

fn deployed(files: &[(&str, &str)]) -> Vec<Deployed> {
    let filled = |text: &str| text.replace("OFFICIAL", OFFICIAL).replace("RAFT", RAFT).replace("FIVE", FIVE);
    find(&files.iter().map(|(path, text)| Source::whole(path.into(), &filled(text))).collect(), &[])
}

/// The environment or the file of each deployment, and its nodes if they were read.
fn nodes(files: &[(&str, &str)]) -> String {
    let summary = |one: &Deployed| {
        let name = one.environment.clone().unwrap_or(one.location.file.display().to_string());
        format!("{name} {}", one.facts.nodes.known().map_or("?".into(), u8::to_string))
    };
    deployed(files).iter().map(summary).collect::<Vec<_>>().join(", ")
}

fn application(spec: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{ name: safe }}\nspec: {{ {spec} }}"
    )
}

fn unit(spec: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{ name: apps }}\nspec: {{ {spec} }}"
    )
}

#[test]
fn values_of_an_environment_override_the_shared_ones() {
    let five = RAFT.replace('3', "5");
    assert_eq!(nodes(&[("values.yaml", RAFT)]), "values.yaml 3");
    assert_eq!(nodes(&[("values.yaml", RAFT), ("values-prod.yaml", &five)]), "values-prod.yaml 5");
    assert_eq!(
        nodes(&[("values.yaml", RAFT), ("values-dev.yaml", &five)]),
        "values-dev.yaml 5, values.yaml 3"
    );
    let layered = deployed(&[("values.yaml", RAFT), ("values-prod.yaml", FIVE)]).remove(0).facts;
    assert!(matches!(layered.nodes, Fact::Guessed(5, _)) && matches!(layered.storage, Fact::Guessed(..)));
}

#[test]
fn other_applications_are_not_taken() {
    for text in [
        "server: { replicas: 3 }\nredis: {}",
        "global: { externalVaultAddr: a, tlsDisable: true }",
        "a: [",
        "kind: HelmRelease\nmetadata: { name: mesh }\n\
         spec: { values: { a: { server: { dataStorage: {} } } } }",
    ] {
        assert_eq!(nodes(&[("vault/values.yaml", text)]), "", "{text}");
    }
    let client = "apiVersion: external-secrets.io/v1\nkind: SecretStore\nspec: { provider: { vault: {} } }";
    let wiki = "backup: { enabled: true, schedule: '0 * * * *' }";
    let found =
        deployed(&[("vault/values.yaml", RAFT), ("wiki/values.yaml", wiki), ("wiki/store.yaml", client)]);
    assert_eq!((found[0].files.len(), found[0].understood.len()), (1, 2));
}

#[test]
fn values_that_another_tool_installs_start_no_release() {
    let tree = Tree::of(&[("values.yaml", RAFT)]);
    assert!(find(&tree, &find(&tree, &[])).is_empty());
}

#[test]
fn argo_cd_lays_files_under_values_under_parameters() {
    for (helm, expected) in [
        ("", "3"),
        ("values: 'FIVE'", "5"),
        ("values: 'FIVE', valuesObject: { ui: {} }", "3"),
        ("values: 'FIVE', parameters: [{ name: server.ha.replicas, value: '7' }]", "7"),
        ("valueFiles: [$own/a/v.yaml, $own/a/gone.yaml]", "?"),
        ("valueFiles: [$own/a/v.yaml, $own/a/gone.yaml], ignoreMissingValueFiles: true", "3"),
    ] {
        let chart =
            format!("repoURL: 'OFFICIAL', chart: vault, helm: {{ valueFiles: [$own/a/v.yaml], {helm} }}");
        let app = application(&format!("sources: [{{ {chart} }}, {{ ref: own }}]"));
        assert_eq!(
            nodes(&[("apps/app.yaml", &app), ("a/v.yaml", RAFT)]),
            format!("a/v.yaml {expected}"),
            "{helm}"
        );
    }
}

#[test]
fn an_application_set_gives_a_deployment_for_each_element() {
    for (generator, name) in [
        ("list: { elements: [{ site: east }, { site: west }] }", "{{ .site }}"),
        ("git: { directories: [{ path: 'sites/*' }] }", "{{path.basename}}"),
    ] {
        let set = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nspec:\n  \
             generators: [{{ {generator} }}]\n  \
             template:\n    metadata: {{ name: '{name}' }}\n    \
             spec: {{ source: {{ repoURL: a, path: chart, \
             helm: {{ valueFiles: ['../sites/{name}/v.yaml'] }} }} }}"
        );
        let found = nodes(&[
            ("set.yaml", &set),
            ("chart/Chart.yaml", UMBRELLA),
            ("chart/values.yaml", "store: { RAFT }"),
            ("sites/east/v.yaml", "store: { FIVE }"),
            ("sites/west/v.yaml", "# As the chart has it."),
        ]);
        assert_eq!(found, "sites/east/v.yaml 5, sites/west/v.yaml 3", "{generator}");
    }
}

#[test]
fn an_umbrella_chart_has_its_values_under_the_alias() {
    let found = nodes(&[
        ("Chart.yaml", UMBRELLA),
        ("values.yaml", "store: { RAFT }"),
        ("values-prod.yaml", "store: { FIVE }"),
        ("values-qa.yaml", "vault: { FIVE }"),
        ("values-dev.yaml", "store: { enabled: false }"),
    ]);
    assert_eq!(found, "values-prod.yaml 5, values-qa.yaml 3");
}

#[test]
fn a_copy_of_the_chart_needs_something_that_installs_it() {
    let files = [
        ("install.sh", "helm install vault ./copy --set server.ha.replicas=5"),
        (
            "copy/Chart.yaml",
            "name: vault\nversion: 0.29.1\nsources: [https://github.com/hashicorp/vault-helm]",
        ),
        ("copy/values.yaml", RAFT),
        ("copy/templates/server-statefulset.yaml", ""),
    ];
    assert_eq!([nodes(&files), nodes(&files[1..])], ["copy/values.yaml 5", "copy/values.yaml ?"]);
}

#[test]
fn another_chart_is_unread_until_its_output_is_given() {
    let app = application("source: { repoURL: 'https://charts.example.com', chart: vault }");
    let found = deployed(&[("app.yaml", &app)]).remove(0);
    assert!(
        found.facts.nodes == Fact::Unknown
            && found.unread[0].reason.contains("`argocd app manifests safe > ")
    );
    let output = format!("---\n# Source: a\n{SERVERS}---\n{SETTINGS}");
    assert_eq!(nodes(&[("app.yaml", &app), ("rendered.yaml", &output)]), "app.yaml 3");
    let live =
        SERVERS.replace("{ name: safe }", "{ name: safe, uid: a }").replace("replicas: 3", "replicas: 2");
    assert_eq!(nodes(&[("app.yaml", &app), ("rendered.yaml", &output), ("live.yaml", &live)]), "app.yaml 2");
}

#[test]
fn flux_substitutes_only_what_is_known() {
    let release = RELEASE.replace("RAFT", &RAFT.replace('3', "'${COUNT:=3}'"));
    for (post_build, expected) in [
        ("substitute: { OTHER: a }", "prod 3"),
        ("substitute: { COUNT: '7' }", "prod 7"),
        ("substituteFrom: [{ kind: ConfigMap, name: sizes }]", "prod 5"),
        ("substituteFrom: [{ kind: ConfigMap, name: sizes }, { kind: Secret, name: gone }]", "prod ?"),
    ] {
        let found = nodes(&[
            ("clusters/prod/apps.yaml", &unit(&format!("path: ./apps, postBuild: {{ {post_build} }}"))),
            ("clusters/prod/sizes.yaml", "kind: ConfigMap\nmetadata: { name: sizes }\ndata: { COUNT: '5' }"),
            ("clusters/dev/sizes.yaml", "kind: ConfigMap\nmetadata: { name: sizes }\ndata: { COUNT: '1' }"),
            ("apps/release.yaml", &release),
            ("apps/repository.yaml", REPOSITORY),
        ]);
        assert_eq!(found, expected, "{post_build}");
    }
}

#[test]
fn flux_takes_values_from_generated_config_maps() {
    for (more, expected) in [
        ("", "3"),
        ("values: { FIVE }", "5"),
        (
            "postRenderers: [{ kustomize: { \
             patches: [{ patch: '{ kind: StatefulSet, spec: { replicas: 1 } }' }] } }]",
            "?",
        ),
    ] {
        let from = format!("valuesFrom: [{{ kind: ConfigMap, name: own }}]\n  {more}");
        let found = nodes(&[
            (
                "kustomization.yaml",
                "resources: [r.yaml]\nconfigMapGenerator: [{ name: own, files: [values.yaml=v.yaml] }]",
            ),
            ("r.yaml", &format!("{REPOSITORY}\n---\n{}", RELEASE.replace("values: { RAFT }", &from))),
            ("v.yaml", RAFT),
        ]);
        assert_eq!(found, format!("r.yaml {expected}"), "{more}");
    }
}

fn overlay(text: &str) -> Deployed {
    let mut found = deployed(&[
        ("base/kustomization.yaml", "resources: [servers.yaml, settings.yaml]"),
        ("base/servers.yaml", SERVERS),
        ("base/settings.yaml", SETTINGS),
        ("large/kustomization.yaml", "kind: Component\nreplicas: [{ name: safe, count: 7 }]"),
        ("prod/main.hcl", "listener \"tcp\" {}\nstorage \"consul\" {}"),
        ("prod/kustomization.yaml", &format!("resources: [../base, ../prod]\n{text}")),
    ]);
    assert_eq!(found.len(), 1, "{text}");
    found.remove(0)
}

#[test]
fn overlays_change_their_base() {
    let json = "patch: '[{ op: replace, path: /spec/replicas, value: 5 }]'";
    for (text, expected) in [
        ("replicas: [{ name: other, count: 5 }]", Some(3)),
        ("namePrefix: a-\nreplicas: [{ name: safe, count: 5 }]", Some(5)),
        ("components: [../large]", Some(7)),
        (
            "patches: [{ patch: '{ kind: StatefulSet, metadata: { name: safe }, spec: { replicas: 5 } }' }]",
            Some(5),
        ),
        (&format!("patches: [{{ target: {{ name: 'sa.*' }}, {json} }}]"), Some(5)),
        (&format!("patches: [{{ target: {{ labelSelector: a=b }}, {json} }}]"), Some(3)),
        ("patches: [{ path: gone.yaml }]", None),
        ("replacements: [{ targets: [{ select: { name: safe }, fieldPaths: [spec.replicas] }] }]", None),
    ] {
        let found = overlay(text);
        assert_eq!(found.facts.nodes.known().copied(), expected, "{text}");
        let has_command =
            found.unread.iter().any(|file| file.reason.contains("kustomize build --enable-helm prod"));
        assert_eq!(has_command, expected.is_none(), "{text}");
    }
    let found = overlay(
        "nameSuffix: -a\nimages: [{ name: hashicorp/vault, newTag: 1.20.1 }]\n\
         configMapGenerator: [{ name: settings, behavior: replace, files: [main.hcl] }]",
    );
    assert_eq!(found.facts.version.known().unwrap(), "1.20.1");
    assert!(found.configurations[0][0].source.file.ends_with("prod/main.hcl"));
}

#[test]
fn production_stays_when_staging_is_made_from_it() {
    let found = nodes(&[
        ("prod/kustomization.yaml", "resources: [all.yaml]"),
        ("prod/all.yaml", &format!("{SERVERS}---\n{SETTINGS}")),
        ("staging/kustomization.yaml", "resources: [../prod]\nreplicas: [{ name: safe, count: 1 }]"),
    ]);
    assert_eq!(found, "prod/all.yaml 3, staging/kustomization.yaml 1");
}

#[test]
fn manifests_are_linked_by_name_within_an_environment() {
    let has_configuration = |path| {
        let found = deployed(&[("prod/sets/a.yaml", SERVERS), (path, SETTINGS)]);
        found.iter().flat_map(|one| one.configurations.concat()).any(|text| text.source.file.ends_with(path))
    };
    assert_eq!(
        ["prod/maps/a.yaml", "maps/a.yaml", "dev/maps/a.yaml"].map(has_configuration),
        [true, true, false]
    );
}

#[test]
fn the_other_front_ends_of_helm_are_followed() {
    let helmfile = "repositories: [{ name: h, url: 'OFFICIAL' }]\n\
        environments: { prod: { values: [{ count: 5 }] }, dev: { values: [{ count: 1 }] } }\n---\n\
        releases:\n- name: a\n  chart: h/vault\n  values: [v.yaml]\n  \
        set:\n  - name: server.ha.replicas\n    value: {{ .Values.count }}";
    let fleet = "helm: { chart: vault, repo: 'OFFICIAL', valuesFiles: [v.yaml] }\n\
        targetCustomizations: [{ name: prod, helm: { values: { FIVE } } }]";
    let inflated =
        "helmCharts: [{ name: vault, repo: 'OFFICIAL', valuesFile: v.yaml, valuesInline: { FIVE } }]";
    let script = "N=5\nhelm repo add h OFFICIAL\nhelm upgrade --install -n a vault h/vault \\\n  \
        --set \"server.ha.replicas=$N\" -f \"$(dirname $0)/v.yaml\"";
    for (path, text, expected) in [
        ("helmfile.yaml", helmfile, "dev 1, prod 5"),
        ("fleet.yaml", fleet, "default 3, prod 5"),
        ("kustomization.yaml", inflated, "v.yaml 5"),
        ("kustomization.yaml", &format!("{inflated}\nreplicas: [{{ name: vault, count: 1 }}]"), "v.yaml ?"),
        ("up.sh", script, "v.yaml 5"),
        ("up.sh", &format!("{script} \"$@\""), "v.yaml ?"),
        ("up.sh", &format!("test -f small && N=1\n{script}"), "v.yaml ?"),
    ] {
        assert_eq!(nodes(&[(path, text), ("v.yaml", RAFT)]), expected, "{text}");
    }
    let k3s = "kind: HelmChart\nmetadata: { name: a }\n\
        spec: { chart: vault, repo: 'OFFICIAL', valuesContent: 'RAFT' }";
    let config = "kind: HelmChartConfig\nmetadata: { name: a }\nspec: { valuesContent: 'FIVE' }";
    assert_eq!(nodes(&[("a.yaml", k3s), ("b.yaml", config)]), "a.yaml 5");
}

#[test]
fn the_configuration_can_be_edited_wherever_the_values_stand() {
    let values = "server:\n  standalone:\n    config: |\n      storage \"file\" { path = \"/a\" }";
    for (before, columns) in [
        ("", 0),
        ("vault:\n", 2),
        ("kind: HelmRelease\nmetadata: { name: vault }\nspec:\n  values:\n", 4),
        ("kind: Application\nspec:\n  source:\n    chart: vault\n    helm:\n      values: |\n", 8),
        ("releases:\n- chart: hashicorp/vault\n  values:\n  - other.yaml\n  -\n", 4),
    ] {
        let lines = values.lines().flat_map(|line| [" ".repeat(columns), line.into(), "\n".into()]);
        let found = deployed(&[("vault/a.yaml", &(before.to_owned() + &lines.collect::<String>()))]);
        let config = &found[0].configurations[0][0].source;
        let expected = (before.lines().count() + 4, columns + 6, true);
        assert_eq!((config.first_line, config.indent, config.is_editable), expected, "{before}");
    }
}

#[test]
fn a_backup_that_no_kustomization_lists_is_a_guess() {
    let job = "apiVersion: batch/v1\nkind: CronJob\nmetadata: { name: copy }\n\
        spec: { schedule: '0 * * * *', jobTemplate: { spec: { template: { spec: { containers: [{ \
        name: a, image: a, env: [{ name: VAULT_ADDR, value: 'http://vault-active:8200' }], \
        command: [sh, -c, 'vault operator raft snapshot save a && aws s3 cp a s3://b/$(date +%s)'] }] }}}}}";
    let is_read = |resources| {
        let release = format!("{REPOSITORY}\n---\n{RELEASE}");
        let found =
            deployed(&[("kustomization.yaml", resources), ("r.yaml", &release), ("job.yaml", job)]).remove(0);
        let backup =
            found.facts.backup.or(crate::intake::operations::facts(&found.operations, "raft").backup);
        backup.value().map(|_| backup.is_known())
    };
    assert_eq!(
        ["resources: [r.yaml, job.yaml]", "resources: [r.yaml]"].map(is_read),
        [Some(true), Some(false)]
    );
}

#[test]
fn a_resource_of_bank_vaults_counts_once_wherever_it_stands() {
    let head = "apiVersion: vault.banzaicloud.com/v1alpha1, kind: Vault, metadata: { name: safe }";
    let spec = "spec: { size: 5, image: 'hashicorp/vault:1.21.4' }";
    let owned = SERVERS.replace("{ name: safe }", "{ ownerReferences: [{ kind: Vault, name: safe }] }");
    assert_eq!(nodes(&[("a.yaml", &format!("{owned}---\n{{ {head}, {spec} }}"))]), "a.yaml 5");
    let values = format!("rawResources: {{ a: {{ {head}, spec: {{ {spec} }} }} }}");
    let release = RELEASE.replace("chart: vault", "chart: app-template").replace("RAFT", &values);
    assert_eq!(nodes(&[("a.yaml", &release)]), "a.yaml 5");
}

#[test]
fn values_that_a_loop_passes_on_are_a_guess() {
    let source = application("source: { repoURL: a, chart: '{{ .chart }}' }");
    let found = nodes(&[
        ("Chart.yaml", "name: apps"),
        ("templates/apps.yaml", &["{{ range .Values.apps }}", &source, "{{ end }}"].join("\n")),
        ("values.yaml", "apps: [{ chart: vault, values: { RAFT } }]"),
    ]);
    assert_eq!(found, "values.yaml ?");
}

#[test]
fn the_output_of_the_advised_command_replaces_only_its_own_source() {
    let release =
        RELEASE.replace("{ name: vault }", "{ name: safe }") + "  valuesFrom: [{ kind: Secret, name: a }]";
    let mut files = vec![("east/r.yaml", &*release), ("west/r.yaml", &release), ("repo.yaml", REPOSITORY)];
    assert!(deployed(&files)[1].unread[0].reason.contains("`helm get manifest safe > rendered-west-r.yaml`"));
    let output = format!("---\n# Source: a\n{SERVERS}---\n{SETTINGS}");
    files.push(("rendered-west-r.yaml", &output));
    assert_eq!(nodes(&files), "east/r.yaml ?, west/r.yaml 3");
}

#[test]
fn templates_say_where_they_were_not_evaluated() {
    let source = |text| Source::whole("a".into(), text);
    let context = Node::from_json(
        &serde_json::json!({ "Values": { "a": false, "b": { "c": 1 } } }),
        &source("").location(1),
    );
    for (template, expected, gap) in [
        ("{{ if .Values.a }}x\n{{ else if not .Values.z }}y{{ else }}z{{ end }}", "\ny", None),
        ("{{ with .Values.b }}{{ .c | quote }}{{ end }} {{ .Values.z | default 2 }}", "\"1\" 2", None),
        ("a: {{ include \"a\" . }}", "a: ${…}", None),
        ("\n{{ if env \"A\" }}x{{ else }}y{{ end }}", "\nx", Some(2)),
        ("a: {{ toYaml .Values.b }}", "a: ", Some(1)),
    ] {
        let rendered = go_template::render(&source(template), &context);
        assert_eq!((&*rendered.source.text, rendered.gap.map(|place| place.line)), (expected, gap));
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        cases: 64,
        ..ProptestConfig::default()
    })]
    #[test]
    fn no_text_panics(text in r#"(\{\{|\}\}|if |else|end|\$\{|\(|\)|\||é|"|\\|\n|=|/|\*| -f |\.a| ){0,16}"#) {
        let source = Source::whole("a".into(), &text);
        let rendered = go_template::render(&source, &Node::empty_map(&source.location(1))).source.text;
        prop_assert_eq!(rendered.matches('\n').count(), text.matches('\n').count());
        deployed(&[
            ("a.sh", &format!("helm install vault h/vault {text}")),
            ("unit.yaml", &unit("path: apps, postBuild: { substitute: { a: b } }")),
            ("apps/a.yaml", &format!("{RELEASE}  releaseName: '{text}'")),
            ("b.yaml", &application(&format!("source: {{ repoURL: a, path: '{text}' }}"))),
        ]);
    }
}

#[test]
fn another_repository_may_have_the_same_path() {
    let of = |url: &str, path: &str| application(&format!("source: {{ repoURL: '{url}', path: {path} }}"));
    let root = of("https://example.com/team/ours", "apps");
    for (url, is_read) in [("git@example.com:team/ours.git", true), ("https://example.com/team/other", false)]
    {
        let matched = of(url, "vault");
        let files = [("root.yaml", &*root), ("apps/a.yaml", &matched), ("vault/a.yaml", SERVERS)];
        assert_eq!(deployed(&files)[0].facts.nodes.is_known(), is_read, "{url}");
    }
}

#[test]
fn a_budget_that_is_not_listed_leaves_its_risk_open() {
    let service = "kind: Service\nmetadata: { name: safe }\nspec: { selector: { app: safe } }";
    let servers = [SERVERS, SETTINGS, service].join("---\n");
    let budget = "kind: PodDisruptionBudget\nmetadata: { name: safe }\n\
                  spec: { maxUnavailable: 1, selector: { matchLabels: { app: safe } } }";
    for (list, is_open) in [("resources: [a.yaml]", true), ("resources: [a.yaml, b.yaml]", false)] {
        let found = deployed(&[("kustomization.yaml", list), ("a.yaml", &servers), ("b.yaml", budget)]);
        assert_eq!(found[0].unread.iter().any(|file| file.reason.contains("no-budget")), is_open);
    }
}

#[test]
fn a_binding_moves_with_its_account() {
    let source = |text| Source::whole("a.yaml".into(), text);
    let objects = "kind: ServiceAccount\nmetadata: { name: a, namespace: old }\n---\n\
                   kind: RoleBinding\nsubjects: [{ kind: ServiceAccount, name: a, namespace: old }]";
    let mut bundle = bundle::Bundle::of_text(&source(objects)).unwrap();
    let spec = &files::documents(&source("namespace: new")).unwrap()[0];
    transform::apply(spec, "".as_ref(), &ReleaseFiles::of(&Tree::from_iter([source("")])), &mut bundle);
    assert_eq!(bundle.objects[1].node.list("subjects")[0].text("namespace"), Some("new"));
}

#[test]
fn a_suspended_release_may_run_with_other_values() {
    let suspended = format!("{RELEASE}  suspend: true");
    assert_eq!(nodes(&[("a.yaml", &suspended), ("b.yaml", REPOSITORY)]), "a.yaml ?");
}
