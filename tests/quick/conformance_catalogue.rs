//! The list of conformance cases and the list of known differences agree with each other.

use serde::Deserialize;
use std::collections::BTreeSet;
use std::error::Error;
use vaultquake_conform as conformance;
use vaultquake_conform::{Case, Divergences};

/// The cases about servers, and those about configuration services.
fn all() -> Vec<Case> {
    conformance::all().into_iter().chain(conformance::config_service::cases()).collect()
}

#[test]
fn ids_are_unique_and_name_an_engine_and_a_behaviour() {
    let mut seen = BTreeSet::new();
    for Case { id, meaning, .. } in all() {
        assert!(seen.insert(id), "duplicate id {id}");
        let is_kebab = |part: &str| {
            !part.is_empty() && part.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
        };
        assert!((2..=3).contains(&id.split('/').count()) && id.split('/').all(is_kebab), "{id}");
        assert!(!meaning.ends_with('.') && meaning.len() >= 20, "{id}: {meaning}");
    }
}

#[test]
fn known_differences_name_existing_cases_with_a_reason() -> Result<(), Box<dyn Error>> {
    #[derive(Deserialize)]
    struct File {
        divergences: Vec<Known>,
    }
    #[derive(Deserialize)]
    struct Known {
        case: String,
        versions: Vec<String>,
        reason: String,
    }
    Divergences::committed()?;
    let text =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/known-divergences.yaml"))?;
    let ids: BTreeSet<_> = all().iter().map(|case| case.id).collect();
    for Known { case, versions, reason } in serde_saphyr::from_str::<File>(&text)?.divergences {
        assert!(ids.contains(case.as_str()), "there is no case {case}");
        assert!(reason.len() > 20 && !versions.is_empty(), "{case}");
    }
    Ok(())
}
