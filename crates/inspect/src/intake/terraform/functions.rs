//! Terraform's functions of collections and numbers. The result of one that is missing is unknown.

use super::strings;
use super::value::{Data, Entries, Value};
use std::collections::BTreeSet;

const RANGE_MAX: usize = 1024;

pub fn call(name: &str, arguments: &[Value]) -> Value {
    let result = if matches!(name, "try" | "can" | "coalesce" | "coalescelist") {
        choose(name, arguments)
    } else if let Some(error) = arguments.iter().find(|argument| argument.is_error()) {
        Some(error.clone())
    } else if let Some(result) = rearrange(name, arguments).or_else(|| strings::rewrap(name, arguments)) {
        Some(arguments.iter().fold(result, |result, argument| result.made_uncertain(&argument.uncertainty)))
    } else {
        let result = compute(name, arguments).or_else(|| strings::call(name, arguments));
        let mut known = arguments.iter().filter(|argument| !argument.is_unknown());
        result.map(|result| result.made_uncertain(&known.find_map(Value::any_uncertainty)))
    };
    result.unwrap_or_else(|| Value::unknown_from(arguments))
}

/// Whether it is what a provider computes for a resource, such as its `id`.
fn is_attribute(value: &Value) -> bool {
    matches!(value.data, Data::Unknown) && !value.references.is_empty()
}

fn is_blank(value: &Value) -> bool {
    value.is_null() || value.written().is_empty()
}

fn choose(name: &str, arguments: &[Value]) -> Option<Value> {
    let fails = |value: &Value| value.parts().into_iter().any(Value::is_error);
    if let ("can", [value]) = (name, arguments) {
        let is_decided = fails(value) || value.is_wholly_known();
        return if is_decided {
            Some(Value::from(!fails(value)).made_uncertain(&value.any_uncertainty()))
        } else {
            None
        };
    }
    let chosen = arguments.iter().position(|value| match name {
        "try" => !fails(value),
        "coalesce" => !is_blank(value),
        _ => !value.items().is_some_and(<[Value]>::is_empty),
    })?;
    Some(
        arguments[chosen]
            .clone()
            .made_uncertain(&arguments[..chosen].iter().find_map(Value::any_uncertainty)),
    )
}

/// The functions that do not look at the items, so that each keeps its own doubt.
fn rearrange(name: &str, arguments: &[Value]) -> Option<Value> {
    Some(match (name, arguments) {
        ("sensitive", [value]) => value.concealed(),
        ("nonsensitive" | "tomap" | "abspath", [value]) => value.clone(),
        ("tolist" | "one", [value]) if value.is_unknown() => value.clone(),
        ("tolist", [list]) => list.items()?.iter().cloned().collect(),
        ("list", items) => items.iter().cloned().collect(),
        ("length", [collection]) => Value::from(collection.pairs()?.len()).within(collection),
        ("lookup", [map, key, default @ ..]) => {
            let found = map.index(key);
            if found.is_error() { default.first()?.clone().made_uncertain(&found.uncertainty) } else { found }
        }
        ("element", [list, at]) => {
            let items = list.items()?;
            items[at.parsed::<usize>()?.checked_rem(items.len())?].clone()
        }
        ("one", [list]) => match list.items()? {
            [] => Data::Null.into(),
            [only] => only.clone(),
            _ => Data::Error.into(),
        },
        ("slice", [list, from, to]) => {
            list.items()?.get(from.parsed()?..to.parsed::<usize>()?)?.iter().cloned().collect()
        }
        ("reverse", [list]) => list.items()?.iter().rev().cloned().collect(),
        ("concat", lists) => {
            Value::from_iter(lists.iter().map(Value::items).collect::<Option<Vec<_>>>()?.concat())
        }
        ("keys", [map]) => map.pairs()?.into_iter().map(|[key, _]| key).collect(),
        ("values", [map]) => map.pairs()?.into_iter().map(|[_, value]| value).collect(),
        ("merge", maps) => {
            let mut merged = Entries::new();
            for map in maps.iter().filter(|map| !map.is_null()) {
                merged.extend(map.entries()?.clone());
            }
            merged.into()
        }
        _ => return None,
    })
}

