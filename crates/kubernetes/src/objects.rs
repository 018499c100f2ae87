//! Kubernetes objects as the API returns them, or as a file has them.

use serde_json::Value;

/// Objects of any kinds.
#[derive(Clone, Debug, Default)]
pub struct Objects {
    all: Vec<Value>,
    /// The kinds that may not be read, so that nobody takes them for missing.
    unread: Vec<String>,
}

impl Objects {
    /// Reads YAML or JSON: single objects, several documents, or the lists that `kubectl get -o yaml` prints.
    pub fn parse(text: &str) -> Result<Self, String> {
        let documents: Vec<Value> =
            serde_saphyr::from_multiple(text).map_err(|error| format!("this is not YAML: {error}"))?;
        let mut objects = Self::default();
        for document in documents {
            match document["items"].as_array() {
                Some(items) => items.iter().for_each(|item| objects.add(item.clone())),
                None if document.is_null() => {}
                None => objects.add(document),
            }
        }
        match objects.all.iter().all(|object| object["kind"].is_string()) {
            true if !objects.all.is_empty() => Ok(objects),
            _ => Err("there are no Kubernetes objects in it".to_owned()),
        }
    }

    pub fn add(&mut self, object: Value) {
        self.all.push(object);
    }

    pub fn not_read(&mut self, kind: &str) {
        self.unread.push(kind.to_owned());
    }

    pub fn unread(&self) -> &[String] {
        &self.unread
    }

    /// Whether objects of this kind were requested and may be read.
    pub fn knows(&self, kind: &str) -> bool {
        !self.unread.iter().any(|unread| unread == kind)
    }

    pub fn of_kind<'o>(&'o self, kind: &'o str) -> impl Iterator<Item = &'o Value> {
        self.all.iter().filter(move |object| object["kind"] == kind)
    }

    pub fn find(&self, kind: &str, name: &str) -> Option<&Value> {
        self.all.iter().find(|object| object["kind"] == kind && self::name(object) == name)
    }
}

pub fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

pub fn label<'o>(object: &'o Value, label: &str) -> Option<&'o str> {
    object["metadata"]["labels"][label].as_str()
}

/// Whether an object has all the labels of a map. An empty map selects nothing here: for a service it means that somebody
/// else chooses the pods.
pub fn has_labels(labels: &Value, wanted: &Value) -> bool {
    let wanted = wanted.as_object().filter(|wanted| !wanted.is_empty());
    wanted.is_some_and(|wanted| wanted.iter().all(|(label, value)| labels[label] == *value))
}

/// Whether a selector with `matchLabels` and `matchExpressions` selects these labels.
pub fn selects(selector: &Value, labels: &Value) -> bool {
    let fits = |expression: &Value| {
        let has = &labels[expression["key"].as_str().unwrap_or_default()];
        let is_listed = expression["values"].as_array().is_some_and(|values| values.contains(has));
        match expression["operator"].as_str() {
            Some("In") => is_listed,
            Some("NotIn") => !is_listed,
            Some("Exists") => !has.is_null(),
            Some("DoesNotExist") => has.is_null(),
            _ => false,
        }
    };
    let by_labels = &selector["matchLabels"];
    (by_labels.as_object().is_none_or(|map| map.is_empty()) || has_labels(labels, by_labels))
        && selector["matchExpressions"].as_array().is_none_or(|all| all.iter().all(fits))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn lists_and_documents_are_read() {
        let list = "kind: List\nitems: [{ kind: Pod, metadata: { name: a } }, { kind: Service, metadata: { name: b } }]";
        let objects = Objects::parse(&format!("{list}\n---\nkind: Pod\nmetadata: {{ name: c }}\n")).unwrap();
        assert_eq!(objects.of_kind("Pod").map(name).collect::<Vec<_>>(), ["a", "c"]);
        assert!(objects.find("Service", "b").is_some());
        assert!(Objects::parse("just: text").is_err() && Objects::parse("").is_err());
    }

    #[test]
    fn selectors_are_understood() {
        let labels = json!({ "app": "vault", "component": "server" });
        assert!(selects(&json!({ "matchLabels": { "app": "vault" } }), &labels));
        assert!(!selects(&json!({ "matchLabels": { "app": "vault", "x": "y" } }), &labels));
        let not_in =
            json!({ "matchExpressions": [{ "key": "app", "operator": "NotIn", "values": ["vault"] }] });
        assert!(!selects(&not_in, &labels) && selects(&not_in, &json!({})));
        assert!(selects(&json!({}), &labels) && !has_labels(&labels, &json!({})));
    }
}
