//! Checks the `login` and the `real_ttls` of an application, in a scenario file or as the value of a flag.

use crate::diagnostic::FileErrors;
use crate::error_collector::{ErrorCollector, optional};
use crate::raw::client_path::{RawLogin, RawRealTtls};
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::yaml::{self, Text};
use serde::de::DeserializeOwned;
use serde_json::Value;
use vaultquake_input::{Kind, kind_of};
use vaultquake_model::error::Result;
use vaultquake_model::{ApplicationLogin, ClientRole, ConfigFile, LoginMethod, RealTtls, Span};

const SECOND: Span = Span::from_secs(1);
/// A JWT is replaced after a third of its time, and its dates are whole seconds.
const ACCOUNT_TTL_MIN: Span = Span::from_secs(6);
/// The value of `cert` that lets the run create the certificate.
const NEW_CERTIFICATE: &str = "new";
const DEFAULT_ROLE: &str = "app";

/// Reads the value of a flag, such as `kubernetes=shop,mount=k8s`. Its TTLs replace those of `role`.
pub fn login_from_flag(flag: &str, value: &str, role: &mut ClientRole) -> Result<ApplicationLogin> {
    from_flag(flag, value, |checker, raw| login(checker, raw, role))
}

/// Reads the value of a flag, such as `token=1h,lease=24h`.
pub fn real_ttls_from_flag(flag: &str, value: &str) -> Result<RealTtls> {
    from_flag(flag, value, real_ttls)
}

/// The pairs become a mapping of YAML, so that a flag has the keys and the checks of a file.
fn from_flag<R: DeserializeOwned, T>(
    flag: &str,
    value: &str,
    check: impl FnOnce(&mut ErrorCollector, &R) -> Option<T>,
) -> Result<T> {
    let pairs = value.trim().trim_start_matches('{').trim_end_matches('}').split(',');
    let pairs = pairs.filter(|pair| !pair.trim().is_empty()).map(|pair| {
        let (key, value) = pair.split_once(['=', ':']).unwrap_or((pair, ""));
        format!("{}: {}", Value::from(key.trim()), Value::from(value.trim()))
    });
    let source = Source::new(flag, format!("{{ {} }}", pairs.collect::<Vec<_>>().join(", ")));
    let checked = yaml::parse(&source).map_err(FileErrors::from).and_then(|raw| {
        let mut checker = ErrorCollector::new(&source);
        let checked = check(&mut checker, &raw);
        checker.finish(checked)
    });
    checked.map_err(|errors| {
        let lines = errors.diagnostics.iter().map(|it| format!("{flag}: {}; {}", it.message, it.help));
        lines.collect::<Vec<_>>().join("\n").into()
    })
}

pub(super) fn login(
    checker: &mut ErrorCollector,
    entry: &Spanned<RawLogin>,
    role: &mut ClientRole,
) -> Option<ApplicationLogin> {
    let raw = &entry.value;
    let (method, value) = match (&raw.kubernetes, &raw.jwt, &raw.cert) {
        (Some(role), None, None) => (LoginMethod::Kubernetes, role),
        (None, Some(role), None) => (LoginMethod::Jwt, role),
        (None, None, Some(file)) => (LoginMethod::Cert, file),
        _ => {
            let help = "name one of `kubernetes`, `jwt` and `cert`; AppRole and VAULT_TOKEN need no login";
            return checker.reject(entry, "a login needs exactly one method", help);
        }
    };
    let is_cert = method == LoginMethod::Cert;
    let foreign_keys = if is_cert { vec![&raw.token_file_in, &raw.account_ttl] } else { vec![&raw.role] };
    for text in foreign_keys.into_iter().flatten() {
        checker.error(text, format!("this key is not for `{}`", method.name()), "remove it");
    }
    // It would be stored as the name of a role.
    if value.value.starts_with("eyJ") {
        return checker.reject(value, "this needs the name of a role, not a JWT", "the run creates the JWT");
    }
    let role_text = if is_cert { raw.role.as_ref() } else { Some(value) };
    let name = optional(&role_text, |text| name(checker, text, "role", "-_."));
    let mount = optional(&raw.mount, |text| mount(checker, text));
    let token_file_in = optional(&raw.token_file_in, |text| self::name(checker, text, "variable", "_"));
    let account_ttl = checker.whole_seconds(raw.account_ttl.as_ref(), ACCOUNT_TTL_MIN);
    replace_token_ttls(checker, raw, role)?;
    let has_file = is_cert && value.value != NEW_CERTIFICATE;
    Some(ApplicationLogin {
        method,
        mount: mount?.unwrap_or_else(|| method.name().to_owned()),
        role: name?.unwrap_or_else(|| DEFAULT_ROLE.to_owned()),
        certificate: if has_file { Some(certificate(checker, value)?) } else { None },
        token_file_in: token_file_in?,
        account_ttl: account_ttl?.unwrap_or(ApplicationLogin::ACCOUNT_TTL),
    })
}

fn replace_token_ttls(checker: &mut ErrorCollector, raw: &RawLogin, role: &mut ClientRole) -> Option<()> {
    let ttl = checker.whole_seconds(raw.token_ttl.as_ref(), SECOND)?;
    let max_ttl = checker.whole_seconds(raw.token_max_ttl.as_ref(), SECOND)?;
    role.token_ttl = ttl.or(role.token_ttl);
    role.token_max_ttl = max_ttl.or(role.token_max_ttl);
    if let Some(max_ttl) = role.token_max_ttl
        && Some(max_ttl) < role.token_ttl
        && let Some(text) = raw.token_max_ttl.as_ref().or(raw.token_ttl.as_ref())
    {
        let message = format!("`token_max_ttl` is {max_ttl}, which is shorter than `token_ttl`");
        return checker.reject(text, message, "the server refuses such a role; raise `token_max_ttl`");
    }
    Some(())
}

