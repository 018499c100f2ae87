//! Recognises the configuration of an Agent or a Proxy.

use crate::intake::address::Address;
use crate::intake::{Client, ClientFiles, Located, Source};
use std::path::Path;
use std::time::Duration;
use vaultquake_input::client_path::is_in;
use vaultquake_input::{Attribute, Hcl};
use vaultquake_model::error::Result;
use vaultquake_model::{ClientKind, Span, bail};

/// The defaults of consul-template, which renders an Agent's templates.
const RETRIES: u32 = 12;
const FIRST_BACKOFF: Span = Span::from_ms(250);
const LONGEST_BACKOFF: Span = Span::from_secs(60);
/// The Agent's HTTP client repeats each failed read twice, with pauses of its own.
const FAILED_READ: Span = Span::from_secs(4);
/// With more, an Agent outlasts any outage.
const RETRIES_MAX: f64 = 10_000.0;
/// The server's default, for a role without `token_ttl`.
const ASSUMED_TOKEN_TTL: Span = Span::from_secs(768 * 3600);
/// Words of a path that do not tell one client from another.
const COMMON_WORDS: &str = "agent agents bao client clients conf config configs d etc files hcl j2 json \
                            openbao proxy template templates tftpl tmpl tpl vault yaml yml";
const ID_CHARS_MAX: usize = 24;

/// `None` if the text is no Agent's and no Proxy's.
pub(crate) fn recognise(source: &Source) -> Option<Result<Client>> {
    match Hcl::parse(&source.text) {
        Ok(file) => {
            let has = |key| file.get(key).is_some_and(Hcl::is_block);
            let listens = (has("api_proxy") || has("cache")) && has("listener") && !has("storage");
            if has("auto_auth") || listens { Some(read(source, &Options(file))) } else { None }
        }
        Err(error) => {
            let is_hcl = source.file.to_string_lossy().contains(".hcl");
            let message =
                format!("{}: {}; check it with `vault agent`", source.location(error.line), error.why);
            if is_hcl && source.text.lines().any(|line| line.starts_with("auto_auth")) {
                Some(Err(message.into()))
            } else {
                None
            }
        }
    }
}

fn read(source: &Source, options: &Options) -> Result<Client> {
    if let Some(option) = options.enabled(&["exit_after_auth"]) {
        let location = source.location(option.line);
        bail!(
            "{location}: with `exit_after_auth` this Agent ends after its first login, so no drill runs it; \
             add the configuration of the one that keeps running"
        );
    }
    if let Some(option) = options.get(&["template_config", "static_secret_render_interval"])
        && option.value.seconds().is_none()
    {
        bail!("{}: `{}` is no duration; write for example \"10s\"", source.location(option.line), option.key);
    }
    let is_named_proxy = source.file.file_name().is_some_and(|name| name.to_string_lossy().contains("proxy"));
    let is_proxy = !options.has_templates()
        && (is_named_proxy || options.get(&["cache", "cache_static_secrets"]).is_some());
    let kind = if is_proxy { ClientKind::Proxy } else { ClientKind::Agent };
    Ok(Client {
        id: id_from(&source.file).unwrap_or_else(|| kind.name().to_owned()),
        is_proxy,
        source: source.clone(),
        files: ClientFiles::default(),
        has_listener: options.0.get("listener").is_some(),
        is_pinned_to_node: false,
        role: None,
        exits_after: options.exits_after(source, ASSUMED_TOKEN_TTL),
    })
}

/// The telling words in the name of the file, or else the whole name of its folder.
fn id_from(file: &Path) -> Option<String> {
    let is_telling = |word: &String| !is_in(COMMON_WORDS, word);
    let mut names = file.iter().rev().map(|name| {
        let name = name.to_string_lossy().to_lowercase();
        let words = name.split(|letter: char| !letter.is_ascii_alphanumeric());
        words.filter(|word| !word.is_empty()).map(str::to_owned).collect::<Vec<_>>()
    });
    let mut of_file = names.next()?.into_iter().filter(is_telling).collect::<Vec<_>>().join("-");
    of_file.truncate(ID_CHARS_MAX);
    let of_folder = names.next().filter(|words| words.iter().any(is_telling)).map(|words| words.join("-"));
    let mut ids = [of_file.trim_end_matches('-').to_owned()].into_iter().chain(of_folder);
    ids.find(|id| id.starts_with(char::is_alphabetic) && id.len() <= ID_CHARS_MAX)
}

