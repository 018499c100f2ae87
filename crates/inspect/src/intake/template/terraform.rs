//! Renders a template of Terraform that nothing refers to.

use super::stand_ins::{GAP, fill};
use super::variables::Variables;
use crate::intake::Source;
use crate::intake::server::ServerText;
use crate::intake::terraform::{self, UNKNOWN, Value};

pub(crate) fn render(source: &Source, variables: &Variables) -> ServerText {
    let variables = Value::map(variables.iter().map(|(name, value)| (name, value.into())));
    filled(source, &terraform::render(source, &variables))
}

/// What the template was rendered to, with stand-ins in its gaps.
pub(crate) fn filled(source: &Source, rendered: &Value) -> ServerText {
    let Some(text) = rendered.rendered() else {
        return ServerText { is_uncertain: true, ..ServerText::plain(source.clone()) };
    };
    let mut result = ServerText::plain(text.source(&source.location(1)));
    if !source.is_editable && result.source.text.lines().count() == source.text.lines().count() {
        result.source.origins.clone_from(&source.origins);
    }
    result.is_uncertain = rendered.uncertainty.is_some();
    let file = source.file.display();
    result
        .assumptions
        .extend(rendered.uncertainty.iter().map(|reason| format!("{file} may give another text: {reason}.")));
    fill(&result.source.text.replace(UNKNOWN, &GAP.to_string()), &mut result);
    result
}
