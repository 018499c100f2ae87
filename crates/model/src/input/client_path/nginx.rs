//! The configuration of nginx as an HTTP proxy in front of the nodes. What is not written here has nginx's default.

use super::rewritten::{BalancerAddresses, CA_FILE};
use crate::Span;

pub(super) fn config(max_fails: u8, fail_timeout: Span, at: &BalancerAddresses) -> String {
    let options = format!("max_fails={max_fails} fail_timeout={}s", fail_timeout.0.as_secs());
    let servers: String = at.nodes.iter().map(|node| format!("    server {node} {options};\n")).collect();
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let folders = folders.map(|kind| format!("  {kind}_temp_path {kind};\n")).concat();
    let pass = match at.nodes_have_tls {
        true => format!(
            "proxy_pass https://nodes;
      proxy_ssl_protocols TLSv1.2 TLSv1.3;
      proxy_ssl_verify on;
      proxy_ssl_name localhost;
      proxy_ssl_trusted_certificate {CA_FILE};"
        ),
        false => "proxy_pass http://nodes;".to_owned(),
    };
    // One process, so that no worker outlives it.
    format!(
        "daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {{ worker_connections 8192; }}
http {{
  access_log off;
{folders}  upstream nodes {{
{servers}    keepalive 32;
  }}
  server {{
    listen {};
    location / {{
      {pass}
      proxy_http_version 1.1;
      proxy_set_header Connection \"\";
    }}
  }}
}}
",
        at.listen
    )
}
