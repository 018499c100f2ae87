//! Turns the tasks of Nomad's jobs into containers.

use super::container::{Container, Mount, Stack};
use super::project::folder;
use crate::intake::address::names_the_server;
use crate::intake::deployers::hosts::dockerfile::Image;
use crate::intake::deployers::hosts::installation;
use crate::intake::operations::{TURNED_OFF, Trigger, cron_schedule};
use crate::intake::shell::{Certainty, Shell, Text, UNKNOWN};
use crate::intake::tree::has_extension;
use crate::intake::yaml_tree::{Node, Value};
use crate::intake::{Fact, FileRole, Source, SourceLocation, TakenFile, Tree, terraform};
use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, ObjectKey, TraversalOperator};
use hcl_edit::structure::{Body, Structure};
use hcl_edit::template::{Element, Template};
use serde_json::Value as Json;
use std::path::Path;

const FOLDERS: [(&str, &str); 3] =
    [("NOMAD_TASK_DIR", "/local"), ("NOMAD_SECRETS_DIR", "/secrets"), ("NOMAD_ALLOC_DIR", "/alloc")];

/// One stack for each job. It also has the periodic jobs of its folder, which may make its backups.
pub fn stacks(tree: &Tree) -> Vec<Stack> {
    let is_job = |source: &&Source| {
        has_extension(&source.file, &["nomad", "hcl", "job"])
            && source.text.lines().any(|line| line.starts_with("job "))
            && names_the_server(&source.text)
    };
    let jobs = tree.sources().filter(is_job).filter_map(|source| job(source, tree));
    let (periodic, others): (Vec<Node>, Vec<Node>) = jobs.partition(|job| job.get("periodic").is_some());
    let stack = |job: &Node| {
        let beside =
            periodic.iter().filter(|other| folder(&other.location.file) == folder(&job.location.file));
        Stack {
            by: "a Nomad job",
            containers: [job].into_iter().chain(beside).flat_map(|job| containers(job, tree)).collect(),
            files: vec![TakenFile::new(&job.location.file, FileRole::NomadJob)],
            ..Stack::default()
        }
    };
    others.iter().map(stack).collect()
}

fn job(source: &Source, tree: &Tree) -> Option<Node> {
    let body = terraform::File::parse(source).ok()?.body;
    let mut context = Json::from_iter(FOLDERS);
    // A file of variables may replace a default.
    let is_set_elsewhere = |name: &str| {
        let mut files =
            tree.below(folder(&source.file)).filter(|other| other.file.to_string_lossy().contains("vars"));
        files.any(|other| other.text.lines().any(|line| line.split('=').next().map(str::trim) == Some(name)))
    };
    let defaults = body.get_blocks("variable").filter_map(|block| {
        let name = block.labels.first().map(|label| label.as_str()).filter(|name| !is_set_elsewhere(name))?;
        Some((name, value(&block.body.get_attribute("default")?.value, &context)))
    });
    context["var"] = Json::from_iter(defaults);
    let locals = body.get_blocks("locals").flat_map(|block| block.body.attributes());
    context["local"] =
        Json::from_iter(locals.map(|local| (local.key.as_str(), value(&local.value, &context))));
    node(&body, source.location(1), source, &context, tree).get("job").cloned()
}

