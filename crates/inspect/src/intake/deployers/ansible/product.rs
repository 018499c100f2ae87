//! The product and the version that tasks install.

use super::task::{Module, Task};
use crate::intake::release::{Release, VERSION_VARIABLES, mentions, of_image, of_text};
use crate::intake::template::GAP;
use crate::intake::template::jinja::{Evaluated, Truth};
use crate::intake::{Fact, Facts};
use minijinja::value::ValueKind;
use vaultquake_model::Product;

/// The first of the best known, which is a guess if another differs.
pub fn agreed<T: PartialEq + Clone>(all: &[Fact<T>], reason: &str) -> Fact<T> {
    let best = all.iter().cloned().fold(Fact::Unknown, Fact::or);
    if all.iter().all(|fact| fact.value() == best.value()) { best } else { best.made_uncertain(reason) }
}

pub fn installed(tasks: &[&Task]) -> Facts {
    let mut tasks = tasks.to_vec();
    tasks.sort_by_key(|task| std::cmp::Reverse(task.runs));
    // The program beside a container is a client.
    if tasks.iter().any(|task| is_server_container(task)) {
        tasks.retain(|task| task.module == Module::Container);
    }
    let mut products = Vec::new();
    let mut versions = Vec::new();
    let mut names_enterprise = false;
    for task in tasks {
        for (release, is_guess) in releases(task) {
            let is_sure = task.runs == Truth::Yes && !is_guess;
            // An archive's address names the product, whichever version a variable puts into it.
            let names_product = task.runs == Truth::Yes && task.arguments.mentions("hashicorp.com/vault/");
            names_enterprise |= release.is_enterprise && task.runs == Truth::Yes;
            products.push(task.fact(release.product, is_sure || names_product));
            if release.version.is_some() || task.module != Module::Download {
                versions
                    .push(release.full_version().map_or(Fact::Unknown, |number| task.fact(number, is_sure)));
            }
        }
    }
    let reason = "another task or host has another";
    Facts {
        product: agreed(&products, reason),
        version: agreed(&versions, reason),
        names_enterprise,
        ..Facts::default()
    }
}

/// What the names of variables suggest.
pub fn by_variables(task: &Task) -> Facts {
    let of_variable = |(name, product)| {
        let reason =
            format!("{} sets `{name}`, which was not followed to a download", task.scope.location(name)?);
        let release = of_text(product, &Evaluated::of(&task.scope.get(name)).text());
        let version = release.and_then(|release| release.full_version());
        let version = version.map_or(Fact::Unknown, |number| Fact::guessed(number, &reason));
        Some(Facts { product: Fact::guessed(product, reason), version, ..Facts::default() })
    };
    VERSION_VARIABLES.into_iter().find_map(of_variable).unwrap_or_default()
}

pub fn is_server_container(task: &Task) -> bool {
    task.module == Module::Container && !releases(task).is_empty()
}

type ReadRelease = fn(&str) -> Option<Release>;

/// The releases that a task installs, each with whether it is a guess.
fn releases(task: &Task) -> Vec<(Release, bool)> {
    let (names, read): (&[&str], ReadRelease) = match task.module {
        Module::Package => (&["name", "pkg", "deb"], of_package),
        Module::Download => (&["url", "src"], of_package),
        Module::Container if !task.text(&["command"]).contains("agent") => (&["image"], of_image),
        Module::Command => (&["cmd"], |command| mentions(command).release),
        _ => return Vec::new(),
    };
    if task.removes() {
        return Vec::new();
    }
    let Some(given) = task.argument(names) else { return Vec::new() };
    let texts = match given.value.try_iter() {
        Ok(items) if given.value.kind() == ValueKind::Seq => items.map(|item| item.to_string()).collect(),
        _ => vec![given.text()],
    };
    let of_text = |text: &str| {
        let release = read(text.trim())?;
        let may_go_on =
            release.version.as_ref().is_some_and(|number| text.contains(&format!("{number}{GAP}")));
        Some((release, given.is_guess || may_go_on || task.module == Module::Command))
    };
    texts.iter().flat_map(|text| text.split(',')).filter_map(of_text).collect()
}

/// The release of a package such as `vault=1.2.3-1`, or of a file such as `bao_2.1.0_linux_amd64.deb`.
fn of_package(text: &str) -> Option<Release> {
    let file = text.rsplit('/').next()?;
    let (name, rest) = file
        .split_at(file.find(|letter: char| letter.is_ascii_digit() || letter == GAP).unwrap_or(file.len()));
    let product = match name.trim_end_matches(['=', '-', '_', '>', '<', ' ', 'v']).trim_end_matches("-hsm") {
        "vault" | "vault-enterprise" => Product::Vault,
        "openbao" | "bao" => Product::OpenBao,
        _ => return None,
    };
    let pinned = if name.contains(['<', '>']) { "" } else { rest };
    Some(Release::of_package(product, name, pinned))
}
