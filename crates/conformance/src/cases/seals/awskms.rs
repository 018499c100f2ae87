//! AWS KMS with the documents' configuration, and a local program that imitates its API.

use super::auto;
use crate::{CaseContext, Cases, Checked, Source};
use vaultquake_cluster::backend::aws_stanza;
use vaultquake_cluster::services::AWS_KEY;

pub fn register(cases: &mut Cases) {
    let source = Source::Workflow;
    cases.add(
        "seals/awskms/gives-recovery-keys",
        source,
        "with AWS KMS auto-unseal, initialisation returns recovery keys instead of unseal keys",
        |ctx| async move { auto::gives_recovery_keys(&ctx, &seal(&ctx).await?).await },
    );
    cases.add(
        "seals/awskms/gives-no-unseal-keys",
        source,
        "with AWS KMS auto-unseal, initialisation refuses a request for unseal keys",
        |ctx| async move { auto::gives_no_unseal_keys(&ctx, &seal(&ctx).await?).await },
    );
    cases.add(
        "seals/awskms/says-its-kind",
        source,
        "with AWS KMS auto-unseal, a server is unsealed after initialisation and reports its seal type",
        |ctx| async move { auto::says_its_kind(&ctx, &seal(&ctx).await?, "awskms").await },
    );
    cases.add(
        "seals/awskms/opens-itself",
        source,
        "with AWS KMS auto-unseal, a restart needs no manual unsealing",
        |ctx| async move { auto::opens_itself(&ctx, &seal(&ctx).await?).await },
    );
}

/// The documents' configuration of the seal.
async fn seal(ctx: &CaseContext) -> Checked<String> {
    let stanza = |endpoint: &str| aws_stanza(endpoint, AWS_KEY);
    // This checks first whether the server knows the seal, which does not depend on the programs on this
    // machine.
    ctx.knows(&stanza("http://127.0.0.1:9")).await?;
    Ok(stanza(&ctx.kms().await?))
}
