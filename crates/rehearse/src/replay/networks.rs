//! The networks that a role is bound to.

use super::request::strings;
use ipnet::IpNet;
use serde_json::Value;
use std::net::IpAddr;

/// Without any, every address is admitted.
#[derive(PartialEq)]
pub struct Networks(Vec<IpNet>);

impl Networks {
    /// `None` if an item is neither an address nor a network.
    pub fn parse(setting: &Value) -> Option<Self> {
        let network = |text: &String| text.parse().ok().or_else(|| Some(text.parse::<IpAddr>().ok()?.into()));
        strings(setting).iter().map(network).collect::<Option<_>>().map(Self)
    }

    pub fn admits(&self, address: IpAddr) -> bool {
        self.0.is_empty() || self.0.iter().any(|network| network.contains(&address))
    }

    /// Whether it admits every address that `other` admits.
    pub fn includes(&self, other: &Self) -> bool {
        let is_inside = |inner| self.0.iter().any(|outer| outer.contains(inner));
        self.0.is_empty() || !other.0.is_empty() && other.0.iter().all(is_inside)
    }

    /// An address that all of them admit. `None` if there is none, or if none of them has a network.
    pub fn common_address(all: &[Self]) -> Option<IpAddr> {
        let mut firsts = all.iter().flat_map(|it| &it.0).filter_map(|network| network.hosts().next());
        firsts.find(|address| all.iter().all(|it| it.admits(*address)))
    }
}
