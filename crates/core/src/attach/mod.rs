//! `vaultquake attach`: prepares for attaching to an existing cluster. Changes no cluster.

mod balancer;
pub mod connection;
mod discover;
mod file_template;
mod from_env;
mod init;
mod token_policy;

pub use balancer::load_the_balancer;
pub use connection::Connection;
pub use from_env::from_environment;
pub use init::init;
pub use token_policy::POLICY;

use crate::error::{CommandError, usage};
use crate::options::ConnectionOptions;
use connection::{Options, variable_of_this_process};
use std::sync::Arc;
use vaultquake_client::{Client, DefaultHeaders};

/// A client with a token, for commands that only read. `notify` reports which variables are used.
pub fn client(options: &ConnectionOptions, notify: &mut dyn FnMut(&str)) -> Result<Client, CommandError> {
    let given = Options::given(&options.addr, &options.ca_cert, &options.token_file);
    let connection = Connection::resolve(&given, &variable_of_this_process, notify)?;
    let token = connection.token.as_deref();
    let token = token.ok_or_else(|| usage("there is no token: add --token-file FILE, or set VAULT_TOKEN"))?;
    let carried = DefaultHeaders::new(connection.namespace.as_deref(), []).map_err(usage)?;
    let endpoint = connection.endpoint.carrying(Arc::new(carried));
    Ok(Client::new(&endpoint).map_err(CommandError::setup)?.with_token(token))
}
