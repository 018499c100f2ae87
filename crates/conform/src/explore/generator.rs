//! Draws the requests of one sequence. They depend only on its seed and on the responses so far.

use crate::explore::description::{Description, Signature};
use crate::explore::request::{Argument, Method, Operation, Reference, Request, StepId};
use crate::explore::response::Response;
use crate::explore::vocabulary::{Area, Example, VOCABULARY, fits_field};
use rand::RngExt;
use rand::rngs::ChaCha12Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::LazyLock;
use vaultquake_cluster::jwt::JwtKey;

/// The lifetime of what a sequence waits to expire.
pub const SHORT_TTL_SECONDS: u32 = 2;

const EMPTY_OBJECT_IN_BASE64: &str = "e30=";

/// A public key and a JWT that it verifies, which no operation of a server makes.
static JWT: LazyLock<Option<(String, String)>> = LazyLock::new(|| {
    let (key, public_key) = JwtKey::with_public_pem().ok()?;
    let claims = json!({ "sub": "alpha", "aud": "alpha", "iss": "alpha", "groups": ["alpha"], "iat": 1, "exp": 1u64 << 32 });
    Some((public_key, key.sign(&claims).ok()?))
});

/// The values that one field may get. A string that begins with `$` stands for a field of an earlier
/// response.
struct Choices {
    name: String,
    values: Vec<Value>,
    is_needed: bool,
    is_duration: bool,
}

/// The operations of an area on one server, with the values of their fields.
pub struct Repertoire {
    pub area: &'static Area,
    pub examples: Vec<&'static Example>,
    operations: BTreeMap<Operation, Vec<Choices>>,
    views: Vec<Operation>,
}

impl Repertoire {
    pub fn new(area: &'static Area, description: &Description) -> Self {
        let operations: BTreeMap<_, _> = (description.of_area(area))
            .map(|(operation, signature)| (operation.clone(), choices(area, operation, signature)))
            .collect();
        let is_described =
            |example: &&Example| description.0.keys().any(|known| known.path == example.0.path);
        let views =
            operations.keys().filter(|operation| operation.method.reads() && VOCABULARY.is_view(operation));
        let examples = area.examples.iter().filter(is_described).collect();
        Self { area, examples, views: views.cloned().collect(), operations }
    }

    pub fn has(&self, operation: &Operation) -> bool {
        self.operations.contains_key(operation)
    }

    pub fn size(&self) -> usize {
        self.operations.len()
    }
}

fn choices(area: &Area, operation: &Operation, signature: &Signature) -> Vec<Choices> {
    // Some descriptions lack fields, such as the data of a secret.
    let example =
        area.examples.iter().find(|(other, _)| other.path == operation.path && operation.method.has_body());
    let mut names: Vec<_> =
        signature.fields.keys().map(String::as_str).chain(operation.parameters()).collect();
    names.extend(example.iter().flat_map(|(_, arguments)| arguments.keys()).map(String::as_str));
    names.retain(|name| !name.starts_with('@'));
    names.sort_unstable();
    names.dedup();
    let of_field = |name: &str| {
        let field = signature.fields.get(name);
        let in_path = operation.has_parameter(name);
        let in_example = example.and_then(|(_, arguments)| arguments.get(name));
        let listed = area
            .values
            .iter()
            .chain(&VOCABULARY.values)
            .find(|(fields, _)| fields.fit_field(operation, name));
        let values = match (listed, field) {
            (Some((_, values)), _) => values.clone(),
            (None, Some(field)) if !in_path || field.schema["enum"].is_array() => field.values(name),
            _ if in_path => ["alpha", "beta", "Gamma"].map(Value::from).into(),
            _ => Vec::new(),
        };
        let is_needed = in_example.is_some_and(|value| operation.method == Method::Post || value.is_object())
            || field.is_some_and(|field| field.is_required)
            || area.needs.fit_field(operation, name);
        Choices {
            name: name.to_owned(),
            values: in_example.cloned().into_iter().chain(values).collect(),
            is_needed: in_path || is_needed,
            is_duration: field.is_some_and(|field| field.is_duration(name)),
        }
    };
    names.into_iter().map(of_field).collect()
}

/// A text in a response that a later request can take.
struct Product {
    name: String,
    value: Value,
    reference: Reference,
    request: Request,
}

