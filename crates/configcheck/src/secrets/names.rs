//! Tells from the name of an option whether its value is a secret.

use crate::options::{ForNodes, table};
use crate::stanza::nearest;
use vaultquake_input::client_path::is_in;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Secrecy {
    Secret,
    /// Only a part can be a secret, such as the password in a URL.
    Public,
    Unknown,
}

const SECRET_ENDINGS: &str = "token secret password passwd pass pwd passphrase pin key credential \
                              credentials creds jwt sig signature auth auth_info secret_id role_id \
                              access_key_id nonce";
/// Options that end like a secret, and that name a key or a path.
const NOT_SECRET: &str = "crypto_key tag_key use_auto_auth_token sslkey";
/// The last words of the options of seals, storages, audit devices and Agents that hold no secret.
const PUBLIC_ENDINGS: &str = "addr address addresses url uri endpoint host hosts hostname server port scheme domain proxy file path \
     dir directory lib source destination name servername namespace id arn label role user username group \
     account profile project region zone datacenter location environment resource scope ring bucket \
     container database table service realm type mode perms format level facility tag tags prefix version \
     mechanism slot purpose cert capath delimiter signal behavior consistency inconsistent connections \
     alives templating ttl timeout interval duration backoff wait min max threshold retries var image \
     sha256sum disabled enabled verify renewal err failure reading capabilities policy";

/// `outer` are the names of the blocks around the option. All are in lower case.
pub fn secrecy(outer: &[String], name: &str) -> Secrecy {
    let known = || table().filter(|known| known.name == name);
    let last_word = name.rsplit('_').next().unwrap_or(name);
    // The user chooses the keys in these blocks.
    let is_free = |block: &str| block.ends_with("headers") || is_in("header env data", block);
    if outer.iter().any(|block| is_free(block)) {
        if names_secret(name) { Secrecy::Secret } else { Secrecy::Unknown }
    } else if is_in(NOT_SECRET, name) || known().any(|known| known.for_nodes == ForNodes::Keep) {
        Secrecy::Public
    } else if names_secret(name) {
        Secrecy::Secret
    } else if !is_free(name) && (known().next().is_some() || is_in(PUBLIC_ENDINGS, last_word)) {
        Secrecy::Public
    } else {
        Secrecy::Unknown
    }
}

/// Also if the name is misspelt.
pub fn names_secret(name: &str) -> bool {
    let last_word = name.rsplit('_').next().unwrap_or(name);
    let endings = SECRET_ENDINGS.split_whitespace();
    let is_misspelt = nearest(name, ["secret_id", "secret_access_key"]).is_some()
        || !is_in(PUBLIC_ENDINGS, last_word) && nearest(last_word, endings.clone()).is_some();
    !is_in(NOT_SECRET, name) && (is_misspelt || endings.into_iter().any(|ending| name.ends_with(ending)))
}
