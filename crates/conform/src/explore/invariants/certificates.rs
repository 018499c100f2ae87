//! A certificate is valid at some time, and has the names and usages that its request or its role asked for.

use crate::explore::case::{Case, Relation};
use crate::explore::certificate::squeezed;
use crate::explore::invariant::Invariant;
use crate::explore::request::{Argument, Method, Request};
use crate::explore::session::{Exchange, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::Value;

const INVARIANT: Invariant = Invariant::TakesEffect;

pub fn check(session: &mut Session, write: &Exchange) -> Option<()> {
    let Request { operation, arguments, .. } = &write.request;
    let mut wishes = Vec::new();
    for (name, argument) in
        arguments.iter().filter(|(name, _)| VOCABULARY.certified.fit_field(operation, name))
    {
        let Argument::Literal(value) = argument else { continue };
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        // An IPv6 address has many spellings.
        let words = items.iter().filter_map(Value::as_str).filter(|word| !word.contains("::"));
        wishes.extend(words.map(|word| (name, squeezed(word))));
    }
    let issued = if operation.path == "pki/roles/{name}" && !wishes.is_empty() {
        let issue = Request::new(Method::Post, "pki/issue/{role}").with("common_name", "leaf.test");
        session.send(issue.with("role", arguments["name"].clone()))?
    } else {
        write.clone()
    };
    if issued.request.operation.method != Method::Post {
        return None;
    }
    issued.response.at(&["certificate"]).as_object()?;
    session.tally.checked(INVARIANT);
    let part = |name| issued.id.at(&["certificate", name]);
    let family = |what: &str| Case::new(INVARIANT, format!("a certificate {what}")).given(&[write.id]);
    session.suspect(
        family("ends before it begins").when(Relation::Exceeds.of(part("not_before"), part("not_after"))),
    );
    let warnings = format!("{}{}", write.response.at(&["warnings"]), issued.response.at(&["warnings"]));
    for (name, word) in wishes {
        if !warnings.contains(name) && !arguments.contains_key("use_csr_values") {
            let case = family(&format!("lacks {name}")).when(Relation::Lacks.of(part("text"), word.as_str()));
            session.suspect(case.keeping([name]).when(Relation::Differs.of(part("not_after"), Value::Null)));
        }
    }
    Some(())
}
