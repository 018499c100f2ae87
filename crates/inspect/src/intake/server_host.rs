//! What production gives one server beside its configuration: names, variables and a supervisor.

use crate::intake::{Source, SourceLocation};
use std::collections::BTreeMap;
use vaultquake_input::UNKNOWN;
use vaultquake_input::configcheck::{NON_VOTER_VARIABLE, STAND_IN_SECRET};
use vaultquake_model::{FileDifference, Supervisor};

/// The variables of the server and of its libraries begin like this.
const PREFIXES: &str = "VAULT_ BAO_ AWS_ GOOGLE_ GCPCKMS_ AZURE_ CONSUL_ SSL_ PG GOMAXPROCS GOMEMLIMIT GOGC";
/// Variables that end like this hold no secret.
const SETTINGS: &str = "_ADDR _ENDPOINT RAFT_PATH MOUNT_PATH NODE_ID _NAME NAMESPACE SEAL_TYPE SEAL_KEY_ID \
                        _REGION _PROJECT KEY_RING CRYPTO_KEY LOG_LEVEL LOG_FORMAT FREELIST_TYPE _SIZE \
                        _TIMEOUT _RETRIES KEY_LABEL CURRENT_KEY_ID PREVIOUS_KEY_ID PGHOST PGPORT \
                        PGDATABASE PGSSLMODE GOMAXPROCS GOMEMLIMIT GOGC";

#[derive(Clone, Default)]
pub struct ServerHost {
    /// The first is its host name.
    pub names: Vec<String>,
    /// The names of the services that lead to it and to its peers.
    pub shared_names: Vec<String>,
    /// The files as its start command leaves them.
    pub configuration: Vec<Source>,
    pub process: ServerProcess,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ServerProcess {
    /// The place of its unit or container.
    pub location: Option<SourceLocation>,
    /// The variables without secrets. A value may have placeholders.
    pub environment: BTreeMap<String, String>,
    pub supervisor: Supervisor,
    /// What the drills do not follow.
    pub differences: Vec<FileDifference>,
    /// Whether a guess may keep it from working.
    pub is_guessed: bool,
    pub has_image: bool,
    pub(crate) variables: KnownVariables,
    /// Whether no file shows that it may lock its memory.
    pub(crate) may_lack_mlock: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum KnownVariables {
    #[default]
    Some,
    /// Its environment files were read, but people leave secrets out of what they commit.
    AsCommitted,
    All,
}

impl ServerProcess {
    pub(crate) fn at(location: &SourceLocation) -> Self {
        Self { location: Some(location.clone()), ..Self::default() }
    }

    pub(crate) fn in_container(location: &SourceLocation) -> Self {
        Self { has_image: true, ..Self::at(location) }
    }

    pub fn note(&mut self, difference: FileDifference) {
        match self.location.clone() {
            Some(location) => self.note_at(&location, difference),
            None => self.differences.push(difference),
        }
    }

    pub(crate) fn note_at(&mut self, location: &SourceLocation, difference: FileDifference) {
        self.differences
            .push(FileDifference { lines: vec![location.line], ..difference.in_file(&location.file) });
    }

    pub(crate) fn skip(&mut self, location: &SourceLocation, key: &str) {
        let done = format!("The drills do not follow `{key}`.");
        self.note_at(location, FileDifference::decisive(done, "what it does to the server"));
    }

    /// `name` is without `VAULT_` or `BAO_`.
    pub fn variable(&self, name: &str) -> Option<&String> {
        ["BAO", "VAULT"].iter().find_map(|prefix| self.environment.get(&format!("{prefix}_{name}")))
    }

    /// Takes only values that are known to be no secret.
    pub(crate) fn set_variable(&mut self, name: &str, value: &str) {
        let ends_with =
            |endings: &str| endings.split(' ').any(|ending| name.to_uppercase().ends_with(ending));
        if value.is_empty() || !name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_') {
            return;
        }
        if ends_with("HTTP_PROXY HTTPS_PROXY PROXY_ADDR GODEBUG") {
            let done = format!("The servers did not get {name}.");
            return self.note(FileDifference::decisive(done, "what it does to their connections"));
        }
        let withheld = FileDifference::minor(
            "Variables that may hold a secret or name a file were replaced or left out.",
            "their values",
        );
        let is_switch = matches!(value, "true" | "false" | "0" | "1") && !ends_with("PERMISSIONS_CHECK");
        let taken = match name {
            _ if !PREFIXES.split(' ').any(|prefix| name.starts_with(prefix)) => return,
            _ if ends_with("_TOKEN CURRENT_KEY PREVIOUS_KEY") => STAND_IN_SECRET,
            // Any text turns this switch on, and one that is not known may be empty.
            _ if ends_with(NON_VOTER_VARIABLE) && (value.contains(['$', '{']) || value.contains(UNKNOWN)) => {
                let done =
                    format!("The servers did not get {name}, because your files do not show its value.");
                return self.note(FileDifference::decisive(done, "whether they vote"));
            }
            _ if ends_with(NON_VOTER_VARIABLE) && !is_switch => "true",
            _ if ends_with("CONNECTION_URL") => UNKNOWN,
            _ if !ends_with(SETTINGS) && !is_switch => return self.note(withheld),
            _ if value.contains(['@', '?']) || value.contains("$(") => UNKNOWN,
            // The server evaluates only its own templates.
            _ if value.contains("{{") && !value.contains("Get") => UNKNOWN,
            _ => value,
        };
        if taken != value {
            self.note(withheld);
        }
        self.environment.insert(name.to_owned(), taken.to_owned());
    }

    /// `words` are those of the server's command. Other values than those for the log may be secrets.
    pub(crate) fn set_flags(&mut self, words: &[String]) {
        let mut words = words.iter().skip_while(|word| *word != "server").peekable();
        while let Some(word) = words.find(|word| word.starts_with('-')) {
            let (flag, value) = match word.split_once('=') {
                Some((flag, value)) => (flag, Some(value)),
                None => (&**word, words.next_if(|next| !next.starts_with(['-', '$'])).map(String::as_str)),
            };
            let is_word =
                |text: &str| text.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '-');
            let done = format!("The servers did not get the flag `{flag}`.");
            match (flag.trim_start_matches('-'), value) {
                ("config", _) => {}
                ("log-level" | "log-format", Some(value)) if is_word(value) => {
                    self.supervisor.flags.push(format!("{flag}={value}"));
                }
                (name, None) if is_word(name) && !name.starts_with("dev") => {
                    self.supervisor.flags.push(flag.into())
                }
                (name, _) if name.starts_with("log-") => self.note(FileDifference::minor(done, "their logs")),
                _ => self.note(FileDifference::decisive(done, "what it does")),
            }
        }
    }
}
