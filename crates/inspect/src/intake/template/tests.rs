//! Templates of each language, with and without variables.

use super::*;
use crate::intake::Source;
use crate::intake::server::ServerText;
use proptest::prelude::*;
use serde_json::{Value, json};

fn rendered(template: &str, variables: &Value) -> ServerText {
    render(&Source::whole("t".into(), template), variables.as_object().unwrap())
}

#[test]
fn variables_and_conditions_are_resolved() {
    let variables = json!({
        "backend": "raft", "off": "{{ x | default(false, true) }}", "app": { "port": 8200 },
        "is_raft": "{{ backend == 'raft' }}", "nobody": [],
    });
    for (template, text) in [
        ("a = \"{{ backend }}:{{ app['port'] }}\"", "a = \"raft:8200\""),
        ("a = {{ is_raft | bool | lower }}", "a = true"),
        ("{% if off %}\na\n{% elif backend in ['raft'] %}b{% else %}c{% endif %}", "\n\nb"),
        ("{% if x is defined and x %}a{% endif %}{# c\n #}", "\n"),
        ("{% for n in nobody %}a{% else %}b{% endfor %}", "b"),
        ("%{ if backend != \"raft\" ~}a%{ else }${app.port}%{ endif ~}", "8200"),
        ("<%= @backend %>", "raft"),
        ("{{ .app.port }}", "8200"),
        ("{% if 1 >= app.port %}a{% else %}b{% endif %}", "b"),
        ("{% set n = namespace(a=1) %}{% set n.a = 2 %}{{ n.a }}", "2"),
        ("a = ${PORT:-1}", "a = 1"),
        ("a = \"{{ GetPrivateIP }}\" b = \"pa$word\"", "a = \"{{ GetPrivateIP }}\" b = \"pa$word\""),
    ] {
        let result = rendered(template, &variables);
        assert_eq!(result.source.text, text);
        assert!(!result.is_uncertain && result.guessed_lines.is_empty(), "{template}");
    }
}

#[test]
fn what_no_file_decides_is_consistent_and_recorded() {
    for (template, text) in [
        ("{% if b == 'x' %}1{% endif %}{% if b == 'y' %}2{% endif %}", "1"),
        ("{% if tls %}1{% endif %}{% if not tls %}2{% endif %}", "1"),
        ("storage \"{{ b }}\" {", "storage \"raft\" {"),
        ("tls_disable = {{ t }}", "tls_disable = \"true\""),
        ("api_addr = \"https://$ip:8200\"", "api_addr = \"https://${unknown}:8200\""),
        ("cache_size = ${n}0", "cache_size = \"${unknown}\""),
        ("{{ more }}", ""),
        ("<% if @a -%>1<% else %>2<% end %>", "1"),
        ("{{ if .a }}1{{ else }}2{{ end }}", "1"),
        ("{% set l = [] %}{% set _ = l.append(1) %}{% if l %}1{% endif %}", ""),
        ("{% set a = b | int %}{% if a > 1 %}1{% endif %}", "1"),
        ("{% if 1 | strange %}1{% endif %}", "1"),
    ] {
        let result = rendered(template, &json!({}));
        assert_eq!(result.source.text, text);
        assert!(!result.assumptions.is_empty(), "{template}");
    }
}

#[test]
fn a_loop_over_the_peers_counts_them() {
    let variables = json!({ "groups": { "vault": ["a", "b", "c", "d", "e"] } });
    let peers = |body: &str| {
        rendered(&format!("{{% for h in groups['vault'] %}}{body}{{% endfor %}}"), &variables).peers
    };
    assert_eq!(peers("retry_join { leader_api_addr = \"{{ h }}\" }").map(|peers| peers.value), Some(5));
    assert_eq!(peers("listener \"tcp\" {}"), None);
}

#[test]
fn repeated_and_included_lines_keep_their_places() {
    let main = Source::whole(
        "t".into(),
        "{% for n in [1, 2] -%}\n a = {{ n }}\n{% endfor %}\n{% include 'i' %}\nb = 1",
    );
    let included = Source::whole("i".into(), "{# c #}\nc = 1\n");
    let texts =
        jinja::render(&main, &jinja::Scope::default(), &[("i".into(), &included)]).unwrap().server_texts();
    let mut found = Vec::new();
    for ServerText { source, .. } in &texts {
        let lines = (1..).zip(source.text.lines()).filter(|(_, line)| !line.is_empty());
        found.extend(lines.map(|(number, line)| format!("{} {line}", source.location(number))));
    }
    assert_eq!(found, ["t:2 a = 1", "t:2 a = 2", "t:5 b = 1", "i:2 c = 1"]);
}

#[test]
fn variables_that_refer_to_themselves_end() {
    let result = rendered("a = {{ a }}", &json!({ "a": "{{ a }}{{ a }}" }));
    assert_eq!(result.source.text, "a = \"${unknown}\"");
}

#[test]
fn files_of_variables_are_read() {
    for (path, text) in [
        ("r/defaults/main.yml", "n: 5"),
        ("variables.tf", "variable \"n\" {\n  type = number\n  default = 5 # five\n}"),
        ("variables.tf", "variable \"n\" { default = 5 }"),
        ("prod.tfvars", "n = 5"),
        ("site.yml", "- hosts: all\n  vars:\n    n: 5"),
        ("hosts", "[vault]\na\n[vault:vars]\nn=5"),
    ] {
        assert_eq!(
            VariableFile::read(&Source::whole(path.into(), text)).unwrap().variables["n"],
            5,
            "{path}"
        );
    }
    assert!(VariableFile::read(&Source::whole("other.yml".into(), "n: 5")).is_none());
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn no_template_panics_or_moves_a_line(pieces in prop::collection::vec(prop::sample::select(vec![
        "{{", "}}", "{%", "%}", "${", "}", "<%", "%>", " if ", " else ", " end ", " for a in ", "a", "\"", "'", "(", ")",
        "[", "]", "|", ".", "=", "==", "é", "\n", "$", " not ", "#", "?", ":",
    ]), 0..40)) {
        let source = rendered(&pieces.concat(), &json!({ "a": ["{{ a }}", "é"] })).source;
let lines = |text: &str| text.split('\n').count();
prop_assert_eq!(source.location(lines(&source.text)).line, lines(&pieces.concat()));
    }
}
