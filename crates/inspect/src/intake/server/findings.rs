//! The findings of `check` in the servers' files.

use super::node::Node;
use crate::intake::{Configuration, Event, Facts, Harm};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;
use vaultquake_input::ConfigText;
use vaultquake_input::configcheck::options::all_types;
use vaultquake_input::configcheck::{Code, Finding, Release, Severity, Surroundings, check_texts_in};
use vaultquake_model::Product;

/// Without a version, an error that one of these lacks is only a question.
const OLDER_SERIES: [(Product, &str); 4] =
    [(Product::Vault, "1.19"), (Product::Vault, "1.20"), (Product::Vault, "1.21"), (Product::OpenBao, "2.6")];

/// `variables` are those that may be set, without `VAULT_` or `BAO_`.
pub fn findings(nodes: &[Node], facts: &Facts, variables: &BTreeSet<String>) -> Vec<Finding> {
    let mut found: Vec<Finding> = Vec::new();
    for finding in nodes.iter().flat_map(|node| of_check(node, facts, variables)) {
        match found.iter_mut().find(|other| other.code == finding.code && other.what == finding.what) {
            Some(same) if same.locations().ends_with(&finding.locations()) => {}
            Some(same) => same.further_locations.extend(finding.locations()),
            None => found.push(finding),
        }
    }
    found
}

fn of_check(node: &Node, facts: &Facts, variables: &BTreeSet<String>) -> Vec<Finding> {
    let product = facts.product.value().copied().unwrap_or(Product::Vault);
    let release = facts.version.value().and_then(|version| Release::new(product, version));
    let is_ours = facts.configuration.value() == Some(&Configuration::Defaults);
    let assumed = release.unwrap_or(Release::newest(product)).or_enterprise(facts.is_enterprise());
    let named = release.map_or("the server".to_owned(), |release| release.to_string());
    // A file may hold several texts, so each is named by its number.
    let name = |number: usize| PathBuf::from(number.to_string());
    let by_name: BTreeMap<_, _> = (0..).map(name).zip(&node.texts).collect();
    let texts = (0..).map(name).zip(&node.texts).map(|(path, text)| ConfigText {
        path,
        text: text.source.text.clone(),
        has_byte_order_mark: text.has_byte_order_mark,
    });
    let sources: BTreeMap<_, _> =
        by_name.iter().map(|(name, text)| (name.clone(), text.source.clone())).collect();
    let surroundings = || Surroundings {
        variables: variables.clone(),
        has_no_other_variables: false,
        has_other_files: node.is_uncertain(),
        name_location: Some(Rc::new({
            let sources = sources.clone();
            move |at| sources[at.path].location(at.line).to_string()
        })),
    };
    let texts: Vec<_> = texts.collect();
    let check =
        |release: &Release| check_texts_in(&texts, release, surroundings()).unwrap_or_default().findings;
    let older = OLDER_SERIES.iter().filter(|(of, _)| release.is_none() && *of == product);
    let first_of = |series: &str| {
        Some(Release::new(product, &format!("{series}.0"))?.or_enterprise(assumed.is_enterprise))
    };
    let older = LazyCell::new(|| {
        older.filter_map(|(_, series)| Some((series, check(&first_of(series)?)))).collect::<Vec<_>>()
    });
    let guess_of_version = |finding: &Finding| {
        let is_same = |other: &Finding| {
            (other.code, other.severity, &other.location)
                == (finding.code, Severity::Error, &finding.location)
        };
        let (series, _) =
            is_same(finding).then(|| older.iter().rfind(|(_, found)| !found.iter().any(is_same)))??;
        Some(format!("your version is later than {series}"))
    };
    let in_own_words = |finding: Finding| {
        let (path, line) = finding.location.as_ref()?;
        let text = by_name.get(path)?;
        let is_certain = match finding.code {
            Code::SlowFailover if facts.reported_options.is_some() => true,
            code if is_ours && !matches!(code, Code::NoHighAvailability | Code::UnsupportedType) => false,
            Code::MlockUnset | Code::UnsupportedOption => release.is_some(),
            Code::UnsupportedType => {
                release.is_some() || !all_types("storage").contains(&*node.storage.value)
            }
            Code::NoRetryJoin => !node.is_uncertain() && facts.node_count() > 1,
            Code::SetTwice | Code::Overridden | Code::Conflict | Code::Missing | Code::SingleAuditDevice => {
                !node.is_uncertain()
            }
            _ => true,
        };
        let counts = finding.severity != Severity::Note || finding.code == Code::NoHighAvailability;
        let advice = sentence(finding.fix.advice.as_deref().unwrap_or("correct it"));
        let what = sentence(&finding.what.replace(&assumed.to_string(), &named));
        let shown_by = match finding.code {
            Code::SlowFailover => Some(Event::LeaderLost),
            Code::SingleAuditDevice => Some(Event::AuditBlocked),
            _ => None,
        };
        let reworded = Finding::of_harm(finding.code, harm(&finding, node, facts), what)
            .at([text.source.location(*line)]);
        if is_certain && counts && !text.guessed_lines.contains(line) {
            Some(Finding {
                shown_by,
                guesses: guess_of_version(&finding).into_iter().chain(finding.guesses).collect::<Vec<_>>(),
                ..reworded.advising(advice)
            })
        } else {
            None
        }
    };
    check(&assumed).into_iter().filter_map(in_own_words).collect()
}

fn harm(finding: &Finding, node: &Node, facts: &Facts) -> Harm {
    match finding.code {
        Code::NoHighAvailability if node.storage.value.starts_with("inmem") => Harm::LosesData,
        // Servers that are all active overwrite each other's data.
        Code::NoHighAvailability if facts.node_count() > 1 => Harm::LosesData,
        Code::NoHighAvailability | Code::SingleAuditDevice => Harm::NeedsPerson,
        Code::SlowFailover => Harm::Outage,
        _ if finding.severity == Severity::Error => Harm::DoesNotStart,
        Code::BadAddress => Harm::Outage,
        _ => Harm::LessReserve,
    }
}

fn sentence(text: &str) -> String {
    let mut chars = text.chars();
    let first: String = chars.next().into_iter().flat_map(char::to_uppercase).collect();
    format!("{first}{}{}", chars.as_str(), if text.ends_with(['.', '?']) { "" } else { "." })
}
