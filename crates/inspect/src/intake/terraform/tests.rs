//! Expressions, templates and modules.

use super::*;
use crate::intake::{Source, Tree};
use proptest::prelude::*;

/// Each expression with the JSON that `tofu console` gives for it.
const RESULTS: &str = r#"1 + 2 * 3 - 4 / 2 -> 5
10 - 3 - 2 -> 5
!false && false -> false
!true || true ? 1 : 2 -> 1
1 < 2 && 3 % 2 == 1 ? "a" : "b" -> "a"
false ? 1 : true ? 2 : 3 -> 2
[for i, x in ["a", "b"] : "${x}${i}" if i > 0] -> ["b1"]
{ for k, v in toset(["b", "a", "b"]) : k => upper(v) } -> {"a":"A","b":"B"}
{ for x in [1, 2, 3] : x % 2 => x... } -> {"0":[2],"1":[1,3]}
[{ a = [1, 2] }, { a = [3, 4] }][*].a[0] -> [1,3]
[{ a = [1, 2] }, { a = [3, 4] }].*.a[0] -> [1,2]
[try({ a = 1 }.b, 2), can([][0]), lookup({ a = 1 }, "b", 3), coalesce("", null, "c")] -> [2,false,3,"c"]
merge([{ a = 1, b = 1 }, null, { b = 2 }]...) -> {"a":1,"b":2}
[element(range(3), 4), one([]), max(1, 3), ceil(3 / 2), index([4, 5], 5)] -> [1,null,3,2,1]
compact(distinct(flatten([["b", ""], slice(["b", "a", "c"], 0, 2)]))) -> ["b","a"]
format("%s-%02d%% %q", "n", 3, "x") -> "n-03% \"x\""
[replace("a-1", "/[0-9]/", "x"), substr("abcd", 1, 2), join("+", split(",", "a,b"))] -> ["a-x","bc","a+b"]
[base64encode("a"), base64decode(base64encode("a")), indent(1, "a\nb")] -> ["YQ==","a","a\n b"]
yamldecode(yamlencode({ a = [1, "2", true] })) -> {"a":[1,"2",true]}
"%{ for x in [1, 2] ~} ${x} %{~ endfor }$${a}%{ if 1 > 2 }b%{ else }c%{ endif }" -> "12${a}c""#;

fn only_stack(text: &str) -> Stack {
    stacks(&Tree::of(&[("main.tf", text)])).remove(0)
}

fn value(expression: &str, declarations: &str) -> Value {
    let stack = only_stack(&format!("resource \"a\" \"b\" {{\n  c = {expression}\n}}\n{declarations}"));
    stack.resources.last().map(|resource| resource.values.index(&"c".into())).unwrap_or_default()
}

#[test]
fn expressions_have_the_values_that_opentofu_gives_them() {
    for (expression, result) in RESULTS.lines().filter_map(|line| line.split_once(" -> ")) {
        assert_eq!(value(expression, "").to_json().to_string(), result, "{expression}");
    }
}

#[test]
fn what_is_unknown_stays_unknown() {
    for expression in [
        "var.a ? 3 : 5",
        "try(var.a.b, 3)",
        "coalesce(var.a, 3)",
        "lookup({ default = 1 }, terraform.workspace, 3)",
        "merge({ n = 3 }, var.a).n",
        "length(compact([var.a]))",
        "length(split(\",\", \"x${var.a}\"))",
        "length([for n in [1] : n if var.a])",
        "var.a == null",
        "unheard_of(3)",
        "file(\"/etc/hostname\")",
    ] {
        assert!(value(expression, "variable \"a\" {}").is_unknown(), "{expression}");
    }
}

#[test]
fn optional_attributes_get_their_defaults() {
    let variable = "variable \"a\" {\n type = object({ n = optional(number, 3), m = number })\n\
                    default = { m = \"2\" }\n}";
    assert_eq!(value("[var.a.n, var.a.m]", variable).to_json().to_string(), "[3,2]");
}

#[test]
fn a_rendered_line_is_where_the_template_has_it() {
    let template = Source::whole("t".into(), "a\r\n%{ if off ~}\r\nb\r\n%{ endif ~}\r\nc = ${c}\r\nd\r\n");
    let source = |c: Value| {
        render(&template, &Value::map([("off", false.into()), ("c", c)]))
            .source(&template.location(1))
            .unwrap()
    };
    assert_eq!(source(Value::default()).text, "a\n\n\n\nc = ${unknown}\nd\n");
    assert!(source("1".into()).is_editable && !source("1\n2".into()).is_editable);
}

#[test]
fn cycles_and_growth_end() {
    for step in ["[@, @]", "\"${@}${@}\"", "concat([@], [@])", "@"] {
        let local = |at: usize| format!("l{at} = {}\n", step.replace('@', &format!("local.l{}", at + 1)));
        for length in [35, 300] {
            value(
                "local.l0",
                &format!("locals {{\n{}l{length} = local.l0\n}}", (0..length).map(local).collect::<String>()),
            );
        }
    }
    let tree = Tree::of(&[
        ("main.tf", "module \"a\" { source = \"./m\" }"),
        ("m/m.tf", "module \"a\" { source = \"./\" }"),
    ]);
    assert!(!stacks(&tree)[0].skipped.is_empty());
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..Default::default()
    })]

    #[test]
    fn no_call_panics(
        name in "format|substr|slice|element|range|replace|indent|regex|join|lookup|try|yamldecode",
        arguments in prop::collection::vec(r#"0|-1|1e9|null|\[\]|\[1\]|\{\}|"[%é09ds/(]{0,5}""#, 0..4),
    ) {
        value(&format!("{name}({})", arguments.join(", ")), "");
    }
}

#[test]
fn an_object_keeps_the_core_group_and_gets_the_default_namespace() {
    let stack =
        only_stack("resource \"kubernetes_role\" \"a\" {\nmetadata {}\nrule { api_groups = [\"\"] }\n}");
    let role = objects::of_resource(&stack.resources[0]).remove(0);
    assert_eq!(role.list("rules")[0].list("apiGroups").len(), 1);
    assert_eq!(role.text("metadata.namespace"), Some("default"));
}

#[test]
fn a_sensitive_value_leaves_a_gap() {
    let variable = "variable \"a\" {\nsensitive = true\ndefault = { key = \"CANARY\", pins = [1234] }\n}";
    for secret in ["var.a.key", "upper(var.a.key)", "var.a.pins[0]", "sensitive(\"CANARY\")"] {
        let text = value(&format!("\"key_name = ${{{secret}}}\""), variable).written();
        assert_eq!(text, "key_name = ${unknown}", "{secret}");
    }
}
