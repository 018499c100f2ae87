//! Counts equal requests, in bounded memory.

use crate::activity::Activity;
use crate::arrivals::{Arrival, Arrivals};
use crate::credential_history::CredentialHistory;
use crate::entry_fields::Entry;
use crate::line_counts::{LineCounts, LineKind};
use crate::observations::Observations;
use crate::request_body::{Keeper, push_shape, push_text};
use crate::traffic_summary::{DISTINCT_MAX, Identity, IssuedTokens, Request, Traffic};
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::HashMap;

/// The memory for all requests and identities.
const KEPT_MAX: usize = 256 << 20;
/// The memory for one request, so that a few giant paths cannot use up that of all.
const REQUEST_MAX: usize = 512 << 10;

pub(crate) struct RequestTally<'a> {
    pub traffic: Traffic,
    pub observations: Option<&'a mut Observations>,
    /// Takes the requests, which are then not kept.
    pub history: Option<&'a mut CredentialHistory>,
    keeper: Keeper<'a>,
    identities: foldhash::HashMap<Identity, usize>,
    requests: foldhash::HashMap<Box<[u8]>, usize>,
    key: Vec<u8>,
    kept: usize,
    span: Option<(Timestamp, Timestamp)>,
    arrivals: Option<Arrivals>,
    activity: Activity,
    /// Over all files, because a rotation can part a request entry from its response.
    unpaired: i64,
    /// By the index of the request and whether they are batch tokens: the sum of the TTLs, and their number.
    issued: foldhash::HashMap<(usize, bool), (u64, u64)>,
}

impl<'a> RequestTally<'a> {
    pub fn new(known: &'a HashMap<String, String>, arrivals: Option<Arrivals>) -> Self {
        RequestTally {
            traffic: Traffic::default(),
            observations: None,
            history: None,
            keeper: Keeper::new(known),
            identities: Default::default(),
            requests: Default::default(),
            key: Vec::new(),
            kept: 0,
            span: None,
            arrivals,
            activity: Activity::default(),
            unpaired: 0,
            issued: Default::default(),
        }
    }

    pub fn add(&mut self, entry: &Entry) {
        if !entry.counts() {
            self.traffic.forwarded += u64::from(!entry.is_device_test());
            return;
        }
        self.traffic.total += 1;
        if let Some(history) = &mut self.history {
            return history.add(entry);
        }
        let index = self.keep(entry);
        self.observations.iter_mut().for_each(|observations| observations.add(entry, index));
        self.traffic.over_limit += u64::from(index.is_none());
        if let Some((index, (ttl_s, is_batch))) = index.zip(entry.issued_token()) {
            let (sum_s, times) = self.issued.entry((index, is_batch)).or_default();
            *sum_s = sum_s.saturating_add(ttl_s);
            *times += 1;
        }
        let Some(time) = entry.time() else {
            self.traffic.untimed += 1;
            return;
        };
        let (first, last) = self.span.unwrap_or((time, time));
        self.span = Some((first.min(time), last.max(time)));
        self.activity.add(time);
        if entry.created_entity() {
            let by_minute = self.traffic.new_entities.entry(entry.engine().to_owned()).or_default();
            *by_minute.entry(time.as_second() / 60).or_default() += 1;
        }
        if let Some(arrivals) = &mut self.arrivals {
            arrivals.add(time, index.map(|index| index as u32));
        }
    }

    /// Takes the lines of one file.
    pub fn add_lines(&mut self, lines: LineCounts) {
        let [requests, responses] = [LineKind::Request, LineKind::Response].map(|kind| lines.count(kind));
        if responses > 0 {
            self.unpaired += requests.cast_signed() - responses.cast_signed();
        }
        self.traffic.lines.append(lines);
    }

