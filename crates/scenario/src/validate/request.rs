//! Checks what a line of the load says about its request and the size of its values.

use super::action::{api_path, data};
use super::token_ttl;
use crate::error_collector::{ErrorCollector, optional};
use crate::raw::{RawLoad, RawNextRequest, RawSetup};
use crate::spanned::{Spanned, location};
use crate::suggest::list;
use crate::yaml::{Text, shorten};
use serde_json::Value;
use vaultquake_model::{
    Bearer, ByteCount, Load, LoadOptions, Method, Placeholder, RequestSpec, SetupWrite, TrafficSource,
    Workload,
};

/// A value needs this much to be unique.
const SIZE_MIN: ByteCount = ByteCount(100);
/// Raft refuses an entry above 1 MiB, and base64 adds a third.
const SIZE_MAX: ByteCount = ByteCount(512 << 10);
/// With more, a run would measure the disk of this machine, and fill it.
const BYTES_PER_S_MAX: ByteCount = ByteCount(20_000_000);
const CONSTANT: [&str; 2] = ["{mount}", "{prefix}"];

/// Also turns the workload `request` into the one that fits its method and path. `None`: an error was found.
pub(super) fn check(checker: &mut ErrorCollector, raw: &RawLoad, load: &mut Load) -> Option<LoadOptions> {
    let size = optional(&raw.size, |text| size(checker, text, raw, load));
    let token_ttl = token_ttl::check(checker, raw.token_ttl.as_ref(), load.workload);
    if !load.workload.is_user_defined() {
        no_request_keys(checker, raw, load.workload)?;
        return Some(LoadOptions { size: size?, token_ttl: token_ttl?, ..LoadOptions::default() });
    }
    let name = optional(&raw.name, |text| checker.kebab_case(text, "name"));
    if let Some(text) = raw.name.as_ref().filter(|text| text.value == TrafficSource::LOAD_NAME) {
        checker.error(text, "this name belongs to the loads of `--audit-log`", "choose another");
    }
    let request = request(checker, raw, &mut load.workload);
    Some(LoadOptions { name: name?, from: None, size: size?, token_ttl: token_ttl?, request: Some(request?) })
}

fn no_request_keys(checker: &mut ErrorCollector, raw: &RawLoad, workload: Workload) -> Option<()> {
    let keys = [
        ("name", location(&raw.name)),
        ("method", location(&raw.method)),
        ("path", location(&raw.path)),
        ("body", location(&raw.body)),
        ("as", location(&raw.bearer)),
        ("status", location(&raw.status)),
        ("returns", location(&raw.returns)),
        ("then", location(&raw.then)),
        ("setup", location(&raw.setup)),
    ];
    let Some((key, at)) = keys.into_iter().find_map(|(key, at)| Some((key, at?))) else { return Some(()) };
    let message = format!("the workload `{workload}` does not support `{key}`");
    checker.reject(&at, message, "remove it, or write `workload: request`")
}

fn size(checker: &mut ErrorCollector, text: &Text, raw: &RawLoad, load: &Load) -> Option<ByteCount> {
    let size = checker.quantity::<ByteCount>(text)?;
    let workload = load.workload;
    let body = raw.body.as_ref().map(|body| body.value.to_string()).unwrap_or_default();
    let has_value = body.contains("{value}") || body.contains("{base64}");
    let (message, help) = if workload.is_user_defined() && !has_value {
        (
            "nothing in this request has a `size`".to_owned(),
            "put `{value}` or `{base64}` into `body`".to_owned(),
        )
    } else if !(workload.is_user_defined() || workload.reads_a_secret() || workload.stores_a_version()) {
        let help = "it belongs to KV reads and writes, and to `workload: request`";
        (format!("the workload `{workload}` does not support `size`"), help.to_owned())
    } else if !(SIZE_MIN.0..=SIZE_MAX.0).contains(&size.0) {
        (format!("a size of {size} is not allowed"), format!("from 0.1kB to {SIZE_MAX} is allowed"))
    } else if size.0 as f64 * load.rate.highest() > BYTES_PER_S_MAX.0 as f64 {
        let message = format!("this load would move more than {BYTES_PER_S_MAX} a second");
        (message, "use a lower rate or a smaller size".to_owned())
    } else {
        return Some(size);
    };
    checker.reject(text, message, help)
}

