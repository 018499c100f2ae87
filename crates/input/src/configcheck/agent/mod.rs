//! The templates of an Agent: what they read, and their text without secrets.

mod secrets;
mod template;
#[cfg(test)]
mod tests;
mod tokens;

pub use secrets::{commands, replace_agent_secrets, replace_template_secrets};
pub use template::{SecretRequest, Template, template_stanzas};
