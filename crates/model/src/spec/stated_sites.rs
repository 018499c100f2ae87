//! The key `sites`, which scenarios and `vaultquake.yaml` share.

use crate::{NodeId, RoundTrip, Sites, Span, Target};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

const CLIENTS: &str = "clients";
const ROUND_TRIP: &str = "round_trip";
const EXAMPLE: &str = "`sites: { east: [n1, n2], west: [n3], round_trip: 18ms }`";
/// Beyond this, Raft's heartbeats time out with the shortest setting.
const ROUND_TRIP_MAX: Span = Span::from_secs(1);
const SITES_MAX: usize = 12;
const NAME_MAX: usize = 32;

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("{problem}; {help}")]
pub struct SitesError {
    pub problem: String,
    pub help: String,
}

fn refuse<T>(problem: impl Into<String>, help: impl Into<String>) -> Result<T, SitesError> {
    Err(SitesError { problem: problem.into(), help: help.into() })
}

/// The sites as a file states them, before they are compared with a cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct StatedSites {
    /// The names of the nodes of each site.
    pub members: BTreeMap<String, Vec<String>>,
    pub clients: Option<String>,
    round_trips: StatedRoundTrips,
}

#[derive(Clone, Debug, PartialEq)]
enum StatedRoundTrips {
    Equal(Span),
    ByPair(Vec<RoundTrip>),
}

impl StatedSites {
    pub fn from_json(value: &Value) -> Result<Self, SitesError> {
        let Some(entries) = value.as_object() else {
            return refuse("`sites` is no mapping", format!("write for example {EXAMPLE}"));
        };
        let Some(round_trips) = entries.get(ROUND_TRIP) else {
            return refuse(
                "`sites` lacks `round_trip`",
                "add the time that `ping` shows, such as `round_trip: 18ms`",
            );
        };
        let mut members = BTreeMap::new();
        for (name, nodes) in entries.iter().filter(|(key, _)| *key != CLIENTS && *key != ROUND_TRIP) {
            members.insert(site_name(name)?, node_names(name, nodes)?);
        }
        if members.len() > SITES_MAX {
            return refuse(format!("there are {} sites", members.len()), format!("name at most {SITES_MAX}"));
        }
        let clients = match entries.get(CLIENTS) {
            None => None,
            Some(Value::String(name)) => Some(site_name(name)?),
            Some(_) => {
                return refuse(
                    "`clients` is not the name of a site",
                    "name one site, such as `clients: east`",
                );
            }
        };
        let round_trips = match round_trips {
            Value::Object(by_site) => StatedRoundTrips::ByPair(pairs(by_site)?),
            time => StatedRoundTrips::Equal(round_trip(time)?),
        };
        Ok(Self { members, clients, round_trips })
    }

    /// Compares the sites with a cluster that begins with `founders` nodes, and has `all` once others have
    /// joined. The nodes must be named by their ids.
    pub fn place(&self, founders: u8, all: u8) -> Result<Sites, SitesError> {
        if self.members.len() < 2 {
            return refuse("`sites` names fewer than two sites", format!("write for example {EXAMPLE}"));
        }
        let ids: Vec<String> = (1..=all).map(|number| format!("n{number}")).collect();
        let mut sites_by_node = BTreeMap::new();
        for (site, nodes) in &self.members {
            for node in nodes {
                if !ids.contains(node) {
                    let problem = format!("the site `{site}` has the unknown node `{node}`");
                    return refuse(problem, format!("the nodes are {}", ids.join(", ")));
                }
                if let Some(other) = sites_by_node.insert(node, site) {
                    return refuse(format!("{node} is in `{other}` and in `{site}`"), "list each node once");
                }
            }
        }
        if let Some(node) = ids.iter().take(founders.into()).find(|id| !sites_by_node.contains_key(id)) {
            return refuse(format!("{node} is in no site"), format!("list all {founders} nodes"));
        }
        let of_first_node = ids.first().and_then(|first| sites_by_node.get(first)).copied();
        let clients = self.clients.as_ref().or(of_first_node).cloned().unwrap_or_default();
        self.check_is_site(&clients)?;
        let with_ids = |(site, nodes): (&String, &Vec<String>)| {
            (site.clone(), nodes.iter().map(|node| NodeId::new(node.as_str())).collect())
        };
        Ok(Sites {
            members: self.members.iter().map(with_ids).collect(),
            clients,
            round_trips: self.pairs()?,
        })
    }