fn request(checker: &mut ErrorCollector, raw: &RawLoad, workload: &mut Workload) -> Option<RequestSpec> {
    let Some(text) = &raw.path else {
        let help = "add what follows `/v1/`, such as `path: \"{mount}/data/{path}\"`";
        return checker.reject(&raw.workload, "`path` is missing for the workload `request`", help);
    };
    let path =
        api_path(checker, text).filter(|path| placeholders_fit(checker, text, path, RequestPart::InClear));
    let method = method(checker, raw.method.as_ref(), raw.body.is_some());
    let setup = raw.setup.iter().flat_map(|setup| &setup.value);
    let setup: Vec<_> = setup.map(|write| setup_write(checker, write)).collect();
    let statuses = raw.status.iter().flat_map(|statuses| &statuses.value);
    let statuses: Vec<_> = statuses.map(|text| checker.number(text, 200..=599)).collect();
    let path = path?;
    let method = method?;
    if *workload == Workload::Request {
        *workload = method.workload(&path);
    }
    let body = raw.body.as_ref().map_or(Some(Value::Null), |raw| body(checker, raw, method));
    let bearer = match &raw.bearer {
        None => Some(if workload.is_login() { Bearer::Anonymous } else { Bearer::Tenant }),
        Some(text) if text.value.contains("login") => {
            let help = "move this request into the line of the login: `then: [{ path: … }]`";
            checker.reject(text, "a line cannot use the token of another", help)
        }
        Some(text) => checker.variant(text, "sender", &Bearer::ALL, Bearer::name),
    };
    let returns = match &raw.returns {
        Some(text) => Some(checker.not_blank(text, "field")?),
        None => {
            if workload.is_login() && statuses.is_empty() {
                Some("auth.client_token".to_owned())
            } else {
                None
            }
        }
    };
    let statuses = statuses.into_iter().collect::<Option<_>>()?;
    let setup = setup.into_iter().collect::<Option<_>>()?;
    Some(RequestSpec {
        method,
        path,
        body: body?,
        bearer: bearer?,
        statuses,
        returns,
        setup,
        then: chain(checker, raw, *workload)?,
        is_redacted: false,
    })
}

fn method(checker: &mut ErrorCollector, text: Option<&Text>, has_body: bool) -> Option<Method> {
    let Some(text) = text else { return Some(if has_body { Method::Post } else { Method::Get }) };
    let text = Spanned::new(text.value.to_uppercase(), text.referenced);
    checker.variant(&text, "method", &Method::ALL, Method::name)
}

fn chain(checker: &mut ErrorCollector, raw: &RawLoad, workload: Workload) -> Option<Vec<RequestSpec>> {
    let Some(then) = &raw.then else { return Some(Vec::new()) };
    if !workload.is_login() || raw.status.is_some() {
        let help = "begin with a path such as `auth/approle/login`, without `status`";
        return checker.reject(then, "`then` needs a login that succeeds", help);
    }
    let next = |raw: &RawNextRequest| {
        let path = api_path(checker, &raw.path)
            .filter(|path| placeholders_fit(checker, &raw.path, path, RequestPart::InClear))?;
        let method = method(checker, raw.method.as_ref(), raw.body.is_some())?;
        let body = raw.body.as_ref().map_or(Some(Value::Null), |raw| body(checker, raw, method))?;
        Some(RequestSpec { method, path, body, ..RequestSpec::default() })
    };
    then.value.iter().map(next).collect()
}

fn setup_write(checker: &mut ErrorCollector, raw: &RawSetup) -> Option<SetupWrite> {
    let write = api_path(checker, &raw.write)
        .filter(|path| placeholders_fit(checker, &raw.write, path, RequestPart::Setup));
    Some(SetupWrite { data: data(checker, raw.data.as_ref())?, write: write? })
}

fn body(checker: &mut ErrorCollector, raw: &Spanned<Value>, method: Method) -> Option<Value> {
    if !raw.value.is_object() {
        let help = "write for example `body: { data: { a: \"{value}\" } }`";
        return checker.reject(raw, "`body` must be a mapping", help);
    }
    let of_values = if method.has_body() { RequestPart::Hashed } else { RequestPart::InClear };
    let mut open = vec![&raw.value];
    let mut fine = true;
    while let Some(value) = open.pop() {
        match value {
            Value::String(text) => fine &= placeholders_fit(checker, raw, text, of_values),
            Value::Array(values) => open.extend(values),
            Value::Object(fields) => {
                fine &= fields.keys().all(|name| is_quoted(checker, raw, name, &fields[name]));
                fine &= fields.keys().all(|name| placeholders_fit(checker, raw, name, RequestPart::InClear));
                open.extend(fields.values());
            }
            _ => {}
        }
    }
    if fine { Some(raw.value.clone()) } else { None }
}

/// YAML reads `{value}` without quotes as a mapping.
fn is_quoted(checker: &mut ErrorCollector, at: &Spanned<Value>, name: &str, value: &Value) -> bool {
    let word = format!("{{{name}}}");
    let is_placeholder = value.is_null() && Placeholder::ALL.iter().any(|(known, _)| *known == word);
    if is_placeholder {
        checker.error(at, format!("`{word}` needs quotes"), format!("write `\"{word}\"`"));
    }
    !is_placeholder
}

/// Where a text ends up.
#[derive(Clone, Copy, PartialEq)]
enum RequestPart {
    Setup,
    /// Audit logs show it.
    InClear,
    Hashed,
}

