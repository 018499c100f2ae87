//! Tells from the name of an option what is public of its value. Nothing is, unless a list here says so.

use crate::client_path::is_in;
use crate::configcheck::options::{ForNodes, ValueKind, table};
use crate::configcheck::stanza::is_near_miss;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Public {
    /// A name, an address or a setting stays, without such parts as the password in a URL.
    Value,
    /// The value stays if it is the path of a file.
    Path,
    /// The value stays if it is a number or a time.
    Quantity,
    Nothing,
}

/// Options of servers, Agents and policies, beside those whose kind the table of options knows.
const OPTIONS: &str = "address addr api_addr cluster_addr cluster_address redirect_addr advertise_addr url uri \
    endpoint host hosts hostname server port scheme domain http_proxy proxy_address connection_url auto_join \
    retry_join leader_api_addr leader_tls_servername tls_server_name service_address statsd_address \
    statsite_address dogstatsd_addr circonus_api_url circonus_submission_url sts_endpoint iam_endpoint \
    kms_endpoint crypto_endpoint management_endpoint path file_path mount_path log_file pid_file license_path \
    plugin_directory plugin_tmpdir metrics_path lib source destination token_path token_file_path \
    role_id_file_path secret_id_file_path secret_id_response_wrapping_path password_file_path dh_path \
    service_account_token_file tls_cert_file tls_key_file tls_ca_file tls_client_ca_file tls_ca_cert \
    tls_client_cert ca_cert ca_path client_cert leader_ca_cert leader_ca_cert_file leader_client_cert \
    leader_client_cert_file leader_client_key_file name namespace chroot_namespace \
    administrative_namespace_path node_id pod_name key_name key_id key_id_prefix kms_key_id current_key_id \
    previous_key_id key_label hmac_key_label token_label key_ring crypto_key vault_name tenant_id client_id \
    azure_client_id role role_arn user username group socket_user socket_group socket_mode socket_type \
    service_account profile project region aws_db_region zone datacenter location environment resource bucket \
    container database table ha_table type auth_type auth_mode dh_type mode perms format facility tag prefix \
    version image binary_name sha256sum mechanism hmac_mechanism slot purpose priority disabled operation \
    experiments autopilot_redundancy_zone autopilot_upgrade_version retry_join_as_non_voter skip_create_table \
    tls_skip_verify disable_renewal proxy_protocol_behavior plugin_download_behavior \
    consistency_fallback_behavior x_forwarded_for_client_cert_header x_forwarded_for_client_cert_decoders \
    x_forwarded_for_client_cert_header_decoders tls_acme_ca_directory tls_acme_domains tls_acme_key_type \
    tls_acme_challenge_host left_delimiter right_delimiter use_auto_auth_token enforce_consistency \
    when_inconsistent disable_idle_connections disable_keep_alives restart_on_secret_changes \
    restart_stop_signal static_secret_token_capability_refresh_behavior aad_env_var env_var wait \
    capabilities policy exit_on_err exit_on_retry_failure remove_secret_id_file_after_reading remove_jwt_after_reading";
/// Parameters of connection strings and of `auto_join`.
const PARAMETERS: &str = "dbname hostaddr sslmode sslrootcert sslcert sslkey sslcrl sslsni search_path \
    application_name target_session_attrs channel_binding client_encoding gssencmode default_query_exec_mode \
    options timezone sslnegotiation keepalives_idle krbsrvname statement_cache_mode require_auth \
    provider tag_key tag_name tag_value addr_type label_selector field_selector project_name zone_pattern \
    resource_group vm_scale_set subscription_id";
const PATH_ENDINGS: &str = "file path dir directory cert ca_root client_key tls_key credentials kubeconfig";
/// One of these words is in the name of an option that takes a number or a time.
const QUANTITIES: &str = "ttl timeout interval duration period backoff wait min max threshold retries attempts \
    size bytes count capacity port permissions owner uid gid";

/// `outer` are the names of the blocks around the option. All are in lower case.
pub fn public(outer: &[String], name: &str) -> Public {
    // The user chooses the keys in these blocks, so they say nothing about the values.
    let is_free = |block: &String| block.ends_with("headers") || is_in("header env data service_meta", block);
    let typed = table().filter(|option| {
        option.for_nodes == ForNodes::Keep || !matches!(option.kind, ValueKind::Text | ValueKind::Any)
    });
    let listed = [OPTIONS, PARAMETERS].into_iter().flat_map(str::split_whitespace);
    // A short name is one slip away from too many others.
    let is_meant = |known: &str| known == name || known.len() > 6 && is_near_miss(known, name);
    if outer.iter().any(is_free) {
        Public::Nothing
    } else if listed.chain(typed.map(|option| option.name)).any(is_meant) {
        Public::Value
    } else if PATH_ENDINGS.split_whitespace().any(|ending| name.ends_with(ending)) {
        Public::Path
    } else if name.split('_').any(|word| is_in(QUANTITIES, word)) {
        Public::Quantity
    } else {
        Public::Nothing
    }
}
