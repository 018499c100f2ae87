//! A client's configuration with its templates, and the few edits that a run needs.

use serde_json::{Value, json};
use vaultquake_input::configcheck::EditedFile;
use vaultquake_input::configcheck::agent::{
    SecretRequest, Template, replace_agent_secrets, replace_template_secrets, template_stanzas,
};
use vaultquake_input::{Attribute, Form, Hcl};
use vaultquake_model::error::Result;
use vaultquake_model::{ConfigFile, FileDifference, RunningClient, Span, bail};

pub const INTERVAL: &str = "static_secret_render_interval";
/// With a longer interval, a shorter one in its place hides that secrets are stale.
const USUAL_INTERVAL_MAX_S: f64 = 3_600.0;
/// A run does not wait longer for a template.
const WAIT_MAX_S: f64 = 20.0;
const UNSUPPORTED_OPTIONS: [&str; 4] = ["namespace", "env_template", "persist", "dh_path"];
const UNSUPPORTED_FUNCTIONS: [&str; 9] =
    ["plugin", "file", "mustEnv", "key", "keyOrDefault", "ls", "tree", "service", "services"];

pub struct ClientFile {
    pub edited: EditedFile,
    pub hcl: Hcl,
    pub templates: Vec<FileTemplate>,
    /// Beside the edits.
    pub differences: Vec<FileDifference>,
}

pub struct FileTemplate {
    pub destination: Option<String>,
    /// Its path on the host, and the file if the run has it.
    pub source: Option<(String, Option<EditedFile>)>,
    pub uses: Template,
}

/// The value behind these keys.
pub fn text(block: &Hcl, path: &[&str]) -> Option<String> {
    path.iter().try_fold(block, |block, key| block.get(key))?.text()
}

/// The type and the body of `method "approle" { … }` or `method { type = "approle" … }`.
fn typed(block: &Hcl) -> Option<(String, &Hcl)> {
    let labelled = || block.attributes().first().map(|(label, body)| ((*label).to_owned(), *body));
    text(block, &["type"]).map(|kind| (kind, block)).or_else(labelled)
}

/// An option in the syntax of the file that has `beside`.
fn option(beside: &Attribute, key: &str, value: &Value) -> String {
    match value.as_object() {
        // In JSON, the keys of an object that holds only objects would be read as labels.
        Some(_) if beside.form == Form::Json => format!("{}: [{value}]", json!(key)),
        None if beside.form == Form::Json => format!("{}: {value}", json!(key)),
        Some(inner) => {
            let inner: Vec<_> = inner.iter().map(|(key, value)| option(beside, key, value)).collect();
            format!("{key} = {{ {} }}", inner.join(", "))
        }
        None => format!("{key} = {value}"),
    }
}

impl ClientFile {
    /// An error says what the sandbox cannot supply.
    pub fn read(config: &ConfigFile, client: &RunningClient) -> Result<Self> {
        let mut edited = EditedFile::new(config);
        replace_agent_secrets(&mut edited);
        let hcl = Hcl::parse(&edited.text)?;
        for option in hcl.descendants() {
            let name = option.name();
            let value = option.value.text().unwrap_or_default();
            let marks = if name == "contents" { ["{{ '{{", "{{ \"{{"] } else { ["{{", "${"] };
            if UNSUPPORTED_OPTIONS.contains(&&*name) && option.value != Hcl::Scalar("".into()) {
                bail!("a client's `{name}` is not supported");
            } else if !name.ends_with("_delimiter") && marks.iter().any(|mark| value.contains(mark)) {
                bail!("line {} has a placeholder; name the file that the client gets", option.line);
            } else if name == "min" && option.value.seconds() > Some(WAIT_MAX_S) {
                bail!("the template in line {} waits longer than a run", option.line);
            }
        }
        let read = |stanza| FileTemplate::read(stanza, client);
        let templates = template_stanzas(&hcl).into_iter().map(read).collect::<Result<_>>()?;
        Ok(Self { edited, hcl, templates, differences: Vec::new() })
    }

    pub fn requests(&self) -> impl Iterator<Item = &SecretRequest> {
        self.templates.iter().flat_map(|template| &template.uses.requests)
    }

    /// At any depth.
    fn named(&self, name: &str) -> Vec<&Attribute> {
        self.hcl.descendants().into_iter().filter(|option| option.name() == name).collect()
    }

    pub fn texts(&self, name: &str) -> Vec<String> {
        self.named(name).iter().filter_map(|option| option.value.text()).collect()
    }

    /// Each with its type.
    pub fn stanzas(&self, name: &str) -> Vec<(String, &Hcl)> {
        self.named(name).into_iter().flat_map(|stanza| stanza.value.bodies()).filter_map(typed).collect()
    }

