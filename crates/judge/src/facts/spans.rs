//! Finds the time spans that touch a time, without looking at all of them. A long run has thousands of
//! faults, and asks this for each of a million things.

/// Each span includes both of its ends.
pub struct Spans<T> {
    /// Sorted by start, each with the latest end up to it.
    closed: Vec<(f64, f64, f64, T)>,
    /// The spans without an end, which would make every search go back to them.
    open: Vec<(f64, T)>,
}

impl<T> FromIterator<(f64, f64, T)> for Spans<T> {
    fn from_iter<I: IntoIterator<Item = (f64, f64, T)>>(spans: I) -> Self {
        let mut closed = Vec::new();
        let mut open = Vec::new();
        for (start_ms, end_ms, item) in spans {
            if end_ms < f64::INFINITY {
                closed.push((start_ms, end_ms, end_ms, item))
            } else {
                open.push((start_ms, item))
            }
        }
        closed.sort_by(|a, b| a.0.total_cmp(&b.0));
        for index in 1..closed.len() {
            closed[index].2 = closed[index].1.max(closed[index - 1].2);
        }
        Self { closed, open }
    }
}

impl<T> Spans<T> {
    /// The spans that begin at or before `to_ms`, and end at or after `from_ms`. In no order.
    pub fn touching(&self, from_ms: f64, to_ms: f64) -> impl Iterator<Item = &T> {
        let begun = &self.closed[..self.closed.partition_point(|span| span.0 <= to_ms)];
        let closed = begun
            .iter()
            .rev()
            .take_while(move |span| span.2 >= from_ms)
            .filter(move |span| span.1 >= from_ms);
        let open = self.open.iter().filter(move |span| span.0 <= to_ms);
        closed.map(|span| &span.3).chain(open.map(|span| &span.1))
    }

    pub fn into_spans(self) -> impl Iterator<Item = (f64, f64, T)> {
        let closed = self.closed.into_iter().map(|(start_ms, end_ms, _, item)| (start_ms, end_ms, item));
        closed.chain(self.open.into_iter().map(|(start_ms, item)| (start_ms, f64::INFINITY, item)))
    }

    /// The times that any span covers, sorted and without overlaps.
    pub fn merged(&self) -> Vec<(f64, f64)> {
        let open_ms = self.open.iter().map(|span| span.0).fold(f64::INFINITY, f64::min);
        let closed = self.closed.iter().take_while(|span| span.0 < open_ms).map(|span| (span.0, span.1));
        let mut merged: Vec<(f64, f64)> = Vec::new();
        for (start_ms, end_ms) in closed.chain(open_ms.is_finite().then_some((open_ms, f64::INFINITY))) {
            match merged.last_mut() {
                Some(last) if start_ms <= last.1 => last.1 = last.1.max(end_ms),
                _ => merged.push((start_ms, end_ms)),
            }
        }
        merged
    }
}