/// A client's configuration.
pub(crate) struct Options(Hcl);

impl Options {
    pub fn of(client: &Client) -> Option<Self> {
        Hcl::parse(&client.source.text).ok().map(Self)
    }

    /// The attribute behind these blocks. Of several, the last counts.
    pub fn get(&self, path: &[&str]) -> Option<&Attribute> {
        below(&self.0, path)
    }

    pub fn enabled(&self, path: &[&str]) -> Option<&Attribute> {
        self.get(path).filter(|option| option.value.flag() == Some(true))
    }

    /// The type and the body of its method of auto-auth, which has the type as a label or as an option.
    fn method(&self) -> Option<(String, &Hcl)> {
        let method = &self.get(&["auto_auth", "method"])?.value;
        let labelled = || method.attributes().first().map(|(label, body)| ((*label).to_owned(), *body));
        method.get("type").and_then(Hcl::text).map(|kind| (kind, method)).or_else(labelled)
    }

    pub fn uses_approle(&self) -> bool {
        self.method().is_some_and(|(kind, _)| kind == "approle")
    }

    pub fn of_method(&self, path: &[&str]) -> Option<&Attribute> {
        below(self.method()?.1, path)
    }

    /// Whoever wraps a secret id delivers new ones.
    pub fn has_wrapped_secret_id(&self) -> bool {
        self.of_method(&["config", "secret_id_response_wrapping_path"]).is_some()
    }

    /// The line of the option, or that of the file's path, because removing is the default.
    pub fn removes_secret_id(&self) -> Option<usize> {
        let option = |key| self.of_method(&["config", key]);
        if self.has_wrapped_secret_id() {
            return None;
        }
        let file = option("secret_id_file_path")?;
        match option("remove_secret_id_file_after_reading") {
            Some(option) => {
                if option.value.flag() == Some(true) {
                    Some(option.line)
                } else {
                    None
                }
            }
            None => Some(file.line),
        }
    }

    /// Such a client may exit on purpose, so that its supervisor fetches a new one.
    pub fn needs_secret_id_at_start(&self) -> bool {
        self.has_wrapped_secret_id() || self.removes_secret_id().is_some()
    }

    pub fn backoff(&self, option: &str) -> Option<(Span, usize)> {
        let attribute = self.of_method(&[option])?;
        let seconds =
            attribute.value.seconds().filter(|seconds| *seconds > 0.0 && *seconds < f64::from(u32::MAX))?;
        Some((Span(Duration::from_secs_f64(seconds)), attribute.line))
    }

    pub fn address(&self) -> Option<(Address, usize)> {
        let attribute = self.get(&["vault", "address"])?;
        Some((Address::of(&attribute.value.text()?), attribute.line))
    }

    fn has_templates(&self) -> bool {
        self.0.get("template").or(self.0.get("env_template")).is_some()
    }

    /// The sum of its failed reads and of the pauses between them, and the line of `exit_on_retry_failure`.
    /// The outage counts from the first read that fails.
    pub fn gives_up_after(&self) -> Option<(Span, usize)> {
        if !self.has_templates() {
            return None;
        }
        let option = self.enabled(&["template_config", "exit_on_retry_failure"])?;
        let given = self
            .get(&["vault", "retry", "num_retries"])
            .and_then(|option| option.value.text()?.parse::<f64>().ok());
        // 0 means the default, and -1 no retry.
        let retries =
            given.filter(|count| *count != 0.0).map_or(RETRIES, |count| count.clamp(0.0, RETRIES_MAX) as u32);
        let first = self.backoff("min_backoff").map_or(FIRST_BACKOFF, |backoff| backoff.0);
        let longest = self.backoff("max_backoff").map_or(LONGEST_BACKOFF, |backoff| backoff.0);
        let pauses =
            std::iter::successors(Some(first.min(longest).0), |pause| Some((*pause * 2).min(longest.0)));
        let reads = FAILED_READ.0 * (retries + 1);
        Some((Span(pauses.take(retries as usize).fold(reads, |sum, pause| sum + pause)), option.line))
    }

