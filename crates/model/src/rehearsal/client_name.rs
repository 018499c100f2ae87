//! How a rehearsal names the clients of a cluster.

/// Who sends a request. All names come from the copy, none from an audit log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ClientName {
    Entity {
        name: String,
        role: Option<RoleName>,
    },
    Role(RoleName),
    /// A token that belongs to no known entity or role.
    Token {
        policies: Vec<String>,
    },
    /// Whoever logs in with a claim or a directory entry that names this group.
    Group {
        alias: RoleName,
        /// The entities that have done so.
        members: Vec<String>,
    },
    /// A client with a token from before its role got other policies.
    Issued {
        to: Box<ClientName>,
        ttl_s: u64,
    },
    /// A root token, which also stands in for the users of keys and roles that no policy names.
    Operator,
    Anonymous,
}

/// A role, user, group or certificate of an auth method.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RoleName {
    /// For example `auth/jwt`.
    pub auth: String,
    pub name: String,
}
