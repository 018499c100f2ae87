//! AWS KMS with the documents' configuration, and a local program that imitates its API.

use super::auto;
use crate::{CaseContext, Cases, Checked, Source};
use vaultquake_cluster::backend::aws_stanza;
use vaultquake_cluster::services::AWS_KEY;

pub fn register(cases: &mut Cases) {
    auto::add_cases!(cases, Source::Workflow, "awskms", "AWS KMS", seal);
}

/// The documents' configuration of the seal.
async fn seal(ctx: &CaseContext) -> Checked<String> {
    let stanza = |endpoint: &str| aws_stanza(endpoint, AWS_KEY);
    // This checks first whether the server knows the seal, which does not depend on the programs on this
    // machine.
    ctx.knows(&stanza("http://127.0.0.1:9")).await?;
    Ok(stanza(&ctx.kms().await?))
}