    /// Returns the index of the request.
    fn keep(&mut self, entry: &Entry) -> Option<usize> {
        let (data, data_size) = self.keeper.keep(entry.data(), entry.query()).unwrap_or_default();
        let identity = entry.identity();
        let next = self.identities.len();
        let request = Request {
            identity: identity
                .as_ref()
                .map(|identity| self.identities.get(identity).copied().unwrap_or(next)),
            operation: entry.operation(),
            namespace: entry.namespace(),
            path: entry.path(),
            engine: String::new(),
            data,
            longest_array: self.keeper.longest_array,
            wrap_ttl: entry.wrap_ttl(),
            outcome: entry.outcome(),
            times: 1,
        };
        let key = &mut self.key;
        key.clear();
        key.extend(request.identity.unwrap_or(usize::MAX).to_le_bytes());
        key.extend([request.operation as u8, request.outcome as u8, u8::from(request.wrap_ttl > 0)]);
        push_text(key, &request.namespace);
        push_text(key, &request.path);
        push_shape(key, &request.data);
        if let Some(&index) = self.requests.get(key.as_slice()) {
            let known = &mut self.traffic.requests[index];
            known.times += 1;
            known.longest_array = known.longest_array.max(request.longest_array);
            return Some(index);
        }

        let new_identity = if request.identity == Some(next) { identity } else { None };
        // The key repeats the namespace and the path.
        let size = size_of::<Request>()
            + 2 * key.len()
            + data_size
            + entry.engine().len()
            + new_identity.as_ref().map_or(0, size_of_identity);
        if self.requests.len() == DISTINCT_MAX || size > REQUEST_MAX || self.kept + size > KEPT_MAX {
            return None;
        }
        self.kept += size;
        self.identities.extend(new_identity.map(|identity| (identity, next)));
        self.requests.insert(key.as_slice().into(), self.traffic.requests.len());
        self.traffic.requests.push(Request { engine: entry.engine().to_owned(), ..request });
        Some(self.traffic.requests.len() - 1)
    }

    pub fn finish(mut self) -> (Traffic, Vec<Arrival>) {
        let requests = &self.traffic.requests;
        let mut order: Vec<usize> = (0..requests.len()).collect();
        order.sort_by_key(|&index| Reverse(requests[index].times));
        let mut new_indices = vec![0; order.len()];
        order.into_iter().zip(0..).for_each(|(index, position)| new_indices[index] = position);
        self.observations.iter_mut().for_each(|observations| observations.finish(&new_indices));
        let arrivals = self.arrivals.map(|arrivals| arrivals.finish(&new_indices));
        let issued = self.issued.into_iter().map(|((index, is_batch), (sum_s, times))| IssuedTokens {
            request: new_indices[index] as usize,
            ttl_s: sum_s / times,
            is_batch,
            times,
        });
        let mut issued_tokens: Vec<_> = issued.collect();
        issued_tokens.sort_unstable();
        self.traffic.requests.sort_by_key(|request| Reverse(request.times));
        let mut identities: Vec<_> = self.identities.into_iter().collect();
        identities.sort_unstable_by_key(|(_, index)| *index);
        let traffic = Traffic {
            identities: identities.into_iter().map(|(identity, _)| identity).collect(),
            hashes: self.keeper.hashes,
            hashes_recognised: self.keeper.hashes_recognised,
            first: self.span.map(|(first, _)| first.to_string()),
            last: self.span.map(|(_, last)| last.to_string()),
            damaged_lines: self.traffic.lines.unread(),
            other_lines: self.traffic.lines.count(LineKind::Other),
            active: self.activity.finish(),
            issued_tokens,
            without_response: self.unpaired.max(0).unsigned_abs(),
            ..self.traffic
        };
        (traffic, arrivals.unwrap_or_default())
    }
}

fn size_of_identity(identity: &Identity) -> usize {
    let texts = identity.token_policies.iter().chain([&identity.entity_id, &identity.role]);
    size_of::<Identity>() + texts.map(|text| size_of::<String>() + text.len()).sum::<usize>()
}
