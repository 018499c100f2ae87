//! The secrets that the load reads and writes. They have numbers, the keys, and are distributed over the
//! tenants.
//!
//! The path of a key contains a tenant's id and is not secret. Values come from the operating system's
//! generator, never from the run's seed, because the seed is in shareable files.

use super::issued_secrets::IssuedSecrets;
use super::login_response::Grant;
use super::mount_paths::KvMount;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rand::RngExt;
use ring::digest::{Context, SHA256};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::OnceLock;
use vaultquake_cluster::backend::TenantAccess;
use vaultquake_cluster::bootstrap::tenant_policies;
use vaultquake_model::{AppRole, Writer};

/// The number of keys for each purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyspacePlan {
    /// Keys for reads and writes.
    pub shared: u32,
    /// Keys for check-and-set, each used by one operation at a time. If there are none, check-and-set
    /// operations compete for the shared keys.
    pub cas: u32,
}

pub struct Keyspace {
    plan: KeyspacePlan,
    mount: KvMount,
    tenants: Vec<TenantAccess>,
    /// The token that writes where tenants may only read.
    operator_token: String,
    /// Part of every value, so that a leak can be searched for.
    canary: String,
    /// The key of the digests in the history. Without it, a guess of a value could be checked against its
    /// digest.
    salt: [u8; 16],
    /// The size of the values of the loads' keys, if it is more than they need to be unique.
    value_bytes: usize,
    /// The data paths of the shared keys. To build one takes as many allocations as the rest of a read.
    shared_paths: Vec<OnceLock<String>>,
    /// What the role of each tenant gives its tokens. Empty if the roles are not known.
    grants: Vec<Grant>,
    pub(crate) issued: IssuedSecrets,
}

/// The hexadecimal digits that follow the canary in a value.
const RANDOM_DIGITS: usize = 32;
/// In the value of a key, so many of those digits are random. The others are a digest of them and the key.
const UNIQUE_DIGITS: usize = 24;

/// The reverse: the part and the key of a path below `mount`, if it belongs to a key.
pub fn key_of_path<'p>(mount: &str, path: &'p str) -> Option<(&'p str, u32)> {
    let (part, rest) = path.strip_prefix(mount)?.strip_prefix('/')?.split_once('/')?;
    let key = rest.rsplit_once('/')?.1.strip_prefix("vq-")?;
    Some((part, key.parse().ok()?))
}

/// The key of a path below a mount of KV version 1.
pub fn key_of_value_path(mount: &str, path: &str) -> Option<u32> {
    let below = path.strip_prefix(mount)?.strip_prefix('/')?;
    below.rsplit_once('/')?.1.strip_prefix("vq-")?.parse().ok()
}

/// A KV v2 mount keeps ten versions. With at most seven writes per key, every version can be read back.
const VERSIONS_PER_KEY: f64 = 7.0;
const SHARED_MIN: f64 = 64.0;
const SHARED_MAX: f64 = 20_000.0;

impl KeyspacePlan {
    /// `writes` and `cas_writes` are the planned numbers. `cas_rate`, per second, determines how many
    /// operations can be in flight during an outage.
    pub fn for_load(writes: f64, cas_writes: f64, cas_rate: f64) -> Self {
        let shared = (writes / VERSIONS_PER_KEY).ceil().clamp(SHARED_MIN, SHARED_MAX) as u32;
        let in_flight = cas_rate * 12.0;
        let cas = if cas_writes > 0.0 {
            (cas_writes / VERSIONS_PER_KEY).max(in_flight).ceil().clamp(16.0, 20_000.0) as u32
        } else {
            0
        };
        Self { shared, cas }
    }

    /// The same for KV version 1, which keeps only the newest value. With one write per key, every value can
    /// be read back.
    pub fn for_values(writes: f64) -> Self {
        Self { shared: writes.ceil().clamp(SHARED_MIN, SHARED_MAX) as u32, cas: 0 }
    }
}

impl Keyspace {
    pub fn new(plan: KeyspacePlan, mount: KvMount, tenants: Vec<TenantAccess>, canary: String) -> Self {
        let operator_token = String::new();
        Self {
            plan,
            mount,
            tenants,
            operator_token,
            canary,
            salt: rand::rng().random(),
            value_bytes: 0,
            shared_paths: vec![OnceLock::new(); plan.shared as usize],
            grants: Vec::new(),
            issued: IssuedSecrets::default(),
        }
    }