    pub fn exit_on_err(&self) -> Option<usize> {
        self.of_method(&["exit_on_err"])
            .filter(|option| option.value.flag() == Some(true))
            .map(|option| option.line)
    }

    /// With `exit_on_err`, the first login that fails ends it. It renews its token after two thirds of the
    /// TTL, and logs in if that fails for the last third.
    pub fn exits_after(&self, source: &Source, token_ttl: Span) -> Option<Located<Span>> {
        let at_login = self.exit_on_err().map(|line| (Span::from_secs(token_ttl.0.as_secs() / 3), line));
        let (value, line) = self.gives_up_after().into_iter().chain(at_login).min()?;
        Some(Located { value, location: source.location(line) })
    }
}

fn below<'h>(block: &'h Hcl, path: &[&str]) -> Option<&'h Attribute> {
    let (key, rest) = path.split_first()?;
    let mut named = block.entries().into_iter().rev().filter(|entry| entry.key.eq_ignore_ascii_case(key));
    named.find_map(|entry| if rest.is_empty() { Some(entry) } else { below(&entry.value, rest) })
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGENT: &str = r#"vault { address = "https://hunter2" retry { num_retries = 5 } }
        auto_auth { method "approle" { config = { role_id_file_path = "hunter2" } } }
        template_config { exit_on_retry_failure = true }
        template { contents = "hunter2" command = "hunter2" }"#;

    fn client(file: &str, text: &str) -> Option<Result<Client>> {
        recognise(&Source::whole(file.into(), text))
    }

    #[test]
    fn an_agent_and_a_proxy_are_told_apart() {
        let it = client("apps/Shop/vault-agent.hcl", AGENT).unwrap().unwrap();
        assert_eq!((it.id.as_str(), it.is_proxy, it.has_listener), ("shop", false, false));
        let proxy = client("proxy.hcl", "api_proxy {}\nlistener \"tcp\" {}").unwrap().unwrap();
        assert_eq!((proxy.id.as_str(), proxy.is_proxy, proxy.has_listener), ("proxy", true, true));
    }

    #[test]
    fn the_id_comes_from_the_file_or_else_from_its_folder() {
        for (file, id) in [
            ("apps/vault-agent-Web_Shop.hcl.j2", Some("web-shop")),
            ("shop-proxy/agent.hcl", Some("shop-proxy")),
            ("shop/01-agent.hcl", Some("shop")),
            ("billing-and-invoices-eu-west.hcl", Some("billing-and-invoices-eu")),
            ("billing-and-invoices-eu-west/agent.hcl", None),
            ("shop/vault.d/agent.hcl", None),
            ("", None),
        ] {
            assert_eq!(id_from(Path::new(file)).as_deref(), id, "{file}");
        }
    }

    #[test]
    fn the_time_until_it_exits_follows_its_options() {
        for (old, new, ms) in [
            ("= 5", "= 5", Some(31_750)),
            ("= 5", "= 0", Some(355_750)),
            ("= 5", "= -1", Some(4_000)),
            ("{ config", "{ min_backoff = \"1s\" max_backoff = 4 config", Some(39_000)),
            ("= true", "= false", None),
            ("template {", "other {", None),
        ] {
            let it = client("a", &AGENT.replace(old, new)).unwrap().unwrap();
            assert_eq!(it.exits_after.map(|exit| exit.value), ms.map(Span::from_ms), "{new}");
        }
        let it = client("a", "auto_auth { method { type = \"aws\" exit_on_err = true } }").unwrap().unwrap();
        assert_eq!(it.exits_after.unwrap().value, Span::from_secs(256 * 3600));
    }

    #[test]
    fn other_files_are_not_taken_and_one_that_does_not_run_is_an_error() {
        assert!(client("a.hcl", "storage \"raft\" {}\nlistener \"tcp\" {}").is_none());
        assert!(client("a.md", "Write:\nauto_auth {").is_none());
        let reason = |text| client("a.hcl", text).unwrap().err().unwrap().to_string();
        assert!(
            reason("auto_auth {}\nexit_after_auth = true").starts_with("a.hcl:2: with `exit_after_auth`")
        );
        assert!(reason("auto_auth {").starts_with("a.hcl:1"));
    }
}