/// `context` has the variables by their names. What only Nomad can evaluate becomes a gap.
fn value(expression: &Expression, context: &Json) -> Json {
    let text = |expression: &Expression| match value(expression, context) {
        Json::String(text) => text,
        other => other.to_string(),
    };
    let rendered = |template: &Template| {
        let part = |element: &Element| match element {
            Element::Literal(literal) => literal.to_string(),
            Element::Interpolation(inner) => text(&inner.expr),
            Element::Directive(_) => UNKNOWN.into(),
        };
        Json::String(template.iter().map(part).collect())
    };
    let known = match expression {
        Expression::Null(_) => Some(Json::Null),
        Expression::Bool(flag) => Some((**flag).into()),
        Expression::Number(number) => number.value().to_string().parse().ok(),
        Expression::String(text) => Some(text.as_str().into()),
        Expression::StringTemplate(template) => Some(rendered(template)),
        Expression::HeredocTemplate(heredoc) => Some(rendered(&heredoc.template)),
        Expression::Array(items) => Some(items.iter().map(|item| value(item, context)).collect()),
        Expression::Object(entries) => {
            let name = |key: &ObjectKey| match key {
                ObjectKey::Ident(name) => name.to_string(),
                ObjectKey::Expression(key) => text(key),
            };
            Some(entries.iter().map(|(key, item)| (name(key), value(item.expr(), context))).collect())
        }
        Expression::Variable(name) => context.get(name.as_str()).cloned(),
        Expression::Traversal(path) => {
            path.operators.iter().try_fold(value(&path.expr, context), |outer, step| {
                let key = match step.value() {
                    TraversalOperator::GetAttr(name) => name.to_string(),
                    TraversalOperator::Index(index) => text(index),
                    TraversalOperator::LegacyIndex(index) => index.to_string(),
                    _ => return None,
                };
                outer.get(&key).or_else(|| outer.get(key.parse::<usize>().ok()?)).cloned()
            })
        }
        _ => None,
    };
    known.unwrap_or_else(|| UNKNOWN.into())
}

/// A block is an entry under its type, which may be repeated.
fn node(body: &Body, location: SourceLocation, source: &Source, context: &Json, tree: &Tree) -> Node {
    let entry = |structure: &Structure| {
        let before = structure.span().and_then(|span| source.text.get(..span.start));
        let location = source.location(before.unwrap_or_default().matches('\n').count() + 1);
        match structure {
            Structure::Block(block) => {
                (block.ident.as_str().to_owned(), node(&block.body, location, source, context, tree))
            }
            Structure::Attribute(attribute) => {
                let call = attribute.value.as_func_call().filter(|call| call.name.name.as_str() == "file");
                let file =
                    call.and_then(|call| tree.get(&folder(&source.file).join(call.args.get(0)?.as_str()?)));
                let json = value(&attribute.value, context);
                let value = file.map_or_else(
                    || Node::from_json(&json, &location).value,
                    |file| Value::Text(file.clone()),
                );
                (attribute.key.as_str().to_owned(), Node { location, value })
            }
        }
    };
    Node { location, value: Value::Map(body.iter().map(entry).collect()) }
}

fn blocks<'n>(parent: &'n Node, kind: &'static str) -> impl Iterator<Item = &'n Node> {
    parent.entries().iter().filter(move |(key, _)| key == kind).map(|(_, block)| block)
}

fn containers(job: &Node, tree: &Tree) -> Vec<Container> {
    let groups = blocks(job, "group").chain([job]);
    groups.flat_map(|group| blocks(group, "task").map(|task| container(job, group, task, tree))).collect()
}

