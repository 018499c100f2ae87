//! The fields of an audit entry by which it is joined with a request of the load.
//!
//! Every run parses all of its audit files. The parser is in this crate because every build optimises it.

use serde::Deserialize;
use std::borrow::Cow;

#[derive(Deserialize)]
pub struct AuditEntry<'a> {
    #[serde(borrow, default)]
    pub time: Cow<'a, str>,
    #[serde(borrow, rename = "type")]
    pub kind: Cow<'a, str>,
    #[serde(borrow, default)]
    auth: Option<Auth<'a>>,
    #[serde(borrow)]
    pub request: AuditedRequest<'a>,
    #[serde(borrow, default)]
    pub error: Option<Cow<'a, str>>,
}

#[derive(Deserialize)]
struct Auth<'a> {
    #[serde(borrow, default)]
    metadata: Option<Metadata<'a>>,
}

#[derive(Deserialize)]
struct Metadata<'a> {
    #[serde(borrow, default)]
    tenant_id: Option<Cow<'a, str>>,
}

#[derive(Deserialize)]
pub struct AuditedRequest<'a> {
    #[serde(borrow, default)]
    pub id: Cow<'a, str>,
    #[serde(borrow, default)]
    pub operation: Cow<'a, str>,
    #[serde(borrow, default)]
    pub path: Cow<'a, str>,
    #[serde(borrow, default)]
    pub remote_address: Cow<'a, str>,
}

impl<'a> AuditEntry<'a> {
    /// Inlined, it would be compiled with the optimisation level of its caller.
    #[inline(never)]
    pub fn parse(line: &'a [u8]) -> Option<Self> {
        serde_json::from_slice(line).ok()
    }

    pub fn has_tenant(&self) -> bool {
        let metadata = self.auth.as_ref().and_then(|auth| auth.metadata.as_ref());
        metadata.and_then(|metadata| metadata.tenant_id.as_deref()).is_some_and(|id| !id.is_empty())
    }
}
