//! What clients of the services will notice.

use super::{Checked, Finding, Weight};
use crate::discover_cluster::{Layout, Product, active_selector};
use crate::objects::{label, name};

/// The servers label their own pods, so the pod of a lost node keeps the label of the leader.
pub fn not_ready_addresses(layout: &Layout, checked: &mut Checked) {
    let published = layout.services().into_iter().filter(|service| {
        // Servers find each other through the headless service, before they are ready.
        service["spec"]["clusterIP"] != "None" && service["spec"]["publishNotReadyAddresses"] == true
    });
    let published: Vec<_> = published.collect();
    if published.is_empty() {
        return;
    }
    let names = published.iter().map(|service| name(service)).collect::<Vec<_>>().join(", ");
    let has_active = published.iter().any(|service| active_selector(service).is_some());
    checked.findings.push(Finding {
        rule: "not-ready-addresses",
        weight: if has_active { Weight::Outage } else { Weight::Risk },
        what: "After the loss of the leader's node, clients are still sent to its dead pod".to_owned(),
        why: "the server itself labels its pod as active, and nobody removes the label of a dead one; about half of the writes \
              then fail, for as long as the node is away",
        seen: format!("publishNotReadyAddresses: true in {names}"),
        mend: "server: { service: { publishNotReadyAddresses: false } }".to_owned(),
    });
}

/// Vault and OpenBao write different labels, and the service of one stays empty for the other.
pub fn labels_of_the_other_product(layout: &Layout, checked: &mut Checked) {
    // What the servers write counts more than the name of their image.
    let writes =
        |product: Product| layout.pods().iter().any(|pod| label(pod, product.active_label()).is_some());
    let product = match (writes(Product::OpenBao), writes(Product::Vault)) {
        (true, false) => Product::OpenBao,
        (false, true) => Product::Vault,
        _ => layout.product,
    };
    for service in layout.services() {
        let Some((selected, value)) = active_selector(service) else { continue };
        let (name, namespace) = (name(service), layout.namespace());
        let select = |label: &str| {
            format!(
                "kubectl -n {namespace} patch service {name} -p '{{\"spec\":{{\"selector\":{{\"{selected}\":null,\"{label}\":\"{value}\"}}}}}}'"
            )
        };
        if selected != product.active_label() {
            checked.findings.push(Finding {
                rule: "labels-of-the-other-product",
                weight: Weight::Outage,
                what: format!("Every client of the service {name} is cut off"),
                why: "it selects pods by a label that these servers do not write, so it stays empty although they are healthy",
                seen: format!("{name} selects {selected}, and {} writes {}", product.name(), product.active_label()),
                mend: select(product.active_label()),
            });
        } else if product == Product::Vault && value == "true" {
            let other = Product::OpenBao.active_label();
            checked.findings.push(Finding {
                rule: "labels-after-a-move",
                weight: Weight::Note,
                what: format!("A change of the image to OpenBao cuts off every client of {name}"),
                why: "OpenBao writes other labels than Vault, so the service becomes empty once OpenBao leads",
                seen: format!("{name} selects {selected}; OpenBao writes {other}"),
                mend: format!(
                    "before the change, let any server answer; standbys forward to the leader:\n\
                     kubectl -n {namespace} patch service {name} -p '{{\"spec\":{{\"selector\":{{\"{selected}\":null}}}}}}'\n\
                     after it:\n{}",
                    select(other)
                ),
            });
        }
    }
}
