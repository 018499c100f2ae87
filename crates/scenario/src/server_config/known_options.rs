//! What becomes of an option, by its name. To let a new option through, check in the sources of both servers that it
//! opens no connection and no file, whichever stanza it stands in, and add it to `HARMLESS`.

/// Timing, limits and switches. The names are separated by white space.
pub const HARMLESS: &str = "
    allow_audit_log_prefixing allow_unauthenticated_workflows cache_size cluster_cipher_suites cluster_name
    default_lease_ttl default_max_request_duration detect_deadlocks disable_cache disable_clustering
    disable_indexing disable_mlock disable_performance_standby disable_printable_check disable_sealwrap
    disable_sentinel_trace disable_ssct_tokens disable_standby_reads enable_response_header_hostname
    enable_response_header_raft_node_id enable_unauthenticated_access imprecise_lease_role_tracking
    introspection_endpoint log_format log_level log_requests_level max_lease_ttl raw_storage_endpoint
    remove_irrevocable_lease_after ui unsafe_allow_api_audit_creation unsafe_cross_namespace_identity
    unsafe_relative_paths

    cors_allowed_headers cors_allowed_origins cors_enabled disable_replication_status_endpoints
    disable_request_limiter disable_unauthed_generate_root_endpoints disable_unauthed_rekey_endpoints
    disallow_metrics http_idle_timeout http_read_header_timeout http_read_timeout http_write_timeout
    max_json_array_element_count max_json_depth max_json_object_entry_count max_json_string_value_length
    max_json_token max_request_duration max_request_json_memory max_request_json_strings max_request_size
    max_token_header_size metrics_only redact_cluster_name require_request_header tls_auto_reload
    tls_auto_reload_interval tls_cipher_suites tls_disable tls_disable_client_certs
    tls_key_exchange_preferences tls_max_version tls_min_version tls_prefer_server_cipher_suites
    unauthenticated_in_flight_requests_access unauthenticated_metrics_access unauthenticated_pprof_access

    apply_delay autopilot_reconcile_interval autopilot_update_interval max_entry_size
    max_mount_and_namespace_table_entry_size max_transaction_size performance_multiplier
    raft_log_verification_interval raft_log_verifier_enabled raft_wal snapshot_delay snapshot_interval
    snapshot_threshold trailing_logs

    cleanup_dead_servers dead_server_last_contact_threshold last_contact_threshold max_trailing_logs
    min_quorum server_stabilization_time

    check_timeout consistency_mode disable_registration lock_wait_time max_parallel service service_tags
    session_ttl ha_enabled max_connect_retries max_idle_connections

    add_lease_metrics_namespace_labels add_mount_point_rollback_metrics disable_hostname
    enable_hostname_label filter_default lease_metrics_epsilon maximum_gauge_cardinality metrics_prefix
    num_lease_metrics_buckets prefix_filter prometheus_retention_time usage_gauge_period

    disable_lockout lockout_counter_reset lockout_duration lockout_threshold";

/// Stanzas whose options are looked at one by one.
const STANZAS: &str = "autopilot inflight_requests_logging profiling telemetry";

const PROXY: &str = "no proxy of yours stands between the clients and the nodes";

/// Why options are left out. A name that ends with `*` is a beginning.
const LEFT_OUT: [(&str, &str); 14] = [
    (
        "retry_join* auto_join* autopilot_redundancy_zone autopilot_upgrade_version",
        "Vaultquake joins its own nodes, all as voters",
    ),
    (
        "statsd_address statsite_address dogstatsd_* circonus_* stackdriver_*",
        "metrics must not leave this machine",
    ),
    ("service_registration service_address cloud", "nodes must not contact other services"),
    ("reporting", "nodes never report their licence's use: they have OPTOUT_LICENSE_REPORTING"),
    (
        "pid_file log_file log_rotate_* observations enable_post_unseal_trace post_unseal_trace_directory \
         reporting_scan_directory",
        "nodes write only into the run folder",
    ),
    ("plugin plugin_* kms_library entropy", "nodes run only the plugins that --plugins gives a copy"),
    ("audit", "nodes have the audit devices of the scenario, or those of the snapshot"),
    ("initialize", "Vaultquake initialises the cluster and sets it up"),
    ("license_path", "nodes get their licence from VAULT_LICENSE or VAULT_LICENSE_PATH"),
    ("tls_acme_*", "no certificate is ordered for the nodes"),
    ("tls_require_and_verify_client_cert tls_client_ca_file", "the clients have no certificate of your CA"),
    ("proxy_protocol_* x_forwarded_for_*", PROXY),
    ("redact_addresses redact_version", "Vaultquake asks the nodes for their leader and their version"),
    ("chroot_namespace administrative_namespace_path", "the load runs in the root namespace"),
];

const ADDRESSES: &str = "the nodes listen on this machine";
pub const CERTIFICATES: &str = "the nodes have certificates of the run's own CA";
const STORAGE: &str = "the data is kept in the run folder";

/// The options of which each node gets its own, by their stanza.
const OF_NODE: [(&str, &str, &str); 5] = [
    ("", "api_addr cluster_addr", ADDRESSES),
    ("listener.", "address cluster_address", ADDRESSES),
    ("listener.", "tls_cert_file tls_key_file", CERTIFICATES),
    ("storage.", "advertise_addr cluster_addr redirect_addr", ADDRESSES),
    (
        "storage.",
        "path node_id address scheme token connection_url table ha_table skip_create_table tls_ca_file \
         tls_cert_file tls_key_file tls_skip_verify",
        STORAGE,
    ),
];

pub enum Treatment {
    Keep,
    /// A stanza whose options have their own treatment.
    LookInside,
    /// It differs from a harmless option by a slip of the pen.
    Misspelt,
    Replace(&'static str),
    LeaveOut(&'static str),
}

pub const UNKNOWN: &str = "Vaultquake knows no such option in this place, so it could reach the outside";

/// `stanza` is empty at the top of a file, and otherwise ends with a full stop. `name` is in lower case.
pub fn treatment(stanza: &str, name: &str) -> Treatment {
    let is_slip = |known: &str| known.len() > 7 && strsim::osa_distance(known, name) <= 2;
    if let Some((.., why)) = OF_NODE.iter().find(|(of, names, _)| *of == stanza && lists(names, name)) {
        Treatment::Replace(why)
    } else if let Some((_, why)) = LEFT_OUT.iter().find(|(names, _)| lists(names, name)) {
        Treatment::LeaveOut(why)
    } else if lists(HARMLESS, name) {
        Treatment::Keep
    } else if lists(STANZAS, name) {
        Treatment::LookInside
    } else if HARMLESS.split_whitespace().any(is_slip) {
        Treatment::Misspelt
    } else {
        Treatment::LeaveOut(UNKNOWN)
    }
}

pub fn lists(names: &str, name: &str) -> bool {
    names.split_whitespace().any(|listed| match listed.strip_suffix('*') {
        Some(beginning) => name.starts_with(beginning),
        None => listed == name,
    })
}
