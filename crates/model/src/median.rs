//! The one median. That of `statrs` is not a number if a middle value is infinite, as an endless outage is.

/// Halfway between the two middle values, if their number is even. `None` without values.
pub fn median(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let mut sorted: Vec<f64> = values.into_iter().collect();
    sorted.sort_by(f64::total_cmp);
    let last = sorted.len().checked_sub(1)?;
    Some(sorted[last / 2].midpoint(sorted[last.div_ceil(2)]))
}

#[cfg(test)]
mod tests {
    use super::median;

    #[test]
    fn it_is_the_middle_of_the_sorted_values() {
        assert_eq!([median([]), median([9.0, 1.0, 2.0])], [None, Some(2.0)]);
        assert_eq!(median([9.0, 1.0, 4.0, 2.0]), Some(3.0));
        assert_eq!(median([1.0, f64::INFINITY, f64::INFINITY]), Some(f64::INFINITY));
    }
}
