//! AWS credentials, which the workflow document lists among the dynamic engines.

use crate::{Cases, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let meaning = "the AWS secrets engine can be mounted, and returns no credentials before it is configured";
    cases.add("aws/mount", Source::Workflow, meaning, |ctx| async move {
        // A server without the engine refuses the mount. The case then ends as not applicable, with the
        // server's words.
        let path = ctx.mount("aws", "aws", json!({})).await?;
        ctx.get(&format!("{path}/creds/no-such-role"))
            .await?
            .is_one_of(&[400, 404])?
            .lacks("/data/access_key")?;
        Ok(())
    });
}
