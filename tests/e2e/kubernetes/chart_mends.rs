//! Applies the mends of `kube check` to the official Helm charts: the finding must go, and nothing else may
//! change. VAULTQUAKE_CHARTS names the folders of the charts, separated like PATH, and `helm` must be on
//! PATH. No cluster is needed. Without the variable the tests are ignored, because the charts are not part of
//! this project.

use crate::group::Group;
use crate::harness::{place, vaultquake};
use libtest_mimic::{Completion, Trial};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const CASES: &str = include_str!("chart_mends.yaml");

pub fn run_all(group: &mut Group) {
    let folders: Vec<PathBuf> =
        std::env::var_os("VAULTQUAKE_CHARTS").iter().flat_map(std::env::split_paths).collect();
    let is_ignored = folders.is_empty();
    let trial = Trial::ignorable_test(group.full_name("each_mend_changes_only_what_it_names"), move || {
        if is_ignored {
            return Ok(Completion::ignored_with("VAULTQUAKE_CHARTS names no chart"));
        }
        let wrong: Vec<String> = folders.iter().flat_map(|folder| failures(folder)).collect();
        if wrong.is_empty() { Ok(Completion::Completed) } else { Err(wrong.join("\n").into()) }
    });
    group.run(vec![trial.with_ignored_flag(is_ignored)]);
}

fn failures(folder: &Path) -> Vec<String> {
    let about: Value =
        serde_saphyr::from_str(&fs::read_to_string(folder.join("Chart.yaml")).unwrap()).unwrap();
    let name = about["name"].as_str().unwrap();
    let title = format!("{name} {}", about["version"].as_str().unwrap());
    let chart = Chart { folder, name, work: place(&title.replace(' ', "-")) };
    let file: Value = serde_saphyr::from_str(&CASES.replace("NAME", name)).unwrap();
    let values_of = |case: &Value| {
        let mut values = file["sound"].clone();
        let mut config = file["config"].as_str().unwrap().to_owned();
        if let [from, to] = texts(&case["config"])[..] {
            assert!(config.contains(from), "{from}");
            config = config.replacen(from, to, 1);
        }
        values["server"]["ha"]["raft"]["config"] = config.into();
        merge(&mut values, &case["values"]);
        values
    };
    assert_eq!(
        chart.render(&values_of(&Value::Null), &Value::Null).exit,
        Some(0),
        "the sound values on {title}"
    );
    let applies = |case: &&Value| {
        case["charts"].is_null() || texts(&case["charts"]).iter().any(|it| title.starts_with(it))
    };
    let cases = file["cases"].as_array().unwrap().iter().filter(applies);
    let failure = |case: &Value| {
        Some(format!("{title}, {}: {}", case["code"], chart.mend(case, values_of(case)).err()?))
    };
    cases.filter_map(failure).collect()
}

struct Chart<'c> {
    folder: &'c Path,
    name: &'c str,
    work: PathBuf,
}

struct Rendered {
    /// Every scalar of every object, by its path.
    leaves: BTreeMap<String, String>,
    findings: Vec<Value>,
    exit: Option<i32>,
}

