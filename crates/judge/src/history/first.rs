//! The first few of many findings. A server that has lost everything gives one for each write, and each takes
//! a kilobyte with its evidence.

/// A report lists a hundred. The others are kept to be compared with the known findings.
const KEPT: usize = 10_000;

/// The items with the lowest `K`, and the number of the others.
#[derive(Clone)]
pub struct First<K, T> {
    limit: usize,
    items: Vec<(K, T)>,
    omitted: u64,
}

impl<K, T> Default for First<K, T> {
    fn default() -> Self {
        Self { limit: KEPT, items: Vec::new(), omitted: 0 }
    }
}

impl<K: Ord, T> First<K, T> {
    pub fn keep_all(&mut self) {
        self.limit = usize::MAX;
    }

    /// Items with the same `order` stay in the order in which they were pushed.
    pub fn push(&mut self, order: K, item: T) {
        self.items.push((order, item));
        if self.items.len() / 2 >= self.limit {
            self.cut();
        }
    }

    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub fn merge(mut self, other: Self) -> Self {
        self.limit = self.limit.max(other.limit);
        self.omitted += other.omitted;
        other.items.into_iter().for_each(|(order, item)| self.push(order, item));
        self
    }

    fn cut(&mut self) {
        self.items.sort_by(|a, b| a.0.cmp(&b.0));
        self.omitted += self.items.len().saturating_sub(self.limit) as u64;
        self.items.truncate(self.limit);
    }

    /// The items in order, and how many are left out.
    pub fn finish(mut self) -> (Vec<(K, T)>, u64) {
        self.cut();
        (self.items, self.omitted)
    }
}
