//! Gives types to an object whose scalars are all texts.

use crate::kubecheck::manifests::tidy;
use k8s_openapi::Resource;
use k8s_openapi::serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::Segment;

/// Each field that does not fit costs another attempt.
const ATTEMPTS_MAX: usize = 64;

/// The pointer of each field that fits in no way is added to `left_out`. That of the whole object is empty.
pub fn typed<K: Resource + DeserializeOwned>(mut object: Value, left_out: &mut Vec<String>) -> Option<K> {
    object["apiVersion"] = K::API_VERSION.into();
    parse_scalars(&mut object);
    let mut last_pointer = String::new();
    for _ in 0..ATTEMPTS_MAX {
        tidy(&mut object);
        let pointer: String = match serde_path_to_error::deserialize(object.clone()) {
            Ok(typed) => return Some(typed),
            Err(error) => error.path().iter().map(step).collect(),
        };
        if pointer.is_empty() {
            break;
        }
        let Some(field) = object.pointer_mut(&pointer) else { break };
        *field = match other_reading(field) {
            Some(other) if pointer != last_pointer => other,
            _ => Default::default(),
        };
        if field.is_null() {
            left_out.push(pointer.clone());
        }
        last_pointer = pointer;
    }
    left_out.push(String::new());
    None
}

fn step(segment: &Segment) -> String {
    match segment {
        Segment::Seq { index } => format!("/{index}"),
        other => format!("/{}", other.to_string().replace('~', "~0").replace('/', "~1")),
    }
}

/// Only those that can be written back as they were.
fn parse_scalars(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(parse_scalars),
        Value::Object(fields) => fields.values_mut().for_each(parse_scalars),
        Value::String(text) => {
            let number = text.parse::<i32>().ok().filter(|number| number.to_string() == *text);
            if let Some(parsed) = number.map(Value::from).or(text.parse::<bool>().ok().map(Value::from)) {
                *value = parsed;
            }
        }
        _ => {}
    }
}

fn other_reading(value: &Value) -> Option<Value> {
    if value.is_number() || value.is_boolean() {
        return Some(value.to_string().into());
    }
    match value.as_str()?.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Some(true.into()),
        "false" | "no" | "off" => Some(false.into()),
        octal if octal.starts_with('0') => {
            i64::from_str_radix(&octal.replace('o', ""), 8).ok().map(Value::from)
        }
        large => large.parse::<i64>().ok().map(Value::from),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;

    #[test]
    fn texts_get_the_types_of_their_fields_and_placeholders_are_left_out() {
        let volumes = |mode: Value| json!([{ "name": "1", "secret": { "defaultMode": mode } }]);
        let spec = json!({ "hostname": "7", "hostPID": "yes", "priority": "${a}", "volumes": volumes("0440".into()) });
        let mut left_out = Vec::new();
        let pod: Pod = typed(json!({ "kind": "Pod", "spec": spec }), &mut left_out).unwrap();
        let expected =
            json!({ "containers": [], "hostname": "7", "hostPID": true, "volumes": volumes(288.into()) });
        assert_eq!(json!(pod.spec), expected);
        assert_eq!(left_out, ["/spec/priority"]);
    }
}
