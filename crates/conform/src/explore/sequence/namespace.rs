//! The namespace in which some sequences run.

use super::{Sequence, Theme};
use crate::explore::invariants::events;
use crate::explore::invariants::nodes::Upheaval;
use crate::explore::request::{Argument, Method, Request};
use crate::explore::session::{Exchange, SETTLE};

const NAMESPACES: &str = "sys/namespaces/{path}";
const NAMESPACE: &str = "tenant";

impl Sequence<'_, '_> {
    pub(super) fn can_have_namespace(&self) -> bool {
        !self.session.generator.repertoire.area.root_only
            && self.session.description.has(Method::Post, NAMESPACES)
    }

    pub(super) fn create_namespace(&mut self) -> Option<Exchange> {
        let has_seal = self.theme == Theme::Namespace;
        let seal = if has_seal {
            Some(("seal", "seal \"shamir\" { shares = 1, threshold = 1 }".into()))
        } else {
            None
        };
        let created = self.operate_namespace(Method::Post, "", seal)?;
        self.unseal(&created);
        self.session.namespace = Some(NAMESPACE);
        Some(created)
    }

    fn operate_namespace(
        &mut self,
        method: Method,
        action: &str,
        field: Option<(&str, Argument)>,
    ) -> Option<Exchange> {
        let mut request = Request::new(method, &format!("{NAMESPACES}{action}")).with("path", NAMESPACE);
        request.arguments.extend(field.map(|(name, value)| (name.to_owned(), value)));
        let exchange = self.session.in_root(|session| session.send(request));
        exchange.filter(|exchange| exchange.response.is_success())
    }

    fn unseal(&mut self, created: &Exchange) -> Option<Exchange> {
        let key = created.id.at(&["data", "key_shares", "0"]);
        created.response.at(&key.keys).as_str()?;
        self.operate_namespace(Method::Post, "/unseal", Some(("key", key.into())))
    }

    pub(super) fn seal(&mut self, created: &Exchange) -> Option<()> {
        created.response.at(&["data", "key_shares"]).as_array()?;
        let (_, reads) = self.read_everything();
        let seal = self.operate_namespace(Method::Post, "/seal", None)?.id;
        let steps = vec![seal, self.session.wait(SETTLE)];
        events::check_out_of_reach(self.session, &Upheaval { name: "a namespace is sealed", steps }, &reads);
        let steps = vec![seal, self.unseal(created)?.id, self.session.wait(SETTLE)];
        self.check_after(&Upheaval { name: "a namespace is unsealed", steps }, &reads, &[]);
        Some(())
    }

    pub(super) fn delete(&mut self, created: &Exchange) -> Option<()> {
        let reads = self.session.send_all(self.session.generator.views());
        let steps = vec![
            created.id,
            self.operate_namespace(Method::Delete, "", None)?.id,
            self.session.wait(2 * SETTLE),
        ];
        events::check_out_of_reach(self.session, &Upheaval { name: "a namespace is deleted", steps }, &reads);
        Some(())
    }
}