/// `marks` are the characters that it may have beside letters and digits.
fn name(checker: &mut ErrorCollector, text: &Text, what: &str, marks: &str) -> Option<String> {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || marks.contains(letter);
    if text.value.starts_with(char::is_alphanumeric) && text.value.chars().all(is_allowed) {
        return Some(text.value.clone());
    }
    let help = format!("write the {what} that the application uses, in letters, digits and `{marks}`");
    checker.reject(text, format!("this is no name of a {what}"), help)
}

fn mount(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let path = name(checker, text, "mount", "-_/")?;
    Some(path.trim_start_matches("auth/").trim_end_matches('/').to_owned())
}

/// Only the certificates are kept, because people save the key in the same file.
fn certificate(checker: &mut ErrorCollector, text: &Text) -> Option<ConfigFile> {
    const END: &str = "-----END CERTIFICATE-----";
    let help = format!(
        "name a PEM file with the application's certificate or its CA, or write `{NEW_CERTIFICATE}` to get one"
    );
    if text.value.is_empty() {
        return checker.reject(text, "`cert` needs a value", help);
    }
    let path = checker.folder.join(&text.value);
    let content = match vaultquake_input::read_text(&path) {
        Ok(content) => content,
        Err(error) => return checker.reject(text, format!("the certificate: {error}"), help),
    };
    let lines: String = content.lines().map(|line| line.trim().to_owned() + "\n").collect();
    let blocks = lines.split_inclusive(END).filter(|part| part.ends_with(END));
    let blocks: Vec<_> =
        blocks.filter_map(|part| Some(&part[part.find("-----BEGIN CERTIFICATE-----")?..])).collect();
    if blocks.is_empty() {
        let found =
            if kind_of(&lines) == Some(Kind::PrivateKey) { "only a private key" } else { "no certificate" };
        return checker.reject(text, format!("this file has {found}"), help);
    }
    Some(ConfigFile { path: path.canonicalize().unwrap_or(path), text: blocks.join("\n") })
}

pub(super) fn real_ttls(checker: &mut ErrorCollector, raw: &RawRealTtls) -> Option<RealTtls> {
    let [token, lease, certificate] =
        [&raw.token, &raw.lease, &raw.certificate].map(|text| checker.whole_seconds(text.as_ref(), SECOND));
    Some(RealTtls { token: token?, lease: lease?, certificate: certificate? })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(value: &str) -> Result<ApplicationLogin, String> {
        let mut role = ClientRole { token_max_ttl: Some(Span::from_secs(60)), ..ClientRole::default() };
        login_from_flag("--app-login", value, &mut role).map_err(|errors| errors.to_string())
    }

    #[test]
    fn a_flag_has_the_keys_of_a_file_in_either_spelling() {
        let login = read("kubernetes=shop,mount=auth/k8s/eu/,account_ttl=1m,").unwrap();
        assert_eq!((login.method, &*login.role, &*login.mount), (LoginMethod::Kubernetes, "shop", "k8s/eu"));
        assert_eq!(read("{ kubernetes: shop, mount: k8s/eu, account_ttl: 60s }").unwrap(), login);
        let login = read("cert=new").unwrap();
        assert_eq!((&*login.role, &*login.mount, login.certificate), ("app", "cert", None));
    }

    #[test]
    fn a_wrong_login_is_refused_with_its_cause() {
        for (value, words) in [
            ("kubernetes", "no name of a role"),
            ("kubernets=shop", "kubernetes"),
            ("mount=k8s", "exactly one method"),
            ("jwt=a,cert=new", "exactly one method"),
            ("jwt=../a", "no name of a role"),
            ("jwt=a,role=b", "not for `jwt`"),
            ("cert=new,account_ttl=1m", "not for `cert`"),
            ("cert", "write `new`"),
            ("jwt=eyJhbGc.HIDDEN.c", "not a JWT"),
            ("cert=missing.pem", "no such file"),
            ("jwt=a,account_ttl=1s", "at least 6s"),
            ("jwt=a,token_ttl=2m", "raise `token_max_ttl`"),
        ] {
            let error = read(value).unwrap_err();
            assert!(
                error.starts_with("--app-login: ") && error.contains(words) && !error.contains("HIDDEN"),
                "{value}: {error}"
            );
        }
    }

    #[test]
    fn a_key_beside_the_certificate_is_not_kept() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("both.pem");
        let key = "-----BEGIN PRIVATE KEY-----\r\nHIDDEN\r\n-----END PRIVATE KEY-----\r\n";
        let certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
        std::fs::write(&file, format!("{key}{}\r\n{key}", certificate.replace('\n', "\r\n"))).unwrap();
        assert_eq!(read(&format!("cert={}", file.display())).unwrap().certificate.unwrap().text, certificate);
        std::fs::write(&file, key).unwrap();
        let error = read(&format!("cert={}", file.display())).unwrap_err();
        assert!(error.contains("only a private key") && !error.contains("HIDDEN"), "{error}");
    }
}