impl Chart<'_> {
    fn render(&self, values: &Value, namespace_labels: &Value) -> Rendered {
        let values_file = self.work.join("values.json");
        let objects_file = self.work.join("objects.yaml");
        fs::write(&values_file, values.to_string()).unwrap();
        let mut helm = Command::new("helm");
        let output =
            helm.args(["template", self.name]).arg(self.folder).arg("--values").arg(&values_file).output();
        let output = output.expect("helm is on PATH");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let namespace =
            json!({ "kind": "Namespace", "metadata": { "name": "default", "labels": namespace_labels } });
        let objects = format!("{}\n---\n{namespace}\n", String::from_utf8(output.stdout).unwrap());
        fs::write(&objects_file, &objects).unwrap();
        let checked = vaultquake()
            .args(["kube", "check", "--format", "json", "--file"])
            .arg(objects_file)
            .output()
            .unwrap();
        let report: Value = serde_json::from_slice(&checked.stdout).unwrap();
        let mut leaves = BTreeMap::new();
        for object in serde_saphyr::from_multiple::<Value>(&objects).unwrap() {
            let name = format!("{}/{}", object["kind"], object["metadata"]["name"]).replace('"', "");
            flatten(name, &object, &mut leaves);
        }
        Rendered {
            leaves,
            findings: report["findings"].as_array().unwrap().clone(),
            exit: checked.status.code(),
        }
    }

    fn mend(&self, case: &Value, mut values: Value) -> Result<()> {
        let before = self.render(&values, &case["namespace"]);
        let found = before.findings.iter().filter(|it| it["code"] == case["code"]);
        let changes: Vec<&Value> = found.flat_map(|it| it["changes"].as_array().unwrap()).collect();
        changes.iter().for_each(|change| apply(change, &mut values));
        let after = self.render(&values, &case["namespace"]);
        let paths: BTreeSet<&String> = before.leaves.keys().chain(after.leaves.keys()).collect();
        let changed = paths.into_iter().filter(|path| before.leaves.get(*path) != after.leaves.get(*path));
        let unnamed: Vec<_> =
            changed.filter(|path| !texts(&case["changes"]).iter().any(|it| path.contains(it))).collect();
        let text_of = |rendered: &Rendered, part: &str| {
            rendered
                .leaves
                .iter()
                .filter(|(path, _)| path.contains(part))
                .map(|(_, it)| format!("{it} "))
                .collect::<String>()
        };
        let old_config = text_of(&before, "-config.data.");
        let new_config = text_of(&after, "-config.data.");
        let is_removed =
            |word: &str| changes.iter().any(|it| it["action"] == "remove-option") && word == "false";
        let words = old_config
            .split(|it: char| it.is_whitespace() || "{},".contains(it))
            .filter(|it| !is_removed(it));
        let mut lost: Vec<&str> = words.filter(|word| !new_config.contains(word)).collect();
        lost.extend(texts(&case["kept"]).into_iter().filter(|text| !text_of(&after, "").contains(text)));
        let is_left = after.findings.iter().any(|it| it["code"] == case["code"]);
        match () {
            () if changes.is_empty() => bail!("no such finding with changes: {}", json!(before.findings)),
            () if is_left || after.exit != Some(0) => bail!("after the mend: {}", json!(after.findings)),
            () if !unnamed.is_empty() => Err(format!("the mend also changes {unnamed:?}").into()),
            () if !lost.is_empty() => Err(format!("the mend loses {lost:?}").into()),
            () => Ok(()),
        }
    }
}

/// As a person would do it by the words of the mend.
fn apply(change: &Value, values: &mut Value) {
    let text = |key: &str| change[key].as_str().unwrap_or_default();
    let (parents, last) = text("key").rsplit_once('.').unwrap();
    let parent = parents.split('.').fold(values, |parent, key| &mut parent[key]);
    let config = parent[last].as_str().unwrap_or_default().to_owned();
    let is_option = |line: &&str| line.trim_start().starts_with(text("option"));
    let without_option = || config.lines().filter(|line| !is_option(line)).collect::<Vec<_>>().join("\n");
    let insert = |config: &str, added: &str| match text("block").split_once(' ') {
        Some((_, label)) => {
            let opening = config.find(label).and_then(|at| Some(at + config[at..].find('{')? + 1)).unwrap();
            format!("{}\n{added}\n{}", &config[..opening], &config[opening..])
        }
        None => format!("{config}\n{added}"),
    };
    match text("action") {
        "set" => merge(&mut parent[last], &change["value"]),
        "append" => parent[last].as_array_mut().unwrap().push(change["value"].clone()),
        "remove" => {
            parent.as_object_mut().unwrap().remove(last);
        }
        "add-text" => parent[last] = insert(&config, text("text")).into(),
        "remove-option" => parent[last] = without_option().into(),
        "move-option" => {
            parent[last] = insert(&without_option(), config.lines().find(is_option).unwrap()).into()
        }
        other => panic!("`{other}` needs a person"),
    }
}

/// As Helm merges values, except that a null within a mapping removes the key.
fn merge(into: &mut Value, other: &Value) {
    match (into, other) {
        (_, Value::Null) => {}
        (Value::Object(into), Value::Object(other)) => {
            other.iter().for_each(|(key, value)| merge(into.entry(key).or_insert(Value::Null), value));
            into.retain(|key, _| other.get(key) != Some(&Value::Null));
        }
        (into, other) => *into = other.clone(),
    }
}

/// An item of a list goes by its name if it has one, so that a new item does not move the others.
fn flatten(path: String, value: &Value, leaves: &mut BTreeMap<String, String>) {
    match value {
        Value::Null => {}
        Value::Object(fields) => {
            fields.iter().for_each(|(key, it)| flatten(format!("{path}.{key}"), it, leaves))
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                let name = item["name"].as_str().or(item["metadata"]["name"].as_str());
                flatten(format!("{path}.{}", name.map_or(index.to_string(), str::to_owned)), item, leaves);
            }
        }
        scalar => {
            leaves.insert(path, scalar.as_str().map_or(scalar.to_string(), str::to_owned));
        }
    }
}

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}