    /// The path of each sink, and whether the token in it is wrapped.
    pub fn sinks(&self) -> Vec<(String, bool)> {
        let sinks = ["sink", "sinks"].into_iter().flat_map(|name| self.stanzas(name));
        sinks
            .filter_map(|(_, sink)| Some((text(sink, &["config", "path"])?, sink.get("wrap_ttl").is_some())))
            .collect()
    }

    pub fn adds_token(&self) -> bool {
        self.texts("use_auto_auth_token").iter().any(|value| matches!(value.as_str(), "true" | "force" | "1"))
    }

    /// Replaces the first option of this name.
    pub fn set(&mut self, key: &str, value: &Value, reason: FileDifference) -> Result<()> {
        let Some(old) = self.named(key).into_iter().next() else { return Ok(()) };
        let part = (old.key_span.start..old.value_span.end, option(old, key, value));
        self.edit(part, reason)
    }

    /// Adds an option to a block, if the file has that.
    pub fn add(&mut self, block: &str, key: &str, value: &Value, reason: FileDifference) -> Result<()> {
        let Some(block) = self.named(block).pop() else { return Ok(()) };
        let Some(brace) = self.edited.text[block.value_span.clone()].find('{') else { return Ok(()) };
        let at = block.value_span.start + brace + 1;
        let comma = if block.value.entries().is_empty() { "" } else { "," };
        let part = (at..at, format!(" {}{comma}", option(block, key, value)));
        self.edit(part, reason)
    }

    fn edit(&mut self, part: (std::ops::Range<usize>, String), reason: FileDifference) -> Result<()> {
        self.edited.replace(vec![part], reason);
        self.hcl = Hcl::parse(&self.edited.text)?;
        Ok(())
    }

    /// Returns what has to be added in another file.
    pub fn set_interval(&mut self, interval: Span) -> Result<String> {
        let value = json!(format!("{}s", interval.0.as_secs()));
        let mut reason = FileDifference::minor(
            format!("`{INTERVAL}` was {interval}, so that a read falls into each fault."),
            "how old secrets get with your interval, and how often a short outage meets a read",
        );
        match self.named(INTERVAL).first().map(|attribute| attribute.value.seconds()) {
            Some(Some(own_s)) => {
                reason.can_change_result = own_s > USUAL_INTERVAL_MAX_S;
                self.set(INTERVAL, &value, reason)?;
            }
            // The Agent refuses it.
            Some(None) => {}
            None if self.hcl.get("template_config").is_some() => {
                self.add("template_config", INTERVAL, &value, reason)?
            }
            None => {
                self.differences.push(reason);
                return Ok(format!("template_config {{ {INTERVAL} = {value} }}\n"));
            }
        }
        Ok(String::new())
    }
}

impl FileTemplate {
    fn read(stanza: &Hcl, client: &RunningClient) -> Result<Self> {
        let path = text(stanza, &["source"]);
        let mut file = path.as_ref().and_then(|path| client.setup.templates.get(path)).map(EditedFile::new);
        file.iter_mut().for_each(|file| replace_template_secrets(file, stanza));
        let contents = file.as_ref().map(|file| file.text.clone()).or(text(stanza, &["contents"]));
        let uses = Template::parse(&contents.unwrap_or_default(), stanza);
        if let Some(function) = UNSUPPORTED_FUNCTIONS.iter().find(|name| uses.words.contains(**name)) {
            bail!("a template's `{function}` needs something that no file shows");
        } else if uses.computes_path {
            bail!("a template computes the path of a secret");
        }
        Ok(Self { destination: text(stanza, &["destination"]), source: path.map(|path| (path, file)), uses })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::running_client;

    fn read(text: &str) -> Result<ClientFile> {
        ClientFile::read(&ConfigFile { path: "a.hcl".into(), text: text.into() }, &running_client("app"))
    }

    #[test]
    fn the_interval_is_set_in_either_syntax_and_a_long_one_is_not_hidden() {
        for (given, is_decisive) in [
            ("template_config {\n}", false),
            (r#"{ "template_config": [{ "exit_on_retry_failure": true }] }"#, false),
            ("template_config { static_secret_render_interval = \"24h\" }", true),
        ] {
            let mut file = read(given).unwrap();
            assert_eq!(file.set_interval(Span::from_secs(1)).unwrap(), "");
            assert_eq!(file.texts(INTERVAL), ["1s"]);
            assert_eq!(file.edited.differences(&file.edited.text)[0].can_change_result, is_decisive);
        }
    }

    #[test]
    fn what_the_sandbox_lacks_is_named() {
        for (given, reason) in [
            ("vault { namespace = \"a\" }", "`namespace`"),
            ("pid_file = \"{{ folder }}/pid\"", "placeholder"),
            ("template { contents = \"{{ plugin `a` }}\" }", "`plugin`"),
        ] {
            assert!(read(given).err().unwrap().to_string().contains(reason), "{reason}");
        }
    }
}
