//! Which server has which options and types. This module is data, taken from the servers' sources and programs.

use crate::release::Release;
use std::sync::LazyLock;
use {Kind::*, Section::*, Servers::*};

/// A kind of block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    Top,
    Listener,
    ListenerTelemetry,
    Telemetry,
    Raft,
    RetryJoin,
    Postgres,
    Consul,
    Audit,
    /// A block whose options are not listed here, such as a seal.
    Unlisted,
}

impl Section {
    pub fn place(self) -> &'static str {
        match self {
            Top => "at the top level, outside every block",
            Listener => "in `listener`",
            ListenerTelemetry => "in a `telemetry` block inside `listener`",
            Telemetry => "in the `telemetry` block at the top level",
            Raft => "in `storage \"raft\"`",
            RetryJoin => "in `retry_join`",
            Postgres => "in `storage \"postgresql\"`",
            Consul => "in `storage \"consul\"`",
            Audit => "in `audit`",
            Unlisted => "in this block",
        }
    }

    /// Storage reads its options from a map, and the other blocks ignore case.
    pub fn is_same(self, option: &str, key: &str) -> bool {
        option == key || !matches!(self, Raft | Postgres | Consul) && option.eq_ignore_ascii_case(key)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `true`, `"true"` or `1`.
    Flag,
    /// Only `true` and `false`, without quotes.
    BareFlag,
    Number,
    Duration,
    Text,
    /// Addresses and networks, as a list or with commas.
    Networks,
    /// The names of cipher suites, with commas.
    Ciphers,
    Word(&'static [&'static str]),
    /// A block, a list, or a value that is not checked.
    Any,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Servers {
    Both,
    Vault,
    OpenBao,
    /// The version is the last that is known to lack it.
    VaultAfter([u64; 3]),
    OpenBaoAfter([u64; 3]),
    /// The version is the first that lacks it.
    OpenBaoBefore([u64; 3]),
}

impl Servers {
    pub fn include(self, release: &Release) -> bool {
        match self {
            Both => true,
            Vault => release.is_vault(),
            OpenBao => !release.is_vault(),
            VaultAfter(last) => release.is_vault() && release.version.numbers > last,
            OpenBaoAfter(last) => !release.is_vault() && release.version.numbers > last,
            OpenBaoBefore(first) => !release.is_vault() && release.version.numbers < first,
        }
    }
}

#[derive(Clone, Copy)]
pub struct Known {
    pub section: Section,
    pub servers: Servers,
    pub kind: Kind,
    pub name: &'static str,
}

pub fn all() -> impl Iterator<Item = Known> {
    static ALL: LazyLock<Vec<Known>> = LazyLock::new(|| {
        let rows = OPTIONS.iter().flat_map(|&(section, servers, kind, names)| {
            names.split_whitespace().map(move |name| Known { section, servers, kind, name })
        });
        rows.collect()
    });
    ALL.iter().copied()
}

/// The option that this release reads under this key.
pub fn find(section: Section, key: &str, release: &Release) -> Option<Known> {
    all().find(|known| {
        known.section == section && section.is_same(known.name, key) && known.servers.include(release)
    })
}

/// The types that a stanza can have in this release, without plugins.
pub fn types(stanza: &str, release: &Release) -> Vec<&'static str> {
    let rows = TYPES.iter().filter(|(name, servers, _)| *name == stanza && servers.include(release));
    rows.flat_map(|(.., types)| types.split_whitespace()).collect()
}

#[rustfmt::skip]
const TYPES: &[(&str, Servers, &str)] = &[
    ("storage", Both, "raft postgresql inmem inmem_ha"),
    ("storage", Vault, "consul file file_transactional inmem_transactional inmem_transactional_ha aerospike alicloudoss \
        azure cassandra cockroachdb couchdb couchdb_transactional dynamodb etcd foundationdb gcs manta mssql mysql oci s3 \
        spanner swift zookeeper"),
    ("storage", OpenBaoBefore([2, 7, 0]), "file"),
    ("storage", OpenBaoAfter([2, 6, 2]), "pebbledb"),
    ("listener", Both, "tcp unix"),
    ("seal", Both, "shamir transit"),
    ("seal", Vault, "aead alicloudkms awskms azurekeyvault gcpckms ocikms"),
    ("seal", OpenBao, "static kmip"),
    ("seal", OpenBaoBefore([2, 7, 0]), "aead alicloudkms awskms azurekeyvault gcpckms ocikms pkcs11"),
    ("service_registration", Both, "kubernetes"),
    ("service_registration", Vault, "consul"),
    ("audit", OpenBao, "file socket syslog http"),
];