    pub fn check_is_site(&self, name: &str) -> Result<(), SitesError> {
        if self.members.contains_key(name) {
            return Ok(());
        }
        let name = site_name(name)?;
        let names: Vec<&str> = self.members.keys().map(String::as_str).collect();
        let help =
            format!("the sites are {}; a site without nodes is written `{name}: []`", names.join(", "));
        refuse(format!("there is no site `{name}`"), help)
    }

    /// One round trip for each pair of sites.
    fn pairs(&self) -> Result<Vec<RoundTrip>, SitesError> {
        if let StatedRoundTrips::ByPair(stated) = &self.round_trips {
            for RoundTrip { between: [one, other], .. } in stated {
                self.check_is_site(one)?;
                self.check_is_site(other)?;
            }
        }
        let mut pairs = Vec::new();
        for (index, one) in self.members.keys().enumerate() {
            for other in self.members.keys().skip(index + 1) {
                pairs.push(RoundTrip { between: [one.clone(), other.clone()], time: self.time(one, other)? });
            }
        }
        Ok(pairs)
    }

    fn time(&self, one: &str, other: &str) -> Result<Span, SitesError> {
        let stated = match &self.round_trips {
            StatedRoundTrips::Equal(time) => return Ok(*time),
            StatedRoundTrips::ByPair(stated) => stated,
        };
        let of_pair =
            stated.iter().filter(|trip| trip.between == [one, other] || trip.between == [other, one]);
        match of_pair.map(|trip| trip.time).collect::<Vec<_>>()[..] {
            [] => refuse(
                format!("there is no round trip between `{one}` and `{other}`"),
                format!("add it to `round_trip`, such as `{one}: {{ {other}: 18ms }}`"),
            ),
            [time, back] if time != back => refuse(
                format!("`{one}` and `{other}` have two different round trips"),
                "state each pair once",
            ),
            [time, ..] => Ok(time),
        }
    }
}

impl Sites {
    /// As the value of the key `sites`.
    pub fn to_json(&self) -> Value {
        let mut stated = json!(self.members);
        stated[CLIENTS] = json!(self.clients);
        for RoundTrip { between: [one, other], time } in &self.round_trips {
            stated[ROUND_TRIP][one][other] = json!(time);
        }
        stated
    }

    /// The JSON Schema of the key `sites`.
    pub fn schema() -> Value {
        let time = json!({ "type": "string" });
        let by_pair = json!({ "type": "object", "additionalProperties": { "type": "object", "additionalProperties": time } });
        json!({
            "type": "object",
            "required": [ROUND_TRIP],
            "properties": { CLIENTS: { "type": "string" }, ROUND_TRIP: { "anyOf": [time, by_pair] } },
            "additionalProperties": { "type": ["array", "string"], "items": { "type": "string" } },
        })
    }
}

/// A site is a target of faults, so its name must not be that of another target.
fn site_name(name: &str) -> Result<String, SitesError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    if name.is_empty() || name.len() > NAME_MAX || !name.chars().all(is_allowed) {
        let help = format!("use at most {NAME_MAX} letters, digits and hyphens, such as `eu-west-1a`");
        return refuse("the name of a site is not valid", help);
    }
    let is_node = name.strip_prefix('n').is_some_and(|number| number.parse::<u32>().is_ok());
    if is_node || Target::is_word(name) || name == "dead" || name == "named" {
        return refuse(format!("`{name}` is already a target of faults"), "give the site another name");
    }
    Ok(name.to_owned())
}

