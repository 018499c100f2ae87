//! Lists without repeated items, and groups of items that belong together. Both keep their order.

use std::collections::BTreeSet;

pub fn push_new<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if !list.contains(&item) {
        list.push(item);
    }
}

pub fn extend_new<T: PartialEq + Clone>(list: &mut Vec<T>, items: &[T]) {
    items.iter().for_each(|item| push_new(list, item.clone()));
}

/// Keeps the first item with each key.
pub fn retain_distinct<T, K: Ord>(list: &mut Vec<T>, key: impl Fn(&T) -> K) {
    let mut seen = BTreeSet::new();
    list.retain(|item| seen.insert(key(item)));
}

/// Joins each group with the earlier groups to which it belongs. `belong` gets the earlier group first.
pub fn grouped<T>(groups: Vec<Vec<T>>, belong: impl Fn(&[T], &[T]) -> bool) -> Vec<Vec<T>> {
    let mut result: Vec<Vec<T>> = Vec::new();
    for group in groups {
        let mut joined: Vec<_> = result.extract_if(.., |known| belong(known, &group)).flatten().collect();
        joined.extend(group);
        result.push(joined);
    }
    result
}

/// The groups within which a chain of links leads from any item to any other.
pub fn connected<T>(items: Vec<T>, are_linked: impl Fn(&T, &T) -> bool) -> Vec<Vec<T>> {
    let singles = items.into_iter().map(|item| vec![item]).collect();
    grouped(singles, |known, single| known.iter().any(|item| are_linked(item, &single[0])))
}
