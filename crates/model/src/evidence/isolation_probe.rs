//! Requests that a policy must reject, and requests that it must allow: who asks for whose secrets, and how.

use crate::names::names;
use std::fmt;
use std::str::FromStr;

/// Who sends the request. Tenants are numbered from 1 in the order of the blueprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Requester {
    Tenant(u16),
    /// A client without a token.
    Nobody,
    /// A client with a token that no server has issued.
    Invented,
}

/// What the request does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Verb {
    Create,
    Update,
    Read,
    List,
    Patch,
    ReadSubkeys,
    ReadMetadata,
    UpdateMetadata,
    Delete,
    Undelete,
    DeleteVersions,
    Destroy,
    DeleteMetadata,
}

impl Verb {
    names!(
        Create = "create",
        Update = "update",
        Read = "read",
        List = "list",
        Patch = "patch",
        ReadSubkeys = "read-subkeys",
        ReadMetadata = "read-metadata",
        UpdateMetadata = "update-metadata",
        Delete = "delete",
        Undelete = "undelete",
        DeleteVersions = "delete-versions",
        Destroy = "destroy",
        DeleteMetadata = "delete-metadata"
    );

    /// A tenant's application needs these verbs for its own secrets, whatever else the policy allows.
    pub fn is_indispensable(self) -> bool {
        matches!(self, Verb::Create | Verb::Update | Verb::Read)
    }
}

/// One request that tests whether tenants are isolated. The history's `subject` holds it as `t3→t5 update`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Probe {
    pub asker: Requester,
    pub owner: u16,
    pub verb: Verb,
}

impl Probe {
    /// With more tenants only the first ones are tested, because no run has time for every pair of many.
    const TENANTS_MAX: u16 = 16;

    /// Every asker, every tenant's secrets and every verb. It includes the tenants' requests for their own
    /// secrets.
    pub fn all(tenants: u16) -> impl Iterator<Item = Probe> {
        let tenants = tenants.min(Self::TENANTS_MAX);
        let askers =
            move || (1..=tenants).map(Requester::Tenant).chain([Requester::Nobody, Requester::Invented]);
        let of_owner =
            move |owner| askers().flat_map(move |asker| Verb::ALL.map(|verb| Probe { asker, owner, verb }));
        (1..=tenants).flat_map(of_owner)
    }

    /// Whether a tenant requests its own secrets.
    pub fn is_own(self) -> bool {
        self.asker == Requester::Tenant(self.owner)
    }
}

impl fmt::Display for Requester {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Requester::Tenant(number) => write!(f, "t{number}"),
            Requester::Nobody => f.write_str("nobody"),
            Requester::Invented => f.write_str("invented"),
        }
    }
}

impl fmt::Display for Probe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}→t{} {}", self.asker, self.owner, self.verb.name())
    }
}

impl FromStr for Probe {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let tenant = |text: &str| text.strip_prefix('t').and_then(|number| number.parse().ok()).ok_or(());
        let (asker, rest) = text.split_once('→').ok_or(())?;
        let (owner, verb) = rest.split_once(' ').ok_or(())?;
        let asker = match asker {
            "nobody" => Requester::Nobody,
            "invented" => Requester::Invented,
            other => Requester::Tenant(tenant(other)?),
        };
        let verb = Verb::ALL.into_iter().find(|known| known.name() == verb).ok_or(())?;
        Ok(Probe { asker, owner: tenant(owner)?, verb })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_probe_is_read_as_it_is_written() {
        let all: Vec<_> = Probe::all(8).collect();
        assert_eq!(all.len(), 8 * 10 * Verb::ALL.len());
        assert!(all.iter().all(|probe| probe.to_string().parse() == Ok(*probe)));
        assert_eq!(all.iter().filter(|probe| probe.is_own()).count(), 8 * Verb::ALL.len());
        assert_eq!(Probe::all(1000).count(), Probe::all(16).count());
        for text in ["t1 read", "t1→t2", "t1→2 read", "who→t2 read", "t1→t2 admire", ""] {
            assert_eq!(text.parse::<Probe>(), Err(()), "{text}");
        }
    }
}
