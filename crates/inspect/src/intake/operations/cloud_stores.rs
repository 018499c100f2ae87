//! Terraform's buckets, KMS keys and alarms, as far as they decide what a total loss leaves.

use crate::intake::Located;
use crate::intake::operation_notes::RecoveryNotes;
use crate::intake::terraform::{Resource, Stack, Value};
use crate::rules::Uncertain;
use crate::rules::details::{Bucket, Expiry, GRACE_DAYS, KmsKey};
use std::collections::{BTreeMap, BTreeSet};

const ALARMS: [&str; 5] =
    ["_metric_alarm", "_alert_policy", "_metric_alert", "_rules_alert", "datadog_monitor"];
/// The arguments by which a resource names the one that it configures, with the kind of that one.
const LINKS: [(&str, &str); 5] = [
    ("key_id", "aws_kms_key"),
    ("bucket", "aws_s3_bucket"),
    ("storage_account_id", "azurerm_storage_account"),
    ("target_key_id", "aws_kms_key"),
    ("primary_key_arn", "aws_kms_key"),
];
/// The options and variables by which a seal names its key, in lower case.
const KEY_OPTIONS: [&str; 4] = ["kms_key_id", "seal_key_id", "crypto_key", "key_name"];

pub(super) fn read(stack: &Stack, notes: &mut RecoveryNotes) {
    let around = Surroundings::of(stack);
    for resource in stack.resources.iter().filter(|resource| resource.uncertainty().is_none()) {
        notes.buckets.extend(bucket(resource, &around));
        notes.keys.extend(key(resource, &around, stack));
        if ALARMS.iter().any(|kind| resource.kind.contains(kind)) {
            let values = &resource.values;
            let ignores_silence =
                values.text_at("comparison_operator").is_some_and(|test| test.starts_with("Less"))
                    && values
                        .get("treat_missing_data")
                        .is_none_or(|mode| mode.text().is_some_and(|mode| mode != "breaching"))
                    && values.get("insufficient_data_actions").or(values.get("metric_query")).is_none();
            let value =
                !ignores_silence && is_about_backups(&format!("{} {}", resource.name, values.to_json()));
            notes.alarms.push(Located { value, location: resource.location.clone() });
        }
    }
}

pub(super) fn is_about_backups(text: &str) -> bool {
    let text = text.to_lowercase();
    ["backup", "snap", "dump"].iter().any(|word| text.contains(word))
}

/// `None` if no file decides it.
fn is_on(values: &Value, path: &str) -> Option<bool> {
    values
        .get(path)
        .map_or(Some(false), |flag| if flag.any_uncertainty().is_none() { flag.parsed() } else { None })
}

/// A plan or a state has no `lifecycle`.
fn prevents_destroy(resource: &Resource) -> Option<bool> {
    let is_source = resource.location.file.extension().is_some_and(|ending| ending != "json");
    if is_source { is_on(&resource.values, "lifecycle.prevent_destroy") } else { None }
}

/// What the other resources mean for each bucket and key. It is collected once, because a state can have
/// thousands of those.
#[derive(Default)]
struct Surroundings<'s> {
    /// The resources that configure another one, by its address.
    attached: BTreeMap<&'s str, Vec<&'s Resource>>,
    regions: BTreeSet<String>,
    locations: BTreeSet<String>,
    /// The addresses of what a job for copies names, and whether one selects by tags or patterns.
    copied: BTreeSet<&'s str>,
    may_select_buckets: bool,
    denies_key_deletion: bool,
    /// The addresses of the resources whose attributes go into the option for a seal's key.
    given_to_seal: BTreeSet<&'s str>,
}