pub struct Generator<'a> {
    pub repertoire: &'a Repertoire,
    pub random: ChaCha12Rng,
    /// Whether lifetimes are so short that they end within the sequence.
    pub short_lived: bool,
    products: Vec<Product>,
    /// The operations that read, without those that have made the server panic.
    views: Vec<&'a Operation>,
    /// Operations are dealt like cards, so that each gets its turn.
    deck: Vec<&'a Operation>,
}

impl<'a> Generator<'a> {
    pub fn new(repertoire: &'a Repertoire, random: ChaCha12Rng) -> Self {
        let views = repertoire.views.iter().collect();
        Self { repertoire, random, views, short_lived: false, products: Vec::new(), deck: Vec::new() }
    }

    pub fn chance(&mut self, percent: u32) -> bool {
        self.random.random_ratio(percent, 100)
    }

    pub fn next_operation(&mut self) -> &'a Operation {
        loop {
            match self.deck.pop() {
                Some(operation) if VOCABULARY.expensive.fit(operation) && self.chance(80) => {}
                Some(operation) => return operation,
                None => {
                    for (operation, fields) in &self.repertoire.operations {
                        let cards = if operation.method.has_body() { 2 + fields.len() / 8 } else { 1 };
                        self.deck.extend(std::iter::repeat_n(operation, cards));
                    }
                    self.deck.shuffle(&mut self.random);
                }
            }
        }
    }

    /// Every `step`th operation from `first` on, in a random order.
    pub fn shuffled(&mut self, first: usize, step: usize) -> Vec<&'a Operation> {
        let mut operations: Vec<_> = self.repertoire.operations.keys().skip(first).step_by(step).collect();
        operations.shuffle(&mut self.random);
        operations
    }

    /// For each field outside the path, its two most ordinary values and one other, in a random order. In
    /// place of what an earlier response gave, there are also values that none did.
    pub fn variations(&mut self, operation: &Operation) -> Vec<(&'a str, Argument)> {
        let mut variations = Vec::new();
        for field in
            self.repertoire.operations[operation].iter().filter(|field| !operation.has_parameter(&field.name))
        {
            let mut values = field.values.clone();
            values.dedup();
            let (ordinary, others) = values.split_at(values.len().min(2));
            let takes_product = field.is_needed
                && values.first().and_then(Value::as_str).is_some_and(|text| text.starts_with('$'));
            let strangers =
                if takes_product { vec![json!(123), json!(EMPTY_OBJECT_IN_BASE64)] } else { Vec::new() };
            for value in ordinary.iter().chain(others.choose(&mut self.random)).chain(&strangers) {
                let variation = self.fill(value, true).map(|argument| (field.name.as_str(), argument));
                variations.extend(variation.filter(|variation| !variations.contains(variation)));
            }
        }
        variations.shuffle(&mut self.random);
        variations
    }

    /// An operation that is likely to work on the same object.
    pub fn neighbour(&mut self, of: &Operation) -> &'a Operation {
        let all: Vec<_> = self.repertoire.operations.keys().filter(|other| !other.method.reads()).collect();
        let sample = all.sample(&mut self.random, 1 + all.len() / 3).max_by_key(|other| other.closeness(of));
        sample
            .copied()
            .filter(|other| !VOCABULARY.expensive.fit(other))
            .unwrap_or_else(|| self.next_operation())
    }

    pub fn example(&mut self, (operation, arguments): &Example) -> Option<Request> {
        let mut request = Request::of(operation.clone());
        for (name, value) in arguments {
            request = request.with_entry(name, self.fill(value, true)?);
        }
        if VOCABULARY.needs_own_token.fit(operation) {
            request.token = Some(self.product("client_token", true)?);
        }
        Some(request)
    }

    /// A request with a few optional fields, or with the most ordinary value of each needed one.
    pub fn draw(&mut self, operation: &Operation, is_plain: bool) -> Option<Request> {
        let fields = self.repertoire.operations.get(operation)?;
        let optional = if is_plain { 0 } else { self.random.random_range(1..=2 + fields.len() / 6) };
        let optional: Vec<_> = fields.sample(&mut self.random, optional).map(|field| &field.name).collect();
        let mut request = Request::of(operation.clone());
        for field in fields {
            let in_path = operation.has_parameter(&field.name);
            let is_varied = optional.contains(&&field.name);
            let argument =
                if self.short_lived && field.is_duration && field.name.ends_with("ttl") && self.chance(80) {
                    Some(json!(format!("{SHORT_TTL_SECONDS}s")).into())
                } else if is_varied || in_path || field.is_needed && (is_plain || self.chance(90)) {
                    let is_ordinary = is_plain || self.chance(if is_varied { 20 } else { 70 });
                    self.choose(field, is_ordinary)
                } else {
                    None
                };
            match argument {
                Some(argument) => request = request.with(&field.name, argument),
                None if in_path => return None,
                None => {}
            }
        }
        if is_plain || self.chance(70) {
            self.inherit(&mut request, fields);
        }
        if VOCABULARY.needs_own_token.fit(operation) {
            request.token = Some(self.product("client_token", is_plain)?);
        }
        if VOCABULARY.needs_certificate.fit(operation) {
            request = request.with_entry("@certificate", self.product("private_key", is_plain)?.into());
        }
        Some(request)
    }

    /// A ciphertext is of use only with the key and the context that made it.
    fn inherit(&self, request: &mut Request, fields: &[Choices]) {
        let mut sources = self
            .products
            .iter()
            .filter(|product| request.references().any(|used| *used == product.reference));
        let Some(source) = sources.next_back().map(|product| &product.request) else { return };
        if source.operation.parameters().any(|name| request.operation.has_parameter(name)) {
            for field in fields {
                if let Some(argument @ Argument::Literal(_)) = source.arguments.get(&field.name) {
                    request.arguments.insert(field.name.clone(), argument.clone());
                }
            }
        }
    }

    /// The request with the fields that its error names: added if they were missing, and otherwise drawn
    /// again.
    pub fn repair(&mut self, request: &Request, error: &str) -> Option<Request> {
        let mut repaired = request.clone();
        let error = error.to_lowercase().replace(' ', "_");
        for field in self.repertoire.operations.get(&request.operation)? {
            let is_missing = !request.arguments.contains_key(&field.name);
            if error.contains(&field.name)
                && let Some(argument) = self.choose(field, is_missing)
            {
                repaired = repaired.with(&field.name, argument);
            }
        }
        if repaired != *request { Some(repaired) } else { None }
    }

    /// The request without its optional fields, except one.
    pub fn narrowed(&self, request: &Request, kept: &str) -> Request {
        let mut narrowed = request.clone();
        for field in self.repertoire.operations.get(&request.operation).into_iter().flatten() {
            if !field.is_needed && field.name != kept {
                narrowed.arguments.remove(&field.name);
            }
        }
        narrowed
    }

    fn choose(&mut self, field: &Choices, is_ordinary: bool) -> Option<Argument> {
        let first = if is_ordinary { 0 } else { self.random.random_range(0..field.values.len().max(1)) };
        let mut values = field.values.iter().cycle().skip(first).take(field.values.len());
        values.find_map(|value| self.fill(value, is_ordinary))
    }

    fn fill(&mut self, template: &Value, newest: bool) -> Option<Argument> {
        fill(template, &mut |source| {
            constant(source).or_else(|| self.product(source, newest).map(Argument::From))
        })
    }

    fn products(&self, source: &str) -> impl DoubleEndedIterator<Item = &Reference> {
        let fits = move |product: &&Product| {
            source.starts_with(&product.name) && fits_field(source, &product.request.operation, &product.name)
        };
        self.products.iter().filter(fits).map(|product| &product.reference)
    }

    pub fn product(&mut self, source: &str, newest: bool) -> Option<Reference> {
        let products: Vec<_> = self.products(source).cloned().collect();
        if newest { products.last().cloned() } else { products.choose(&mut self.random).cloned() }
    }

    pub fn learn(&mut self, step: StepId, request: &Request, response: &Response) {
        // A look-up can return the root token, which the sequence must not revoke.
        if !response.is_success() || request.operation.path.starts_with("auth/token/lookup") {
            return;
        }
        let parts: [&[&str]; 5] = [&[], &["data"], &["auth"], &["auth", "mfa_requirement"], &["wrap_info"]];
        for part in parts {
            for (key, value) in response.at(part).as_object().into_iter().flatten() {
                let name = if part == ["wrap_info"] { format!("wrapping_{key}") } else { key.clone() };
                let (value, index) = value.get(0).map_or((value, None), |first| (first, Some("0")));
                let is_new =
                    || !self.products.iter().any(|known| known.name == name && known.value == *value);
                if value.as_str().is_some_and(|text| !text.is_empty()) && key != "request_id" && is_new() {
                    let reference = step.at(&[part, &[key.as_str()], index.as_slice()].concat());
                    self.products.push(Product {
                        name,
                        value: value.clone(),
                        reference,
                        request: request.clone(),
                    });
                }
            }
        }
    }

    /// Reads of everything that the sequence may have created.
    pub fn views(&self) -> Vec<Request> {
        self.views_by(&self.views)
    }

    pub fn avoid_view(&mut self, operation: &Operation) {
        self.views.retain(|view| *view != operation);
    }

    fn views_by(&self, operations: &[&Operation]) -> Vec<Request> {
        const OBJECTS_MAX: usize = 4;
        let mut views = Vec::new();
        for &operation in operations {
            let mut requests = vec![Request::of(operation.clone())];
            for field in self.repertoire.operations[operation].iter().filter(|field| field.is_needed) {
                let mut arguments = Vec::new();
                for value in &field.values {
                    match value.as_str().and_then(|text| text.strip_prefix('$')) {
                        Some(source) => {
                            arguments.extend(self.products(source).rev().take(3).cloned().map(Argument::From))
                        }
                        None => arguments.push(value.clone().into()),
                    }
                }
                let combined = requests.iter().flat_map(|request| {
                    arguments.iter().map(|argument| request.clone().with(&field.name, argument.clone()))
                });
                requests = combined.take(OBJECTS_MAX).collect();
            }
            views.extend(requests);
        }
        views
    }

    /// The reads that most likely show what a write has changed.
    pub fn views_near(&self, write: &Request) -> Vec<Request> {
        const NEAR_MAX: usize = 4;
        let above = self.views.iter().filter(|view| write.operation.is_within(view));
        let mut near: Vec<_> = above.filter_map(|view| write.redirected(view)).collect();
        near.sort_by_key(|view| std::cmp::Reverse(view.operation.path.len()));
        let mut closest = self.views.clone();
        closest.sort_by_cached_key(|view| {
            (std::cmp::Reverse(view.closeness(&write.operation)), view.path.len())
        });
        closest.truncate(3 * NEAR_MAX);
        let mut others = self.views_by(&closest);
        others.retain(|view| !near.contains(view));
        others.sort_by_cached_key(|view| {
            let shared =
                view.arguments.values().find(|ours| write.arguments.values().any(|theirs| *ours == theirs));
            let bonus = match shared {
                Some(Argument::From(_)) => 4,
                Some(_) => 2,
                None => 2 * usize::from(view.operation.method == Method::List && view.arguments.is_empty()),
            };
            (std::cmp::Reverse(view.operation.closeness(&write.operation) + bonus), view.operation.path.len())
        });
        near.into_iter().chain(others).take(NEAR_MAX).collect()
    }
}

/// The sources of values that come from no response.
pub fn constant(source: &str) -> Option<Argument> {
    match source {
        "jwt_public_key" => Some(JWT.as_ref()?.0.as_str().into()),
        "jwt" => Some(JWT.as_ref()?.1.as_str().into()),
        _ => None,
    }
}

/// Replaces each string `$SOURCE` in a value of the vocabulary. `None` if a source has nothing.
pub fn fill(template: &Value, source: &mut dyn FnMut(&str) -> Option<Argument>) -> Option<Argument> {
    match template {
        Value::String(text) if text.starts_with('$') => source(&text[1..]),
        _ if !template.to_string().contains("\"$") => Some(template.clone().into()),
        Value::Array(items) => {
            items.iter().map(|item| fill(item, source)).collect::<Option<_>>().map(Argument::List)
        }
        Value::Object(entries) => {
            let entries = entries.iter().map(|(key, item)| Some((key.clone(), fill(item, source)?)));
            entries.collect::<Option<_>>().map(Argument::Map)
        }
        other => Some(other.clone().into()),
    }
}
