//! The first secrets of each kind that the servers issue, for the search in their files. A server that logs
//! one password logs them all, and a search for thousands would need gigabytes of memory.

use std::sync::Mutex;

const KEPT_OF_A_KIND: usize = 16;

#[derive(Default)]
pub struct IssuedSecrets(Mutex<Vec<(&'static str, String)>>);

impl IssuedSecrets {
    /// `kind` describes the secret in reports.
    pub fn note(&self, kind: &'static str, secret: &str) {
        let mut kept = self.0.lock().unwrap();
        let of_kind = kept.iter().filter(|(other, _)| *other == kind).count();
        if of_kind < KEPT_OF_A_KIND && !kept.iter().any(|(_, other)| other == secret) {
            kept.push((kind, secret.to_owned()));
        }
    }

    pub fn all(&self) -> Vec<(&'static str, String)> {
        self.0.lock().unwrap().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_secrets_of_one_kind_leave_room_for_another() {
        let issued = IssuedSecrets::default();
        (0..100).for_each(|number| issued.note("password", &number.to_string()));
        (0..100).for_each(|_| issued.note("key", "always the same"));
        assert_eq!(issued.all().len(), KEPT_OF_A_KIND + 1);
    }
}
