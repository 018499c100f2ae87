//! A path or a body with placeholders, taken apart once so that a request only joins the pieces.

use crate::keyspace::Keyspace;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use std::fmt::Write;
use vaultquake_client::url_path::percent_encode;
use vaultquake_model::{Method, Placeholder, RequestSpec};

#[derive(Default)]
pub struct Template {
    /// Each placeholder with the text before it.
    pieces: Vec<(String, Placeholder)>,
    end: String,
}

/// What the placeholders of one request stand for.
pub struct Draw<'k> {
    pub keys: &'k Keyspace,
    pub key: u32,
    pub counter: u64,
    pub value_bytes: usize,
}

impl Template {
    /// The path with its query.
    pub fn of_target(spec: &RequestSpec) -> Self {
        let mut target = Self::default();
        target.push(&spec.path, percent_encode);
        let list = if spec.method == Method::List { Some(("list", "true".to_owned())) } else { None };
        let parameters = if spec.method.has_body() { None } else { spec.body.as_object() };
        let fields = parameters.into_iter().flatten();
        let fields = fields.flat_map(|(name, value)| {
            let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            values.iter().map(move |value| (name.as_str(), text(value)))
        });
        for (at, (name, value)) in list.into_iter().chain(fields).enumerate() {
            let _ = write!(target.end, "{}{}=", if at == 0 { '?' } else { '&' }, percent_encode(name));
            target.push(&value, percent_encode);
        }
        target
    }

    /// JSON has a word in braces only inside of strings, and no placeholder gives a character that needs an
    /// escape.
    pub fn of_body(spec: &RequestSpec) -> Self {
        let mut body = Self::default();
        if spec.method.has_body() && !spec.body.is_null() {
            body.push(&spec.body.to_string(), str::to_owned);
        }
        body
    }

    fn push(&mut self, mut text: &str, escape: fn(&str) -> String) {
        let first = |text: &str| {
            let found =
                Placeholder::ALL.into_iter().filter_map(|(word, it)| Some((text.find(word)?, word, it)));
            found.min_by_key(|(at, ..)| *at)
        };
        while let Some((at, word, placeholder)) = first(text) {
            self.pieces.push((std::mem::take(&mut self.end) + &escape(&text[..at]), placeholder));
            text = &text[at + word.len()..];
        }
        self.end += &escape(text);
    }

    pub fn fill(&self, draw: &Draw) -> String {
        const ROOM_OF_A_PIECE: usize = 96;
        let Draw { keys, key, counter, value_bytes } = *draw;
        let mut text = String::with_capacity(self.end.len() + ROOM_OF_A_PIECE * self.pieces.len());
        for (before, placeholder) in &self.pieces {
            text += before;
            match placeholder {
                Placeholder::Tenant => text += &keys.tenant(key).tenant_id,
                Placeholder::Path => text += &keys.below_mount(key, &format!("vq-{key}")),
                Placeholder::Key => text += &key.to_string(),
                Placeholder::Counter => text += &counter.to_string(),
                Placeholder::Random => text += &format!("{:016x}", rand::random::<u64>()),
                Placeholder::Value => text += &keys.fresh_value_of(value_bytes),
                Placeholder::Base64 => STANDARD.encode_string(keys.fresh_value_of(value_bytes), &mut text),
                Placeholder::RoleId => text += &keys.tenant(key).role_id,
                Placeholder::SecretId => text += &keys.tenant(key).secret_id,
            }
        }
        text + &self.end
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keyspace::KeyspacePlan;
    use serde_json::json;
    use vaultquake_cluster::backend::TenantAccess;

    fn filled(method: Method, path: &str, body: Value) -> (String, String) {
        let tenant = TenantAccess { tenant_id: "t1".into(), ..TenantAccess::default() };
        let keys = Keyspace::new(KeyspacePlan { shared: 9, cas: 0 }, "kv".into(), vec![tenant], "c".into());
        let spec = RequestSpec { method, path: path.into(), body, ..RequestSpec::default() };
        let draw = Draw { keys: &keys, key: 3, counter: 7, value_bytes: 300 };
        (Template::of_target(&spec).fill(&draw), Template::of_body(&spec).fill(&draw))
    }

    #[test]
    fn a_read_sends_its_fields_as_the_query() {
        let (target, body) = filled(Method::List, "kv/ü/{path}", json!({ "a b": ["x&{n}", 2] }));
        assert_eq!(target, "kv/%C3%BC/tenants/t1/exchanges/vq-3?list=true&a%20b=x%267&a%20b=2");
        assert_eq!(body, "");
    }

    #[test]
    fn a_body_stays_json_and_its_values_have_the_size() {
        let fields =
            json!({ "data": { "v": "{value}", "b": "{base64}", "who": "\"{tenant}{key}\" {{x.y}}" } });
        let (target, body) = filled(Method::Post, "kv/{n}-{key}", fields);
        let data = &serde_json::from_str::<Value>(&body).unwrap()["data"];
        assert_eq!((target.as_str(), &data["who"]), ("kv/7-3", &json!("\"t13\" {{x.y}}")));
        assert_eq!(data["v"].as_str().unwrap().len(), 300);
        assert_eq!(STANDARD.decode(data["b"].as_str().unwrap()).unwrap().len(), 300);
    }
}