#[rustfmt::skip]
const OPTIONS: &[(Section, Servers, Kind, &str)] = &[
    (Top, Both, Any, "storage backend ha_storage ha_backend listener seal kms hsm telemetry service_registration \
        user_lockout plugin_file_permissions log_requests_level"),
    (Top, Both, Flag, "ui disable_mlock disable_cache disable_clustering disable_indexing disable_performance_standby \
        disable_printable_check disable_sealwrap disable_sentinel_trace enable_response_header_hostname \
        enable_response_header_raft_node_id introspection_endpoint raw_storage_endpoint"),
    (Top, Both, BareFlag, "imprecise_lease_role_tracking"),
    (Top, Both, Number, "cache_size plugin_file_uid log_rotate_bytes log_rotate_max_files"),
    (Top, Both, Duration, "default_lease_ttl max_lease_ttl default_max_request_duration"),
    (Top, Both, Text, "api_addr cluster_addr cluster_name cluster_cipher_suites detect_deadlocks log_file \
        log_rotate_duration pid_file plugin_directory"),
    (Top, Both, Word(&["trace", "debug", "info", "warn", "error", "notice", "warning", "err"]), "log_level"),
    (Top, Both, Word(&["standard", "json"]), "log_format"),
    (Top, Vault, Any, "entropy cloud experiments"),
    (Top, Vault, BareFlag, "enable_post_unseal_trace"),
    (Top, Vault, Text, "administrative_namespace_path license_path plugin_tmpdir post_unseal_trace_directory"),
    (Top, VaultAfter([1, 19, 0]), Any, "observations reporting_scan_directory remove_irrevocable_lease_after \
        allow_audit_log_prefixing"),
    (Top, VaultAfter([1, 21, 4]), Any, "enable_unauthenticated_access"),
    (Top, OpenBao, Any, "audit initialize plugin allow_audit_log_prefixing allow_unauthenticated_workflows \
        disable_standby_reads plugin_auto_download plugin_auto_register plugin_download_behavior plugin_download_max_size \
        unsafe_allow_api_audit_creation unsafe_cross_namespace_identity unsafe_relative_paths"),
    (Top, OpenBaoAfter([2, 6, 2]), Any, "disable_ssct_tokens"),

    (Listener, Both, Any, "type purpose role telemetry profiling inflight_requests_logging custom_response_headers \
        agent_api proxy_api cors_enabled cors_allowed_headers cors_allowed_origins"),
    (Listener, Both, Networks, "proxy_protocol_authorized_addrs x_forwarded_for_authorized_addrs"),
    (Listener, Both, Ciphers, "tls_cipher_suites"),
    (Listener, Both, Flag, "tls_disable tls_disable_client_certs tls_require_and_verify_client_cert require_request_header \
        x_forwarded_for_reject_not_authorized x_forwarded_for_reject_not_present"),
    (Listener, Both, Number, "max_request_size x_forwarded_for_hop_skips"),
    (Listener, Both, Duration, "max_request_duration http_idle_timeout http_read_header_timeout http_read_timeout \
        http_write_timeout"),
    (Listener, Both, Text, "address cluster_address proxy_protocol_behavior socket_group socket_mode socket_user \
        tls_cert_file tls_key_file tls_client_ca_file x_forwarded_for_client_cert_header"),
    (Listener, Both, Word(&["tls10", "tls11", "tls12", "tls13"]), "tls_min_version tls_max_version"),
    (Listener, Vault, Any, "chroot_namespace x_forwarded_for_client_cert_header_decoders"),
    (Listener, Vault, Flag, "disable_replication_status_endpoints disable_request_limiter redact_addresses \
        redact_cluster_name redact_version"),
    (Listener, VaultAfter([1, 19, 0]), Number, "max_json_array_element_count max_json_depth max_json_object_entry_count \
        max_json_string_value_length max_json_token"),
    (Listener, VaultAfter([1, 21, 4]), Any, "max_token_header_size"),
    (Listener, OpenBao, Any, "cors_allow_credentials disable_unauthed_generate_root_endpoints \
        disable_unauthed_rekey_endpoints max_request_json_memory max_request_json_strings tls_acme_ca_directory \
        tls_acme_ca_root tls_acme_cache_path tls_acme_disable_alpn_challenge tls_acme_disable_http_challenge \
        tls_acme_domains tls_acme_eab_key_id tls_acme_eab_mac_key tls_acme_email tls_acme_key_type \
        tls_acme_test_ca_directory x_forwarded_for_client_cert_decoders x_forwarded_for_client_cert_keep_not_forwarded \
        x_forwarded_for_client_cert_keep_unauthorized"),
    (Listener, OpenBaoAfter([2, 6, 2]), Any, "consistency_fallback_behavior consistency_max_index_wait \
        consistency_missing_header_forward tls_acme_alpn_challenge_port tls_acme_challenge_host \
        tls_acme_http_challenge_port tls_auto_reload tls_auto_reload_interval tls_key_exchange_preferences"),
    (ListenerTelemetry, Both, Flag, "unauthenticated_metrics_access"),
    (ListenerTelemetry, OpenBao, Any, "disallow_metrics metrics_only metrics_path"),

    (Telemetry, Both, BareFlag, "disable_hostname enable_hostname_label add_lease_metrics_namespace_labels filter_default \
        stackdriver_debug_logs"),
    (Telemetry, Both, Number, "maximum_gauge_cardinality num_lease_metrics_buckets"),
    (Telemetry, Both, Duration, "prometheus_retention_time lease_metrics_epsilon usage_gauge_period"),
    (Telemetry, Both, Any, "metrics_prefix prefix_filter statsd_address statsite_address dogstatsd_addr \
        dogstatsd_tags stackdriver_location stackdriver_namespace stackdriver_project_id circonus_api_app \
        circonus_api_token circonus_api_url circonus_broker_id circonus_broker_select_tag circonus_check_display_name \
        circonus_check_force_metric_activation circonus_check_id circonus_check_instance_id circonus_check_search_tag \
        circonus_check_tags circonus_submission_interval circonus_submission_url"),
    (Telemetry, Vault, BareFlag, "add_mount_point_rollback_metrics"),

    (Raft, Both, Any, "path node_id retry_join retry_join_as_non_voter autopilot_upgrade_version"),
    (Raft, Both, Number, "performance_multiplier trailing_logs snapshot_threshold max_entry_size"),
    (Raft, Both, Duration, "snapshot_interval snapshot_delay apply_delay autopilot_reconcile_interval \
        autopilot_update_interval"),
    (Raft, Vault, Any, "autopilot_redundancy_zone max_mount_and_namespace_table_entry_size raft_wal \
        raft_log_verifier_enabled raft_log_verification_interval"),
    (Raft, OpenBao, Any, "max_transaction_size dead_server_last_contact_threshold last_contact_threshold \
        server_stabilization_time"),
    (RetryJoin, Both, Text, "leader_api_addr auto_join leader_tls_servername leader_ca_cert leader_ca_cert_file \
        leader_client_cert leader_client_cert_file leader_client_key leader_client_key_file"),
    (RetryJoin, Both, Word(&["http", "https"]), "auto_join_scheme"),
    (RetryJoin, Both, Number, "auto_join_port"),

    (Postgres, Both, Any, "connection_url table ha_enabled ha_table max_idle_connections max_parallel"),
    (Postgres, Vault, Any, "auth_mode aws_db_region azure_client_id"),
    (Postgres, OpenBao, Any, "max_connect_retries skip_create_table transaction_max_parallel"),
    (Consul, Vault, Any, "address scheme token path check_timeout consistency_mode disable_registration lock_wait_time \
        max_parallel reconcile_timeout service service_address service_meta service_tags session_ttl tls_ca_file \
        tls_cert_file tls_key_file tls_min_version tls_skip_verify"),

    (Audit, OpenBao, Any, "type path description options local"),
];

/// Every storage has these options as well.
pub const OF_EVERY_STORAGE: [&str; 4] =
    ["redirect_addr", "advertise_addr", "cluster_addr", "disable_clustering"];