    /// Uses `token` for writes if the mount says that operators write.
    pub fn with_operator(self, token: &str) -> Self {
        Self { operator_token: token.to_owned(), ..self }
    }

    /// Says which role the tenants have. `prefix` is the beginning of every name on an attached cluster.
    pub fn with_role(self, role: &AppRole, prefix: &str) -> Self {
        let policies = self.tenants.iter().map(|tenant| tenant_policies(role, prefix, &tenant.tenant_id));
        Self { grants: policies.map(|policies| Grant::new(policies, role.token_ttl)).collect(), ..self }
    }

    /// The passwords and private keys to search the servers' files for, each with the words for its kind.
    pub fn issued_secrets(&self) -> Vec<(&'static str, String)> {
        self.issued.all()
    }

    pub fn with_value_size(self, bytes: usize) -> Self {
        Self { value_bytes: bytes, ..self }
    }

    pub(crate) fn with_salt(self, salt: [u8; 16]) -> Self {
        Self { salt, ..self }
    }

    pub(crate) fn salt(&self) -> [u8; 16] {
        self.salt
    }

    pub(crate) fn operator_token(&self) -> &str {
        &self.operator_token
    }

    pub fn shared(&self) -> Range<u32> {
        0..self.plan.shared
    }

    pub fn cas(&self) -> Range<u32> {
        self.plan.shared..self.plan.shared + self.plan.cas
    }

    /// A key for the failover probe, which no load uses.
    pub fn probe(&self, attempt: u32) -> u32 {
        self.plan.shared + self.plan.cas + attempt
    }

    pub fn tenant(&self, key: u32) -> &TenantAccess {
        &self.tenants[key as usize % self.tenants.len()]
    }

    /// What the role of the key's tenant gives its tokens.
    pub(crate) fn grant(&self, key: u32) -> Option<&Grant> {
        self.grants.get(key as usize % self.tenants.len())
    }

    /// The token that may write and remove a key.
    pub fn writer_token(&self, key: u32) -> &str {
        match self.mount.writer {
            Writer::Tenant => &self.tenant(key).token,
            Writer::Operator => &self.operator_token,
        }
    }

    /// The tenants in the order of their numbers. The first keys belong to one tenant each, in this order.
    pub fn tenants(&self) -> &[TenantAccess] {
        &self.tenants
    }

    pub fn any_tenant(&self, draw: u64) -> &TenantAccess {
        &self.tenants[(draw % self.tenants.len() as u64) as usize]
    }

    /// Whether the mount keeps old versions and numbers them. KV version 1 does not.
    pub fn keeps_versions(&self) -> bool {
        self.mount.version != 1
    }

    /// The path of a key below the mount's `data/`, `metadata/` and so on, as documented. KV version 1 has no
    /// such parts.
    fn path_in(&self, part: &str, key: u32) -> String {
        self.path_beside(part, key, &format!("vq-{key}"))
    }

    /// The path of another secret of the same tenant.
    pub fn path_beside(&self, part: &str, key: u32, name: &str) -> String {
        let mount = &self.mount.path;
        let below = self.below_mount(key, name);
        if self.keeps_versions() { format!("{mount}/{part}/{below}") } else { format!("{mount}/{below}") }
    }

    /// The path below the mount. Clients name the mount and this path separately.
    pub fn below_mount(&self, key: u32, name: &str) -> String {
        // Each tenant has keys in every folder.
        let turn = key as usize / self.tenants.len();
        let folder = &self.mount.folders[turn % self.mount.folders.len()];
        let folder = folder.replace("{tenant_id}", &self.tenant(key).tenant_id);
        format!("{folder}/{name}")
    }

    pub fn data_path(&self, key: u32) -> String {
        self.path_in("data", key)
    }

    /// The same for one of the shared keys.
    pub(crate) fn shared_path(&self, key: u32) -> &str {
        self.shared_paths[key as usize].get_or_init(|| self.data_path(key))
    }

    pub fn metadata_path(&self, key: u32) -> String {
        self.path_in("metadata", key)
    }