fn compute(name: &str, arguments: &[Value]) -> Option<Value> {
    let numbers = |values: &[Value]| values.iter().map(Value::parsed).collect::<Option<Vec<f64>>>();
    let texts = |list: &Value| list.items()?.iter().map(Value::text).collect::<Option<Vec<_>>>();
    Some(match (name, arguments) {
        ("tonumber" | "tobool" | "tostring", [value]) if value.is_null() => value.clone(),
        ("tonumber", [value]) => Value::from(value.parsed::<f64>()?).within(value),
        ("tobool", [value]) => Value::from(value.parsed::<bool>()?).within(value),
        ("tostring", [value]) => Value::from(value.text()?).within(value),
        ("min", all) => numbers(all)?.into_iter().reduce(f64::min)?.into(),
        ("max", all) => numbers(all)?.into_iter().reduce(f64::max)?.into(),
        ("sum", [list]) => numbers(list.items()?)?.into_iter().sum::<f64>().into(),
        ("ceil", [number]) => number.parsed::<f64>()?.ceil().into(),
        ("floor", [number]) => number.parsed::<f64>()?.floor().into(),
        ("abs", [number]) => number.parsed::<f64>()?.abs().into(),
        ("range", [to]) => range(0, to.parsed()?, 1)?,
        ("range", [from, to]) => range(from.parsed()?, to.parsed()?, 1)?,
        ("range", [from, to, step]) => range(from.parsed()?, to.parsed()?, step.parsed()?)?,
        ("alltrue", [list]) => texts(list)?.iter().all(|flag| flag == "true").into(),
        ("anytrue", [list]) => texts(list)?.iter().any(|flag| flag == "true").into(),
        ("contains", [list, item]) => position(list, item)?.is_some().into(),
        ("index", [list, item]) => position(list, item)??.into(),
        ("zipmap", [keys, values]) => {
            Value::map(texts(keys)?.into_iter().zip(values.items()?.iter().cloned()))
        }
        ("flatten", [list]) => Value::from_iter(flatten(list.items()?)?).made_uncertain(&may_be_lists(list)),
        ("compact", [list]) => {
            let kept = list.items()?.iter().filter(|item| !is_blank(item));
            kept.map(|item| (!item.is_unknown() || is_attribute(item)).then(|| item.clone()))
                .collect::<Option<_>>()?
        }
        ("sort", [list]) => {
            let mut sorted = texts(list)?;
            sorted.sort();
            Value::from_iter(sorted)
        }
        ("distinct", [list]) => Value::from_iter(distinct(list)?),
        ("toset", [list]) => {
            let mut items = distinct(list)?;
            items.sort_by_key(|item| (item.to_json().as_i64(), item.written()));
            Value::from(Data::Set(items.into())).within(list)
        }
        _ => return None,
    })
}

fn range(from: usize, to: usize, step: usize) -> Option<Value> {
    if step > 0 && to.checked_sub(from)? <= RANGE_MAX {
        Some((from..to).step_by(step).collect())
    } else {
        None
    }
}

/// `None` if an item cannot be compared.
fn position(list: &Value, wanted: &Value) -> Option<Option<usize>> {
    let matches = list.items()?.iter().map(|item| item.equals(wanted)).collect::<Option<Vec<_>>>()?;
    Some(matches.into_iter().position(|is_equal| is_equal))
}

fn flatten(items: &[Value]) -> Option<Vec<Value>> {
    let mut flat = Vec::new();
    for item in items {
        match item.items() {
            Some(inner) => flat.extend(flatten(inner)?),
            None if item.is_unknown() && !is_attribute(item) => return None,
            None => flat.push(item.clone()),
        }
    }
    Some(flat)
}

fn may_be_lists(list: &Value) -> super::value::Uncertainty {
    if list.all("").iter().any(Value::is_unknown) {
        Some("an unknown item of `flatten` may be a list".into())
    } else {
        None
    }
}

/// The attributes of different resources are taken to differ.
fn distinct(list: &Value) -> Option<Vec<Value>> {
    let items = list.items()?;
    let mut seen = BTreeSet::new();
    let is_new = |item: &&Value| {
        seen.insert((item.to_json().to_string(), item.is_unknown().then(|| item.references.clone())))
    };
    let can_tell = items.iter().all(|item| item.is_wholly_known() || is_attribute(item));
    if can_tell { Some(items.iter().filter(is_new).cloned().collect()) } else { None }
}