fn node_names(site: &str, nodes: &Value) -> Result<Vec<String>, SitesError> {
    let listed = match nodes {
        Value::Array(listed) => listed.as_slice(),
        Value::Null => &[],
        one => std::slice::from_ref(one),
    };
    let is_name =
        |name: &&str| name.len() <= 253 && !name.contains(|c: char| c.is_whitespace() || c.is_control());
    let names: Option<Vec<String>> =
        listed.iter().map(|node| node.as_str().filter(is_name).map(str::to_owned)).collect();
    match names {
        Some(names) => Ok(names),
        None => refuse(format!("the site `{site}` is no list of nodes"), format!("write `{site}: [n1, n2]`")),
    }
}

fn pairs(by_site: &Map<String, Value>) -> Result<Vec<RoundTrip>, SitesError> {
    let mut pairs = Vec::new();
    for (one, others) in by_site {
        let Some(others) = others.as_object() else {
            let help =
                "write one time for all sites, or one for each pair: `round_trip: { east: { west: 18ms } }`";
            return refuse("`round_trip` does not name pairs of sites", help);
        };
        for (other, time) in others {
            if one == other {
                return refuse("the nodes of one site have no distance", "make each zone a site of its own");
            }
            pairs.push(RoundTrip { between: [site_name(one)?, site_name(other)?], time: round_trip(time)? });
        }
    }
    Ok(pairs)
}

fn round_trip(value: &Value) -> Result<Span, SitesError> {
    let help = format!("write a time above 0 and up to {ROUND_TRIP_MAX} with its unit, such as `18ms`");
    match value.as_str().and_then(|text| text.parse::<Span>().ok()) {
        None => refuse("a round trip is no time", help),
        Some(time) if time.0.is_zero() || time > ROUND_TRIP_MAX => {
            refuse(format!("a round trip of {time} is not possible"), help)
        }
        Some(time) => Ok(time),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn placed(stated: Value) -> Result<Sites, SitesError> {
        StatedSites::from_json(&stated)?.place(3, 3)
    }

    #[test]
    fn pairs_have_their_own_round_trips_and_are_written_as_they_are_read() {
        let round_trips = json!({ "east": { "west": "18ms", "asia": "200ms" }, "asia": { "west": "180ms" } });
        let stated = json!({ "east": ["n2", "n3"], "west": "n1", "asia": [], "round_trip": round_trips });
        let sites = placed(stated).unwrap();
        assert_eq!(sites.round_trip("west", "asia"), Span::from_ms(180));
        assert_eq!(
            sites.words(),
            "asia, east (n2, n3) and west (n1), 18ms to 200ms apart, with the clients in west"
        );
        assert_eq!(placed(sites.to_json()), Ok(sites));
    }

    #[test]
    fn each_mistake_is_named() {
        for (change, problem) in [
            (json!({ "west": ["n4"] }), "the site `west` has the unknown node `n4`"),
            (json!({ "west": ["n2", "n3"] }), "n2 is in `east` and in `west`"),
            (json!({ "west": [] }), "n3 is in no site"),
            (json!({ "west": 1 }), "the site `west` is no list of nodes"),
            (json!({ "leader": [] }), "`leader` is already a target of faults"),
            (json!({ "<b>": [] }), "the name of a site is not valid"),
            (json!({ "clients": "north" }), "there is no site `north`"),
            (json!({ "round_trip": 18 }), "a round trip is no time"),
            (json!({ "round_trip": "18s" }), "a round trip of 18s is not possible"),
            (json!({ "round_trip": {} }), "there is no round trip between `east` and `west`"),
            (json!({ "round_trip": { "east": { "wets": "1ms" } } }), "there is no site `wets`"),
            (
                json!({ "round_trip": { "east": { "west": "1ms" }, "west": { "east": "2ms" } } }),
                "`east` and `west` have two different round trips",
            ),
        ] {
            let mut stated = json!({ "east": ["n1", "n2"], "west": ["n3"], "round_trip": "18ms" });
            stated.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
            assert_eq!(placed(stated).unwrap_err().problem, problem);
        }
    }
}