    /// The paths of the lists, and the keys that each list must contain, by name and number.
    pub fn lists(&self, keys: &[u32]) -> BTreeMap<String, Vec<(String, u32)>> {
        let mut lists: BTreeMap<String, Vec<(String, u32)>> = BTreeMap::new();
        for &key in keys {
            let path = self.metadata_path(key);
            if let Some((folder, name)) = path.rsplit_once('/') {
                lists.entry(format!("{folder}?list=true")).or_default().push((name.to_owned(), key));
            }
        }
        lists
    }

    pub fn undelete_path(&self, key: u32) -> String {
        self.path_in("undelete", key)
    }

    pub fn destroy_path(&self, key: u32) -> String {
        self.path_in("destroy", key)
    }

    pub fn mount(&self) -> &str {
        &self.mount.path
    }

    /// A value that was never used before.
    pub fn fresh_value(&self) -> String {
        let random: u128 = rand::rng().random();
        format!("{}-{random:032x}", self.canary)
    }

    /// Whether a text contains values of this run, but none that `is_own` accepts. A value that is cut off
    /// does not count.
    pub fn shows_only_foreign_values(&self, text: &str, is_own: impl Fn(&str) -> bool) -> bool {
        let start = format!("{}-", self.canary);
        let whole = |(at, _)| {
            let value: &str = text.get(at..at + start.len() + RANDOM_DIGITS)?;
            if value[start.len()..].bytes().all(|byte| byte.is_ascii_hexdigit()) { Some(value) } else { None }
        };
        let mut values = text.match_indices(&start).filter_map(whole).peekable();
        values.peek().is_some() && !values.any(is_own)
    }

    /// The same as [`Self::fresh_value`], padded to a size.
    pub(crate) fn fresh_value_of(&self, bytes: usize) -> String {
        let value = self.fresh_value();
        let padding = "x".repeat(bytes.saturating_sub(value.len()));
        value + &padding
    }

    /// The same for a key. The failover probe writes a hundred times a second, so its values stay small.
    pub(crate) fn fresh_value_for(&self, key: u32) -> String {
        let mut value = self.fresh_value_of(if key < self.probe(0) { self.value_bytes } else { 0 });
        let digits = self.owner_digits();
        let owner = self.owner_mark(key, &value[..digits.start]);
        value.replace_range(digits, &owner);
        value
    }

    /// Whether [`Self::fresh_value_for`] has made the value for this key. That needs no list of values.
    pub(crate) fn is_value_of(&self, key: u32, value: &str) -> bool {
        let digits = self.owner_digits();
        let size = if key < self.probe(0) { self.value_bytes.max(digits.end) } else { digits.end };
        value.len() == size
            && value.is_ascii()
            && value[digits.clone()] == self.owner_mark(key, &value[..digits.start])
            && value[digits.end..].bytes().all(|byte| byte == b'x')
    }

    /// Whether the text has any value of this run.
    pub(crate) fn has_value(&self, text: &str) -> bool {
        self.shows_only_foreign_values(text, |_| false)
    }

    /// Where a value shows its key.
    fn owner_digits(&self) -> Range<usize> {
        let start = self.canary.len() + 1;
        start + UNIQUE_DIGITS..start + RANDOM_DIGITS
    }

    fn owner_mark(&self, key: u32, unique: &str) -> String {
        let mut digest = self.digest(format!("{key} {unique}"));
        digest.truncate(RANDOM_DIGITS - UNIQUE_DIGITS);
        digest
    }

    /// The digest of a value that a response contains as base64; `None` if it is not valid base64.
    pub fn digest_of_base64(&self, value: &str) -> Option<String> {
        STANDARD.decode(value).ok().map(|bytes| self.digest(bytes))
    }

