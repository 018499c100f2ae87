//! What the counts of an inventory count.
//!
//! A [`Count`] has only a name, and stored inventories are compared by it. So these names are ids
//! that never change, and only this file writes or reads them.

use vaultquake_model::Count;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Counted {
    Entities,
    EntityAliases,
    Groups,
    Leases,
    Certificates,
}

impl Counted {
    const ALL: [Self; 5] =
        [Self::Entities, Self::EntityAliases, Self::Groups, Self::Leases, Self::Certificates];

    fn id(self) -> &'static str {
        match self {
            Self::Entities => "entities",
            Self::EntityAliases => "entity aliases",
            Self::Groups => "groups",
            Self::Leases => "leases",
            Self::Certificates => "certificates",
        }
    }

    /// `path` is that of the mount for certificates, and else that of the namespace. It is empty or ends with
    /// a slash.
    pub fn at(self, path: &str, number: Option<u64>) -> Count {
        let what = match (self, path) {
            (_, "") => self.id().to_owned(),
            (Self::Certificates, _) => format!("{} of {path}", self.id()),
            _ => format!("{} in {path}", self.id()),
        };
        Count { what, number }
    }

    pub fn of(count: &Count) -> Option<Self> {
        Self::ALL.into_iter().find(|counted| count.what.starts_with(counted.id()))
    }

    /// Leases end by themselves, and servers tidy up old certificates.
    pub fn falls_by_itself(self) -> bool {
        matches!(self, Self::Leases | Self::Certificates)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_in_stored_inventories_are_written_and_read_as_before() {
        for (counted, path, stored) in [
            (Counted::Entities, "", "entities"),
            (Counted::EntityAliases, "leases/", "entity aliases in leases/"),
            (Counted::Groups, "", "groups"),
            (Counted::Leases, "team/", "leases in team/"),
            (Counted::Certificates, "pki/", "certificates of pki/"),
        ] {
            let count = counted.at(path, None);
            assert_eq!(count.what, stored);
            assert_eq!(Counted::of(&count), Some(counted));
        }
    }
}
