//! Templates keep their requests and their mistakes, and lose their secrets.

use super::*;
use crate::Hcl;
use crate::configcheck::EditedFile;
use vaultquake_model::ConfigFile;

const FILE: &str = r#"template {
  contents = <<-EOT
    url = postgres://app:hunter2@db {{/* hunter2 */}}
    {{ with secret "kv/data/a" -}}
KEY={{ or .Data.data.key "hunter2\"" }}{{ index .Data.data "b-c" }}{{ end }}
  EOT
  command = "TOKEN=hunter2 reload"
}
template {
  left_delimiter = "[["
  right_delimiter = "]]"
  contents = "{{hunter2}} [[ with secret \"pki/issue/web\" \"common_name=a\" ]]é[[ end ]]"
  exec { command = ["curl", "-u", "hunter2"] }
}
"#;

fn replaced(text: &str) -> String {
    let mut file = EditedFile::new(&ConfigFile { path: "a.hcl".into(), text: text.into() });
    replace_agent_secrets(&mut file);
    assert!(
        !file.text.contains("hunter2") && file.text.lines().count() == text.lines().count(),
        "{}",
        file.text
    );
    file.text
}

fn requests(text: &str) -> Vec<SecretRequest> {
    let read =
        |stanza: &Hcl| Template::parse(&stanza.get("contents").unwrap().text().unwrap(), stanza).requests;
    template_stanzas(&Hcl::parse(text).unwrap()).into_iter().flat_map(read).collect()
}

#[test]
fn the_requests_stay_and_the_secrets_go() {
    for text in [FILE.to_owned(), format!("\u{feff}{}", FILE.replace('\n', "\r\n"))] {
        let new = replaced(&text);
        assert!(["KEY={{", "b-c", "common_name=a", "curl"].iter().all(|kept| new.contains(kept)), "{new}");
        assert_eq!((requests(&new), &replaced(&new)), (requests(FILE), &new));
    }
    let [read, issue] = &requests(FILE)[..] else { panic!() };
    assert!(read.arguments.is_empty() && read.fields == ["data.key", "data"]);
    assert!(issue.arguments.len() == 1 && issue.pki_role() == Some(("pki", "web")));
}

#[test]
fn a_syntax_error_stays_and_shows_no_secret() {
    for broken in ["{{ .a } hunter2", "{{ .a\\nhunter2 {{ end }}"] {
        let new = replaced(&format!("template {{ contents = \"{broken}\" }}"));
        assert!(new.contains(&broken.replace("hunter2", "text")), "{new}");
    }
}

#[test]
fn the_punctuation_of_a_password_goes_with_it() {
    let template = |text: &str| format!("template {{\n contents = <<E\n{text}\nE\n}}");
    let new = replaced(&template(r#"*[hunter2}, {{ or .a "/hunter2\"" `*hunter2"` }}"#));
    assert_eq!(new, template(r#"text {{ or .a "text" `text` }}"#));
}

#[test]
fn a_computed_path_is_noticed() {
    assert!(Template::parse("{{ secret (printf \"kv/%s\" .) }}", &Hcl::Block(Vec::new())).computes_path);
}
