//! The headers of an attach file, and its settings that are on or off and newer than the struct `AttachFile`.
//!
//! Callers of the library build that struct by literal, so it can get no new field. In memory a switch is an entry of
//! `headers` under a name that no header can have. In files it is a key of its own.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::fmt;

/// The value of a header. It may be a secret, so `Debug` does not print it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HeaderText(pub String);

impl fmt::Debug for HeaderText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HeaderText(…)")
    }
}

type Headers = BTreeMap<String, HeaderText>;

/// Among the `overrides` of a run that accepted every certificate. Reports show it with the verdict.
pub const TLS_NOT_VERIFIED: &str = "TLS certificates are NOT verified (VAULT_SKIP_VERIFY or tls_skip_verify): any server \
                                    could get the token, and a wrong or expired certificate goes unnoticed";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttachSwitch {
    /// Accept every certificate.
    TlsSkipVerify,
    /// Connect through the proxies that the environment names.
    UseProxy,
    /// See [`AttachSource::Flags`]. Only the records of a run have this key.
    FromFlags,
}

/// What the user has described the cluster with. A way out in a message has to name that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttachSource {
    File,
    /// The options of `--backend kubernetes`, from which a file is made that the user never sees.
    Flags,
}

impl AttachSource {
    pub fn pick<T>(self, of_file: T, of_flags: T) -> T {
        match self {
            Self::File => of_file,
            Self::Flags => of_flags,
        }
    }
}

impl AttachSwitch {
    pub(super) const ALL: [Self; 3] = [Self::TlsSkipVerify, Self::UseProxy, Self::FromFlags];

    pub(super) fn entry(self) -> &'static str {
        match self {
            Self::TlsSkipVerify => ":tls_skip_verify",
            Self::UseProxy => ":use_proxy",
            Self::FromFlags => ":from_flags",
        }
    }

    pub(super) fn set(self, headers: &mut Headers, on: bool) {
        match on {
            true => headers.insert(self.entry().to_owned(), HeaderText(String::new())),
            false => headers.remove(self.entry()),
        };
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Keys {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    headers: Headers,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    tls_skip_verify: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    use_proxy: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    from_flags: bool,
}

pub(super) fn serialize<S: Serializer>(headers: &Headers, serializer: S) -> Result<S::Ok, S::Error> {
    let mut headers = headers.clone();
    let [tls_skip_verify, use_proxy, from_flags] =
        AttachSwitch::ALL.map(|switch| headers.remove(switch.entry()).is_some());
    Keys { headers, tls_skip_verify, use_proxy, from_flags }.serialize(serializer)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Headers, D::Error> {
    let Keys { mut headers, tls_skip_verify, use_proxy, from_flags } = Keys::deserialize(deserializer)?;
    AttachSwitch::TlsSkipVerify.set(&mut headers, tls_skip_verify);
    AttachSwitch::UseProxy.set(&mut headers, use_proxy);
    AttachSwitch::FromFlags.set(&mut headers, from_flags);
    Ok(headers)
}