impl<'s> Surroundings<'s> {
    fn of(stack: &'s Stack) -> Self {
        let mut all = Self::default();
        for resource @ Resource { kind, values, .. } in &stack.resources {
            for (argument, owner) in LINKS {
                for owner in values.get(argument).iter().flat_map(|name| stack.named_by(name, owner)) {
                    all.attached.entry(&owner.address).or_default().push(resource);
                }
            }
            all.regions.extend(values.text_at("region"));
            all.locations.extend(values.text_at("location"));
            if ["transfer_job", "object_replication", "backup_selection"]
                .iter()
                .any(|end| kind.ends_with(end))
            {
                let named = values.parts().into_iter().flat_map(|part| stack.named_by(part, ""));
                all.copied.extend(named.map(|bucket| &*bucket.address));
                let covers_buckets = |arn: String| arn == "*" || arn.contains(":s3:") && arn.contains('*');
                all.may_select_buckets |= values.get("selection_tag").is_some()
                    || values.all("resources").iter().filter_map(Value::text).any(covers_buckets);
            }
            all.denies_key_deletion |= kind.contains("policy") && denies_deletion(values);
            for (before, address) in
                values.parts().into_iter().filter_map(Value::rendered).flat_map(|text| &text.attributes)
            {
                if !before.contains('#')
                    && KEY_OPTIONS.iter().any(|option| before.to_lowercase().contains(option))
                {
                    all.given_to_seal.insert(address);
                }
            }
        }
        all
    }

    fn attached(&self, owner: &Resource, kind: &str) -> Vec<&'s Value> {
        let all = self.attached.get(&*owner.address).into_iter().flatten().copied();
        all.filter(|other| other.kind == kind).map(|other| &other.values).collect()
    }
}

fn denies_deletion(policy: &Value) -> bool {
    let text = policy.to_json().to_string();
    text.contains("Deny") && text.contains("ScheduleKeyDeletion")
}

fn bucket(resource: &Resource, around: &Surroundings) -> Option<Bucket> {
    let Resource { values, location: source_location, .. } = resource;
    let leaves_region = match resource.kind.as_str() {
        "aws_s3_bucket" => {
            if values.get("provider").or(values.get("region")).is_none() {
                Some(false)
            } else {
                None
            }
        }
        "google_storage_bucket" => values.text_at("location").and_then(|location| {
            if location.contains('-') {
                if around.regions.contains(&location.to_lowercase()) { Some(false) } else { None }
            } else {
                Some(true)
            }
        }),
        "azurerm_storage_account" => values.text_at("account_replication_type").and_then(|kind| {
            let is_beside = around.locations.iter().eq(&values.text_at("location"));
            if kind.contains('G') { Some(true) } else { if is_beside { Some(false) } else { None } }
        }),
        _ => return None,
    };
    let of_aws = |part: &str| around.attached(resource, &format!("aws_s3_bucket_{part}"));
    let is_copied = !of_aws("replication_configuration").is_empty()
        || values.get("replication_configuration").is_some()
        || around.copied.contains(&*resource.address);
    let mut rules = values.all("lifecycle_rule");
    rules.extend(of_aws("lifecycle_configuration").iter().flat_map(|policy| policy.all("rule")));
    let of_azure = around.attached(resource, "azurerm_storage_management_policy");
    rules.extend(of_azure.iter().flat_map(|policy| policy.all("rule")));
    let name = values.text_at("bucket").or(values.text_at("name"));
    let is_versioned = |versioning: &&Value| {
        versioning.text_at("versioning_configuration.status").is_none_or(|status| status == "Enabled")
    };
    Some(Bucket {
        is_named_for_backups: is_about_backups(&format!("{} {name:?}", resource.address))
            && values.get("provider").is_none(),
        name,
        leaves_region,
        is_copied,
        may_be_selected: around.may_select_buckets && resource.kind == "aws_s3_bucket",
        keeps_versions: of_aws("versioning").iter().any(is_versioned)
            || ["versioning.enabled", "blob_properties.versioning_enabled"]
                .iter()
                .any(|path| is_on(values, path) != Some(false)),
        expiries: rules.iter().filter_map(expiry).collect(),
        is_deletable: is_on(values, "force_destroy") == Some(true)
            && prevents_destroy(resource) == Some(false),
        location: source_location.clone(),
    })
}

