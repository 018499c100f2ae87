//! Whether anything makes the server load the certificate that certbot renews.

use super::orders::{self, OrderOutcome};
use crate::intake::server::Node;
use crate::intake::shell::{Command, Shell, option};
use crate::intake::upkeep::Order;
use crate::intake::{Deployment, Located, Operations, Source, SourceLocation, Tree};
use vaultquake_input::configcheck::Release;
use vaultquake_input::configcheck::options::may_reload_certificate;
use vaultquake_model::Product;

const HOOKS: [&str; 3] = ["--deploy-hook", "--renew-hook", "--post-hook"];
/// certbot also takes hooks from its own folders and files.
const OTHER_HOOKS: [&str; 6] =
    ["renewal-hooks", "renew_hook", "deploy_hook", "post_hook", "-hook =", "PathChanged"];

pub(super) fn read_command(command: &Command, operations: &mut Operations) {
    let Some(arguments) = command.arguments_of(&["certbot"]) else { return };
    let of_hook = |text: &str| {
        orders::of_script(&Source::implied(&command.location, text.to_owned()), &Shell::default())
    };
    let value = HOOKS.iter().filter_map(|hook| option(arguments, hook)).flat_map(of_hook).collect();
    operations.upkeep.renewals.push(Located { value, location: command.location.clone() });
}

/// The places of the renewal and of the listener.
pub(super) fn without_reload(
    deployment: &Deployment,
    node: &Node,
    tree: &Tree,
) -> Option<[SourceLocation; 2]> {
    let upkeep = &deployment.operations.upkeep;
    let renewal = upkeep.renewals.first()?;
    let facts = &deployment.facts;
    let reloads = |key: &str, value| {
        let products =
            Product::ALL.into_iter().filter(|it| facts.product.value().is_none_or(|known| known == it));
        let mut releases = products.map(|product| {
            let named = facts.version.value().and_then(|version| Release::newest_patch(product, version));
            named.unwrap_or(Release::newest(product)).or_enterprise(facts.is_enterprise())
        });
        releases.any(|release| may_reload_certificate(key, value, &release))
    };
    let listener = node.stanzas("listener").into_iter().find(|listener| {
        let path = listener.body.get("tls_cert_file").and_then(|path| path.text()).unwrap_or_default();
        path.starts_with("/etc/letsencrypt/")
            && !listener.body.is_on("tls_disable")
            && !listener.body.attributes().into_iter().any(|(key, value)| reloads(key, value))
    })?;
    let is_idle = |hook: &Vec<Order>| {
        matches!(
            orders::outcome(hook, deployment, node),
            Some(OrderOutcome::Nothing | OrderOutcome::CannotReload)
        )
    };
    // The signal of a log rotation loads certificates too.
    let mut hooks = upkeep
        .renewals
        .iter()
        .map(|renewal| &renewal.value)
        .chain(upkeep.stanzas.iter().map(|stanza| &stanza.after));
    if hooks.all(is_idle) && !tree.mentions_any(&OTHER_HOOKS) {
        Some([renewal.location.clone(), listener.location])
    } else {
        None
    }
}