    pub fn digest(&self, value: impl AsRef<[u8]>) -> String {
        let mut hash = Context::new(&SHA256);
        hash.update(&self.salt);
        hash.update(value.as_ref());
        let hash = hash.finish();
        let first = hash.as_ref().first_chunk().expect("a hash has 32 bytes");
        format!("{:016x}", u64::from_be_bytes(*first))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keyspace() -> Keyspace {
        let tenant = |id: &str| TenantAccess {
            tenant_id: id.into(),
            role_id: String::new(),
            secret_id: String::new(),
            token: String::new(),
        };
        let plan = KeyspacePlan::for_load(700.0, 70.0, 2.0);
        Keyspace::new(plan, "secret".into(), vec![tenant("t1"), tenant("t2")], "vqc-test".into())
    }

    #[test]
    fn keys_do_not_overlap_and_are_below_their_tenants_path() {
        let keys = keyspace();
        assert_eq!(keys.shared(), 0..100);
        assert_eq!(keys.cas(), 100..124);
        assert!(keys.probe(0) >= keys.cas().end);
        assert_eq!(keys.data_path(3), "secret/data/tenants/t2/exchanges/vq-3");
        assert!(keys.shared().all(|key| keys.shared_path(key) == keys.data_path(key)));
        assert_eq!(key_of_path("secret", &keys.destroy_path(3)), Some(("destroy", 3)));
        let lists = keys.lists(&[1, 2, 3]);
        let of_t2 = vec![("vq-1".to_owned(), 1), ("vq-3".to_owned(), 3)];
        assert_eq!((lists.len(), &lists["secret/metadata/tenants/t2/exchanges?list=true"]), (2, &of_t2));
        for other in [
            "other/data/tenants/t2/exchanges/vq-3",
            "secret/data/tenants/t2/exchanges/mine",
            "secret/data/vq",
        ] {
            assert_eq!(key_of_path("secret", other), None, "{other}");
        }
    }

    #[test]
    fn folders_are_used_in_turn_and_operators_write_where_the_mount_says_so() {
        let folders = ["production/asr-service", "development/{tenant_id}"].map(String::from).to_vec();
        let keys = keyspace();
        assert_eq!(keys.writer_token(1), "");
        let mount = KvMount { path: "config".into(), version: 2, folders, writer: Writer::Operator };
        let keys = Keyspace { mount, ..keys }.with_operator("s.root");
        assert_eq!(keys.writer_token(1), "s.root");
        let paths: Vec<_> = (0..5).map(|key| keys.data_path(key)).collect();
        assert_eq!(paths[1], "config/data/production/asr-service/vq-1");
        assert_eq!(paths[2], "config/data/development/t1/vq-2");
        assert_eq!(paths[3], "config/data/development/t2/vq-3");
        assert_eq!(paths[4], "config/data/production/asr-service/vq-4");
        assert_eq!(key_of_path("config", &paths[3]), Some(("data", 3)));
    }

    #[test]
    fn a_mount_of_version_1_has_one_path_for_each_key() {
        let keys = keyspace();
        let mount = KvMount { version: 1, ..KvMount::from("old") };
        let keys = Keyspace { mount, ..keys };
        assert_eq!(keys.data_path(3), "old/tenants/t2/exchanges/vq-3");
        assert_eq!(key_of_value_path("old", &keys.data_path(3)), Some(3));
        assert_eq!(keys.lists(&[1]).keys().next().unwrap(), "old/tenants/t2/exchanges?list=true");
        assert_eq!(KeyspacePlan::for_values(700.0), KeyspacePlan { shared: 700, cas: 0 });
        for other in ["other/tenants/vq-3", "old/vq-3", "old/tenants/mine"] {
            assert_eq!(key_of_value_path("old", other), None, "{other}");
        }
    }

    #[test]
    fn only_the_keys_of_the_loads_get_values_of_the_size() {
        let keys = keyspace().with_value_size(4096);
        assert_eq!(keys.fresh_value_for(keys.cas().end - 1).len(), 4096);
        assert!(keys.fresh_value_for(keys.probe(0)).len() < 64);
    }

    #[test]
    fn only_a_whole_value_of_another_secret_is_foreign() {
        let keys = keyspace();
        let fresh = keys.fresh_value();
        let other = keys.fresh_value();
        let is_foreign = |text: &str| keys.shows_only_foreign_values(text, |value| value == fresh);
        assert!(is_foreign(&format!("api_secret: {other}xxx")));
        for text in ["", "Success!", &fresh, &format!("{other} {fresh}"), &other[..other.len() - 1]] {
            assert!(!is_foreign(text), "{text}");
        }
    }

    #[test]
    fn values_are_unique_and_digests_tell_them_apart() {
        let keys = keyspace();
        let a = keys.fresh_value();
        let b = keys.fresh_value();
        assert!(a.starts_with("vqc-test-") && a != b);
        assert_eq!(keys.digest(&a), keys.digest(&a));
        assert_ne!(keys.digest(&a), keys.digest(&b));
        assert_ne!(keys.digest(&a), keyspace().digest(&a), "another run has another salt");
    }
}