fn placeholders_fit<T>(
    checker: &mut ErrorCollector,
    at: &Spanned<T>,
    text: &str,
    place: RequestPart,
) -> bool {
    let fits =
        |it: Placeholder| place == RequestPart::Hashed || place == RequestPart::InClear && !it.is_secret();
    let changing = Placeholder::ALL.into_iter().filter(|(_, it)| fits(*it)).map(|(word, _)| word);
    let known: Vec<&str> = CONSTANT.into_iter().chain(changing).collect();
    // Double braces are templates of the server.
    let text = text.replace("{{", "");
    let words = text.split('{').skip(1).filter_map(|part| part.split_once('}')).map(|(word, _)| word);
    let is_word =
        |word: &&str| !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let mut words = words.filter(is_word).map(|word| format!("{{{word}}}"));
    let Some(word) = words.find(|word| !known.contains(&word.as_str())) else { return true };
    let message = match Placeholder::ALL.iter().any(|(known, _)| *known == word) {
        true if place == RequestPart::Setup => format!("`{word}` has no value before the load"),
        true => {
            format!("`{word}` is a secret, and audit logs show paths, queries and names of fields in clear")
        }
        false => format!("unknown placeholder `{}`", shorten(&word)),
    };
    checker.error(at, message, format!("possible here: {}", list(known)));
    false
}

#[cfg(test)]
mod tests {
    use crate::{Notes, as_file, plan, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::{Bearer, ByteCount, Scenario, Workload};

    fn parse(lines: &[&str]) -> Result<Scenario, String> {
        let lines: String =
            lines.iter().map(|line| format!("  - {{ route: any, rate: 50/s, {line} }}\n")).collect();
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\nload:\n{lines}expect: [availability]\n"
        );
        scenario_from_text(Path::new("x.yaml"), &text).map_err(|errors| errors.to_string())
    }

    #[test]
    fn requests_are_classified_written_again_and_shown_without_their_bodies() {
        let mut scenario = parse(&[
            "workload: request, name: one, path: '{mount}/data/{path}'",
            "workload: request, name: two, method: list, path: sys/policies/acl, as: operator, status: \
             [200, 404]",
            "workload: request, path: '{mount}/data/a/{key}', body: { data: { a: '{value}' } }, size: 1kB",
            "workload: request, path: auth/up/login/a, body: { password: hunter2 }, \
             setup: [{ write: sys/auth/up, data: { type: userpass } }]",
            "workload: request.read, name: hash, path: sys/tools/hash, body: { input: '{base64}' }, \
             returns: data.sum",
            "workload: userpass.login",
            "workload: kv2.write, size: 4KiB",
        ])
        .unwrap();
        let workloads: Vec<_> = scenario.load.iter().map(|load| load.workload).collect();
        let read = Workload::RequestRead;
        let write = Workload::RequestWrite;
        let login = Workload::RequestLogin;
        assert_eq!(workloads[..5], [read, read, write, login, read]);
        assert_eq!(scenario.load_name(1), "request.read two via any");
        assert_eq!(scenario.secret_size(), Some(ByteCount(4096)));
        assert_eq!(scenario.requests().nth(3).unwrap().1.bearer, Bearer::Anonymous);
        let plan = plan::describe(&scenario);
        assert!(plan.contains("POST auth/up/login/a") && !plan.contains("hunter2"), "{plan}");
        let written = as_file(&scenario, "", &Notes::default()).unwrap();
        assert_eq!(scenario_from_text(Path::new("x.yaml"), &written).unwrap(), scenario, "{written}");
        scenario.load[3].options.request.as_mut().unwrap().redact();
        assert!(as_file(&scenario, "", &Notes::default()).is_err());
    }

    #[test]
    fn mistakes_are_named() {
        for (lines, message) in [
            (&["workload: request"][..], "`path` is missing"),
            (&["workload: request, path: a/../sys/seal"], "not a path of the API"),
            (&["workload: request, path: 'a/{value}'"], "is a secret"),
            (&["workload: request, path: a, method: GET, body: { b: '{secret_id}' }"], "is a secret"),
            (&["workload: request, path: a, body: { b: '{vaule}' }"], "unknown placeholder `{vaule}`"),
            (&["workload: request, path: a, body: { b: {value} }"], "needs quotes"),
            (&["workload: request, path: a, setup: [{ write: 'a/{n}' }]"], "no value before the load"),
            (&["workload: request, path: a, size: 1kB"], "nothing in this request"),
            (&["workload: request, path: a", "workload: request, path: b"], "appears twice"),
            (&["workload: jwt.login, path: a"], "does not support `path`"),
            (&["workload: jwt.login, size: 1kB"], "does not support `size`"),
            (&["workload: kv2.write, size: 1MiB"], "not allowed"),
            (&["workload: kv2.write, size: 512KiB"], "more than 20MB"),
            (&["workload: kv2.write, size: 1kB", "workload: kv2.read, size: 2kB"], "one size"),
            (
                &["workload: request, method: DELETE, path: '{mount}/data/{path}'"],
                "secrets that the checkers",
            ),
            (
                &["workload: request, method: POST, path: 'secret/data/a/vq-{key}'"],
                "secrets that the checkers",
            ),
            (&["workload: request, method: POST, path: sys/step-down"], "disturb"),
            (&["workload: request, path: a, setup: [{ write: secret/config }]"], "secrets that the checkers"),
        ] {
            let errors = parse(lines).unwrap_err();
            assert!(errors.contains(message), "{errors}");
        }
    }
}