fn container(job: &Node, group: &Node, task: &Node, tree: &Tree) -> Container {
    let mut image =
        Image::named(task.text("config.image").unwrap_or_default(), &task.location_of("config.image"));
    if let Some(entrypoint) = task.at("config.entrypoint") {
        image.entrypoint = entrypoint.items().iter().map(Node::plain_text).collect();
        image.command.clear();
    }
    if task.at("config.command").or(task.at("config.args")).is_some() {
        image.command = task
            .at("config.command")
            .into_iter()
            .chain(task.list("config.args"))
            .map(Node::plain_text)
            .collect();
    }
    FOLDERS.into_iter().for_each(|(name, path)| image.machine.variables.set(name, path));
    // The servers register under this name in Consul.
    let mut container = Container::new("vault.service.consul", &task.location, image);
    container.names.push("active.vault.service.consul".into());
    for (name, value) in blocks(task, "env").flat_map(Node::entries) {
        value.as_source().into_iter().for_each(|value| container.set_variable(name, value));
    }
    files(task, tree, &mut container);
    mounts(task, tree, &mut container);
    for service in blocks(group, "service").chain(blocks(task, "service")) {
        container.names.extend(service.get("name").map(Node::plain_text));
        container.labels.extend(service.list("tags").iter().map(|tag| tag.placed(tag.plain_text())));
        container.has_health_check |= service.get("check").is_some();
    }
    container.set_replicas(group.get("count"));
    if job.text("type") == Some("system") {
        container.replicas = Fact::Unknown;
    }
    let is_off = |key| [task, group, job].iter().find_map(|block| block.text(key)) == Some("0");
    container.restarts = Fact::Read(
        !is_off("restart.attempts") || !is_off("reschedule.attempts"),
        group.location_of("restart"),
    );
    container.trigger = match job.at("periodic.cron").or(job.at("periodic.crons")) {
        Some(_) if job.flag("periodic.enabled") == Some(false) => Trigger::Scheduled(TURNED_OFF),
        Some(schedule) => Trigger::Scheduled(cron_schedule(&schedule.plain_text())),
        None if job.text("type") == Some("batch")
            || task.get("lifecycle").is_some() && !task.is_on("lifecycle.sidecar") =>
        {
            Trigger::Once
        }
        None => Trigger::Supervised,
    };
    container
}

fn files(task: &Node, tree: &Tree, container: &mut Container) {
    let mut downloads = Shell::default();
    for artifact in blocks(task, "artifact") {
        let url = artifact.text("source").unwrap_or_default();
        downloads.start(&["curl".into(), url.into()], &artifact.location_of("source"));
        // A folder of a repository, which may be this one.
        if let Some(inner) =
            url.split('?').next().and_then(|url| url.split_once(".git//")).map(|(_, inner)| inner)
        {
            let to = artifact.text("destination").unwrap_or("local");
            if task
                .location
                .file
                .ancestors()
                .any(|root| container.image.copy(&root.join(inner), "", to, tree))
            {
                let files = container.image.machine.files.placed.values_mut();
                files.for_each(|text| text.certainty = Certainty::Doubtful);
            }
        }
    }
    container.image.release = container.image.release.clone().or(installation::release(&downloads.commands));
    for template in blocks(task, "template") {
        let unknown = Source::implied(&template.location, UNKNOWN.into());
        let data = template.get("data").and_then(Node::as_source).unwrap_or(&unknown);
        let machine = &mut container.image.machine;
        if template.is_on("env") {
            machine.variables.load(&data.text);
        } else {
            machine.files.put(template.text("destination").unwrap_or_default(), Text::sure(data.clone()));
        }
    }
}

fn mounts(task: &Node, tree: &Tree, container: &mut Container) {
    let short = task.list("config.volumes").iter().filter_map(|item| {
        let mut parts = item.as_text()?.split(':');
        parts.next().zip(parts.next())
    });
    let long = blocks(task, "config").flat_map(|config| blocks(config, "mount").chain(config.list("mounts")));
    for (from, to) in short.chain(long.filter_map(|mount| mount.text("source").zip(mount.text("target")))) {
        let files = &mut container.image.machine.files;
        let from = files.absolute(from);
        if FOLDERS.iter().any(|(_, folder)| from.starts_with(folder)) {
            for (path, text) in files.placed.clone() {
                path.strip_prefix(&from)
                    .into_iter()
                    .for_each(|inner| files.put(&Path::new(to).join(inner).to_string_lossy(), text.clone()));
            }
        } else {
            container.mount(None, to, tree);
        }
    }
    for target in blocks(task, "volume_mount").filter_map(|mount| mount.text("destination")) {
        container.mount(None, target, tree);
    }
    if task.text("driver") == Some("raw_exec") {
        container.mounts.push(Mount { target: "/".into(), is_seen: true, is_lasting: true });
    }
}
