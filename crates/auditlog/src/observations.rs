//! When each token was used and from where, in bounded memory. Lifetimes and rate limits are judged by that.

use crate::arrivals::ARRIVALS_MAX;
use crate::entry_fields::Entry;
use std::collections::BTreeSet;
use std::net::IpAddr;

#[derive(Debug, Clone, Copy)]
pub struct Observation {
    pub at_us: i64,
    /// An index in `Traffic::requests`.
    pub request: u32,
    /// An index in [`Observations::tokens`]. A login has the token that it made.
    pub token: Option<u32>,
    /// An index in [`Observations::addresses`].
    pub address: u32,
}

#[derive(Debug)]
pub struct ObservedToken {
    /// As the log has it, which is usually a hash.
    pub accessor: String,
    pub issued_us: Option<i64>,
}

#[derive(Debug, Default)]
pub struct Observations {
    /// In the order of time.
    pub all: Vec<Observation>,
    pub tokens: Vec<ObservedToken>,
    /// `None` for what is no IP address.
    pub addresses: Vec<Option<IpAddr>>,
    /// Some requests are missing, because they have no time or are too many.
    pub is_partial: bool,
    /// The hours since 1970 that have a request, also one that is missing above.
    pub hours: BTreeSet<i64>,
    token_indices: foldhash::HashMap<String, u32>,
    address_indices: foldhash::HashMap<String, u32>,
}

impl Observations {
    pub(crate) fn add(&mut self, entry: &Entry, request: Option<usize>) {
        let time = entry.time();
        self.hours.extend(time.map(|time| time.as_second() / 3600));
        if self.all.len() >= ARRIVALS_MAX {
            self.is_partial = true;
            return;
        }
        let Some((time, request)) = time.zip(request) else {
            self.is_partial = true;
            return;
        };
        let token = entry.token().map(|(accessor, issued)| {
            let next = self.tokens.len() as u32;
            *self.token_indices.entry(accessor.to_owned()).or_insert_with(|| {
                let issued_us = issued.map(|issued| issued.as_microsecond());
                self.tokens.push(ObservedToken { accessor: accessor.to_owned(), issued_us });
                next
            })
        });
        let next = self.addresses.len() as u32;
        let address = *self.address_indices.entry(entry.address().to_owned()).or_insert_with(|| {
            self.addresses.push(entry.address().parse().ok());
            next
        });
        self.all.push(Observation { at_us: time.as_microsecond(), request: request as u32, token, address });
    }

    /// `new_indices` has the final index of each request.
    pub(crate) fn finish(&mut self, new_indices: &[u32]) {
        self.all
            .iter_mut()
            .for_each(|observation| observation.request = new_indices[observation.request as usize]);
        self.all.sort_by_key(|observation| observation.at_us);
    }
}