fn expiry(rule: &Value) -> Option<Expiry> {
    let is = |path, wanted| rule.text_at(path).as_deref() == Some(wanted);
    if is("status", "Disabled") || is("enabled", "false") {
        return None;
    }
    let age_at_deletion = if is("action.type", "Delete") { rule.get("condition.age") } else { None };
    let days = rule
        .get("expiration.days")
        .or(age_at_deletion)
        .or(rule.get("actions.base_blob.delete_after_days_since_modification_greater_than"))?;
    let days = Located {
        value: days.parsed().filter(|days| *days > 0)?,
        location: days.location.as_deref()?.clone(),
    };
    let conditions = ["filter", "filters", "condition"].map(|block| rule.all(block)).concat();
    let mut keys = conditions.iter().filter_map(Value::entries).flat_map(|entries| entries.keys());
    let is_modelled = rule.get("tags").is_none()
        && keys.all(|key| ["prefix", "matches_prefix", "age", "blob_types"].contains(&&**key));
    let prefix = match &["prefix", "filter.prefix", "condition.matches_prefix"]
        .map(|path| rule.all(path))
        .concat()[..]
    {
        [] => Some(String::new()),
        [only] => only.text(),
        _ => None,
    };
    Some(Expiry { prefix: if is_modelled { prefix } else { None }, days })
}

fn key(resource: &Resource, around: &Surroundings, stack: &Stack) -> Option<KmsKey> {
    let values = &resource.values;
    let parent = |argument, kind| stack.follow(&values.get(argument)?, kind);
    let mut names = Vec::new();
    let mut addresses = vec![&resource.address];
    names.extend(["name", "key_id", "arn"].iter().filter_map(|key| values.text_at(key)));
    let (seal, leaves_region, has_other_protection, grace_days) = match resource.kind.as_str() {
        "aws_kms_key" => {
            for alias in around.attached(resource, "aws_kms_alias") {
                if alias.any_uncertainty().is_none() {
                    names.extend(alias.text_at("name"));
                }
                addresses.extend(&alias.references);
            }
            let has_replica = !around.attached(resource, "aws_kms_replica_key").is_empty();
            let leaves = is_on(values, "multi_region").filter(|is_multi| *is_multi == has_replica);

            let days = values.get("deletion_window_in_days").and_then(|days| days.parsed());
            ("awskms", leaves, Some(false), days)
        }
        "google_kms_crypto_key" => {
            let location = parent("key_ring", "key_ring").and_then(|ring| ring.text_at("location"));
            let wait = values.text_at("destroy_scheduled_duration");
            let days = wait.and_then(|wait| Some(wait.trim_end_matches('s').parse::<u32>().ok()? / 86_400));
            ("gcpckms", location.map(|location| !location.contains('-')), Some(false), days)
        }
        "azurerm_key_vault_key" => {
            let is_kept = parent("key_vault_id", "key_vault")
                .and_then(|vault| is_on(&vault, "purge_protection_enabled"));
            ("azurekeyvault", None, is_kept, Some(0))
        }
        _ => return None,
    };
    let description = format!("{} {names:?} {:?}", resource.address, values.text_at("description"));
    let is_referred_to = addresses.into_iter().any(|address| around.given_to_seal.contains(&**address));
    let policies = around.attached(resource, "aws_kms_key_policy").into_iter().chain([values]);
    let is_denied = policies.filter_map(|holder| holder.get("policy")).any(|policy| denies_deletion(&policy));
    let guess = if seal == "awskms" && around.denies_key_deletion {
        Some("your policy against deleting keys does not cover this one")
    } else {
        None
    };
    Some(KmsKey {
        is_deletion_denied: Uncertain::new(is_denied, guess),
        seal,
        address: resource.address.to_string(),
        is_named_for_seal: description.to_lowercase().replace("sealed", "").contains("seal"),
        names,
        is_referred_to,
        location: resource.location.clone(),
        leaves_region,
        is_protected: match [prevents_destroy(resource), has_other_protection] {
            [Some(true), _] | [_, Some(true)] => Some(true),
            [one, other] => one.and(other),
        },
        grace_days: grace_days.unwrap_or(GRACE_DAYS),
    })
}
