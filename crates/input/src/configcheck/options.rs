//! Which server has which options and types, and which options `--config` passes to nodes. This module is
//! data, taken from the servers' sources and programs.

use crate::Hcl;
use crate::configcheck::release::Release;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use vaultquake_model::Product;
use {ForNodes::*, Section::*, Servers::*, ValueKind::*};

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
    EveryStorage,
    Audit,
    /// A block whose options the rules do not judge, such as a seal.
    Unlisted,
}

impl Section {
    pub fn location(self) -> &'static str {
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
            EveryStorage | Unlisted => "in this block",
        }
    }

    /// Storage reads its options from a map, and the other blocks ignore case.
    pub fn is_same(self, option: &str, key: &str) -> bool {
        option == key || !matches!(self, Raft | Postgres | Consul) && option.eq_ignore_ascii_case(key)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueKind {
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
    /// The version is the first that has it.
    OpenBaoSince([u64; 3]),
    /// The version is the first that lacks it.
    VaultBefore([u64; 3]),
    OpenBaoBefore([u64; 3]),
}

impl Servers {
    pub fn include(self, release: &Release) -> bool {
        match self {
            Both => true,
            Vault => release.is_vault(),
            OpenBao => !release.is_vault(),
            VaultAfter(last) => release.is_vault() && release.version.numbers > last,
            OpenBaoSince(first) => release.is_since(Product::OpenBao, first),
            VaultBefore(first) => release.is_vault() && release.version.numbers < first,
            OpenBaoBefore(first) => !release.is_vault() && release.version.numbers < first,
        }
    }
}

/// What becomes of an option when nodes start with the user's configuration. The texts give the reason.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ForNodes {
    /// Timing, limits and switches. Before you choose this, check in the sources of both servers that the
    /// option opens no connection and no file, whichever stanza it stands in.
    Keep,
    /// A stanza whose options are looked up one by one.
    LookInside,
    /// Each node gets its own value. Unlike the others, this holds only in the option's own section.
    Replace(&'static str),
    LeaveOut(&'static str),
    /// It is treated like a name that is not in the table.
    Unvetted,
}

#[derive(Clone, Copy)]
pub struct Known {
    pub section: Section,
    pub servers: Servers,
    pub kind: ValueKind,
    pub for_nodes: ForNodes,
    pub name: &'static str,
}

pub fn table() -> impl Iterator<Item = Known> {
    static ALL: LazyLock<Vec<Known>> = LazyLock::new(|| {
        let rows = OPTIONS.iter().flat_map(|&(section, servers, kind, for_nodes, names)| {
            names.split_whitespace().map(move |name| Known { section, servers, kind, for_nodes, name })
        });
        rows.collect()
    });
    ALL.iter().copied()
}

/// The options that belong in a certain block.
pub(crate) fn all() -> impl Iterator<Item = Known> {
    table().filter(|known| !matches!(known.section, EveryStorage | Unlisted))
}

pub(crate) fn is_of_every_storage(key: &str) -> bool {
    table().any(|known| known.section == EveryStorage && known.name == key)
}

/// `stanza` is empty at the top of a file, and otherwise ends with a full stop. `name` is in lower case.
pub fn for_nodes(stanza: &str, name: &str) -> ForNodes {
    let holds = |known: &Known| match known.for_nodes {
        Replace(_) => matches!(
            (known.section, stanza),
            (Top, "") | (Listener, "listener.") | (Raft | Postgres | Consul | EveryStorage, "storage.")
        ),
        other => other != Unvetted,
    };
    table().filter(|known| known.name == name).find(holds).map_or(Unvetted, |known| known.for_nodes)
}

/// The types that a stanza can have in any release, without plugins.
pub fn all_types(stanza: &str) -> BTreeSet<&'static str> {
    TYPES
        .iter()
        .filter(|(name, ..)| *name == stanza)
        .flat_map(|(.., types)| types.split_whitespace())
        .collect()
}

/// The option that this release reads under this key.
pub fn find(section: Section, key: &str, release: &Release) -> Option<Known> {
    all().find(|known| {
        known.section == section && section.is_same(known.name, key) && known.servers.include(release)
    })
}

/// Whether this option of a listener may make the server load a renewed certificate without a signal.
pub fn may_reload_certificate(key: &str, value: &Hcl, release: &Release) -> bool {
    let newest = Release::newest_known(release.product);
    let is_read =
        find(Listener, key, if release.may_have_later_options() { &newest } else { release }).is_some();
    match key {
        "tls_auto_reload" => is_read && (value.flag() == Some(true) || value.is_template()),
        "tls_reload_interval" => is_read && value.seconds().is_none_or(|seconds| seconds > 0.0),
        _ => !is_read && release.is_newer_than_known() && key.starts_with("tls_"),
    }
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
    ("storage", OpenBaoSince([2, 7, 0]), "pebbledb"),
    ("listener", Both, "tcp unix"),
    ("seal", Both, "shamir transit"),
    ("seal", Vault, "aead alicloudkms awskms azurekeyvault gcpckms ocikms"),
    ("seal", OpenBao, "static kmip"),
    ("seal", OpenBaoBefore([2, 7, 0]), "aead alicloudkms awskms azurekeyvault gcpckms ocikms pkcs11"),
    ("service_registration", Both, "kubernetes"),
    ("service_registration", Vault, "consul"),
    ("audit", OpenBao, "file socket syslog http"),
];

const JOINS: &str = "Vaultquake joins its own nodes";
const METRICS: &str = "metrics must not leave this machine";
const SERVICES: &str = "nodes must not contact other services";
const REPORTING: &str = "nodes never report their licence's use: they have OPTOUT_LICENSE_REPORTING";
const FILES: &str = "nodes write only into the run folder";
const PLUGINS: &str = "nodes run only the plugins that --plugins gives a copy";
const AUDIT: &str = "nodes have the audit devices of the scenario, or those of the snapshot";
const SETUP: &str = "Vaultquake initialises the cluster and sets it up";
const LICENCE: &str = "nodes get their licence from VAULT_LICENSE or VAULT_LICENSE_PATH";
const ACME: &str = "no certificate is ordered for the nodes";
const CLIENT_CA: &str = "the clients have no certificate of your CA";
const PROXY: &str = "no proxy of yours stands between the clients and the nodes";
const REDACTION: &str = "Vaultquake asks the nodes for their leader and their version";
const NAMESPACE: &str = "the load runs in the root namespace";
const ADDRESSES: &str = "the nodes listen on this machine";
pub const CERTIFICATES: &str = "the nodes have certificates of the run's own CA";
const STORAGE: &str = "the data is kept in the run folder";

#[rustfmt::skip]
const OPTIONS: &[(Section, Servers, ValueKind, ForNodes, &str)] = &[
    (Top, Both, Any, Unvetted, "storage backend ha_storage ha_backend listener seal kms hsm user_lockout"),
    (Top, Both, Any, LookInside, "telemetry"),
    (Top, Both, Any, LeaveOut(SERVICES), "service_registration"),
    (Top, Both, Any, LeaveOut(PLUGINS), "plugin_file_permissions"),
    (Top, Both, Any, Keep, "log_requests_level"),
    (Top, Both, Flag, Keep, "ui disable_mlock disable_cache disable_clustering disable_indexing \
        disable_performance_standby disable_printable_check disable_sealwrap disable_sentinel_trace \
        enable_response_header_hostname enable_response_header_raft_node_id introspection_endpoint raw_storage_endpoint"),
    (Top, Both, BareFlag, Keep, "imprecise_lease_role_tracking"),
    (Top, Both, Number, Keep, "cache_size"),
    (Top, Both, Number, LeaveOut(PLUGINS), "plugin_file_uid"),
    (Top, Both, Number, LeaveOut(FILES), "log_rotate_bytes log_rotate_max_files"),
    (Top, Both, Duration, Keep, "default_lease_ttl max_lease_ttl default_max_request_duration"),
    (Top, Both, Text, Replace(ADDRESSES), "api_addr cluster_addr"),
    (Top, Both, Text, Keep, "cluster_name cluster_cipher_suites detect_deadlocks"),
    (Top, Both, Text, LeaveOut(FILES), "log_file log_rotate_duration pid_file"),
    (Top, Both, Text, LeaveOut(PLUGINS), "plugin_directory"),
    (Top, Both, Word(&["trace", "debug", "info", "warn", "error", "notice", "warning", "err"]), Keep, "log_level"),
    (Top, Both, Word(&["standard", "json"]), Keep, "log_format"),
    (Top, Vault, Any, LeaveOut(PLUGINS), "entropy"),
    (Top, VaultBefore([2, 2, 0]), Any, LeaveOut(SERVICES), "cloud"),
    (Top, Vault, Any, Unvetted, "experiments"),
    (Top, Vault, BareFlag, LeaveOut(FILES), "enable_post_unseal_trace"),
    (Top, Vault, Text, LeaveOut(NAMESPACE), "administrative_namespace_path"),
    (Top, Vault, Text, LeaveOut(LICENCE), "license_path"),
    (Top, Vault, Text, LeaveOut(PLUGINS), "plugin_tmpdir"),
    (Top, Vault, Text, LeaveOut(FILES), "post_unseal_trace_directory"),
    (Top, VaultAfter([1, 19, 0]), Any, LeaveOut(FILES), "observations reporting_scan_directory"),
    (Top, VaultAfter([1, 19, 0]), Any, Keep, "remove_irrevocable_lease_after allow_audit_log_prefixing"),
    (Top, VaultAfter([1, 21, 4]), Any, Keep, "enable_unauthenticated_access"),
    (Top, VaultAfter([2, 0, 3]), BareFlag, Keep, "deny_slash_in_templated_paths"),
    (Top, VaultAfter([2, 1, 2]), Any, Keep, "disable_goroutine_trace_dump"),
    (Top, VaultAfter([2, 1, 2]), Any, LeaveOut(METRICS), "ui_settings"),
    (Top, VaultAfter([2, 1, 2]), Text, LeaveOut(NAMESPACE), "operator_namespace_path"),
    (Top, OpenBao, Any, LeaveOut(AUDIT), "audit"),
    (Top, OpenBao, Any, LeaveOut(SETUP), "initialize"),
    (Top, OpenBao, Any, LeaveOut(PLUGINS), "plugin plugin_auto_download plugin_auto_register plugin_download_behavior \
        plugin_download_max_size"),
    (Top, OpenBao, Any, Keep, "allow_audit_log_prefixing allow_unauthenticated_workflows disable_standby_reads \
        unsafe_allow_api_audit_creation unsafe_cross_namespace_identity unsafe_relative_paths"),
    (Top, OpenBaoSince([2, 7, 0]), Any, Keep, "disable_ssct_tokens"),

    (Listener, Both, Any, Unvetted, "type purpose role custom_response_headers agent_api proxy_api"),
    (Listener, Both, Any, LookInside, "telemetry profiling inflight_requests_logging"),
    (Listener, Both, Any, Keep, "cors_enabled cors_allowed_headers cors_allowed_origins"),
    (Listener, Both, Networks, LeaveOut(PROXY), "proxy_protocol_authorized_addrs x_forwarded_for_authorized_addrs"),
    (Listener, Both, Ciphers, Keep, "tls_cipher_suites"),
    (Listener, Both, Flag, Keep, "tls_disable tls_disable_client_certs require_request_header"),
    (Listener, Both, Flag, LeaveOut(CLIENT_CA), "tls_require_and_verify_client_cert"),
    (Listener, Both, Flag, LeaveOut(PROXY), "x_forwarded_for_reject_not_authorized x_forwarded_for_reject_not_present"),
    (Listener, Both, Number, Keep, "max_request_size"),
    (Listener, Both, Number, LeaveOut(PROXY), "x_forwarded_for_hop_skips"),
    (Listener, Both, Duration, Keep, "max_request_duration http_idle_timeout http_read_header_timeout http_read_timeout \
        http_write_timeout"),
    (Listener, Both, Text, Replace(ADDRESSES), "address cluster_address"),
    (Listener, Both, Text, LeaveOut(PROXY), "proxy_protocol_behavior x_forwarded_for_client_cert_header"),
    (Listener, Both, Text, Unvetted, "socket_group socket_mode socket_user"),
    (Listener, Both, Text, Replace(CERTIFICATES), "tls_cert_file tls_key_file"),
    (Listener, Both, Text, LeaveOut(CLIENT_CA), "tls_client_ca_file"),
    (Listener, Both, Word(&["tls10", "tls11", "tls12", "tls13"]), Keep, "tls_min_version tls_max_version"),
    (Listener, Vault, Any, LeaveOut(NAMESPACE), "chroot_namespace"),
    (Listener, Vault, Any, LeaveOut(PROXY), "x_forwarded_for_client_cert_header_decoders"),
    (Listener, Vault, Flag, Keep, "disable_replication_status_endpoints disable_request_limiter redact_cluster_name"),
    (Listener, Vault, Flag, LeaveOut(REDACTION), "redact_addresses redact_version"),
    (Listener, VaultAfter([1, 19, 0]), Number, Keep, "max_json_array_element_count max_json_depth \
        max_json_object_entry_count max_json_string_value_length max_json_token"),
    (Listener, VaultAfter([1, 21, 4]), Any, Keep, "max_token_header_size"),
    (Listener, VaultAfter([2, 1, 2]), Duration, Keep, "tls_reload_interval"),
    (Listener, VaultAfter([2, 1, 2]), Any, LeaveOut(NAMESPACE), "operator_namespace_path"),
    (Listener, OpenBao, Any, Unvetted, "cors_allow_credentials"),
    (Listener, OpenBao, Any, Keep, "disable_unauthed_generate_root_endpoints disable_unauthed_rekey_endpoints \
        max_request_json_memory max_request_json_strings"),
    (Listener, OpenBao, Any, LeaveOut(ACME), "tls_acme_ca_directory tls_acme_ca_root tls_acme_cache_path \
        tls_acme_disable_alpn_challenge tls_acme_disable_http_challenge tls_acme_domains tls_acme_eab_key_id \
        tls_acme_eab_mac_key tls_acme_email tls_acme_key_type tls_acme_test_ca_directory"),
    (Listener, OpenBao, Any, LeaveOut(PROXY), "x_forwarded_for_client_cert_decoders \
        x_forwarded_for_client_cert_keep_not_forwarded x_forwarded_for_client_cert_keep_unauthorized"),
    (Listener, OpenBaoSince([2, 7, 0]), Any, Unvetted, "consistency_fallback_behavior consistency_max_index_wait \
        consistency_missing_header_forward"),
    (Listener, OpenBaoSince([2, 7, 0]), Any, LeaveOut(ACME), "tls_acme_alpn_challenge_port tls_acme_challenge_host \
        tls_acme_http_challenge_port"),
    (Listener, OpenBaoSince([2, 7, 0]), Any, Keep, "tls_auto_reload tls_auto_reload_interval \
        tls_key_exchange_preferences"),
    (ListenerTelemetry, Both, Flag, Keep, "unauthenticated_metrics_access"),
    (ListenerTelemetry, OpenBao, Any, Keep, "disallow_metrics metrics_only"),
    (ListenerTelemetry, OpenBao, Any, Unvetted, "metrics_path"),

    (Telemetry, Both, BareFlag, Keep, "disable_hostname enable_hostname_label add_lease_metrics_namespace_labels \
        filter_default"),
    (Telemetry, Both, BareFlag, LeaveOut(METRICS), "stackdriver_debug_logs"),
    (Telemetry, Both, Number, Keep, "maximum_gauge_cardinality num_lease_metrics_buckets"),
    (Telemetry, Both, Duration, Keep, "prometheus_retention_time lease_metrics_epsilon usage_gauge_period"),
    (Telemetry, Both, Any, Keep, "metrics_prefix prefix_filter"),
    (Telemetry, Both, Any, LeaveOut(METRICS), "statsd_address statsite_address dogstatsd_addr dogstatsd_tags \
        stackdriver_location stackdriver_namespace stackdriver_project_id circonus_api_app circonus_api_token \
        circonus_api_url circonus_broker_id circonus_broker_select_tag circonus_check_display_name \
        circonus_check_force_metric_activation circonus_check_id circonus_check_instance_id circonus_check_search_tag \
        circonus_check_tags circonus_submission_interval circonus_submission_url"),
    (Telemetry, Vault, BareFlag, Keep, "add_mount_point_rollback_metrics"),

    (Raft, Both, Any, Replace(STORAGE), "path node_id"),
    (Raft, Both, Any, LeaveOut(JOINS), "retry_join retry_join_as_non_voter autopilot_upgrade_version"),
    (Raft, Both, Number, Keep, "performance_multiplier trailing_logs snapshot_threshold max_entry_size"),
    (Raft, Both, Duration, Keep, "snapshot_interval snapshot_delay apply_delay autopilot_reconcile_interval \
        autopilot_update_interval"),
    (Raft, Vault, Any, LeaveOut(JOINS), "autopilot_redundancy_zone"),
    (Raft, Vault, Any, Keep, "max_mount_and_namespace_table_entry_size raft_wal raft_log_verifier_enabled \
        raft_log_verification_interval"),
    (Raft, OpenBao, Any, Keep, "max_transaction_size dead_server_last_contact_threshold last_contact_threshold \
        server_stabilization_time"),
    (RetryJoin, Both, Text, Unvetted, "leader_api_addr leader_tls_servername leader_ca_cert leader_ca_cert_file \
        leader_client_cert leader_client_cert_file leader_client_key leader_client_key_file"),
    (RetryJoin, Both, Text, LeaveOut(JOINS), "auto_join"),
    (RetryJoin, Both, Word(&["http", "https"]), LeaveOut(JOINS), "auto_join_scheme"),
    (RetryJoin, Both, Number, LeaveOut(JOINS), "auto_join_port"),

    (Postgres, Both, Any, Replace(STORAGE), "connection_url table ha_table"),
    (Postgres, Both, Any, Keep, "ha_enabled max_idle_connections max_parallel"),
    (Postgres, Vault, Any, Unvetted, "auth_mode aws_db_region azure_client_id"),
    (Postgres, OpenBao, Any, Keep, "max_connect_retries"),
    (Postgres, OpenBao, Any, Replace(STORAGE), "skip_create_table"),
    (Postgres, OpenBao, Any, Unvetted, "transaction_max_parallel"),
    (Consul, Vault, Any, Replace(STORAGE), "address scheme token path tls_ca_file tls_cert_file tls_key_file \
        tls_skip_verify"),
    (Consul, Vault, Any, Keep, "check_timeout consistency_mode disable_registration lock_wait_time max_parallel service \
        service_tags session_ttl tls_min_version"),
    (Consul, Vault, Any, Unvetted, "reconcile_timeout service_meta"),
    (Consul, Vault, Any, LeaveOut(SERVICES), "service_address"),

    (Audit, OpenBao, Any, Unvetted, "type path description options local"),
    (EveryStorage, Both, Any, Replace(ADDRESSES), "redirect_addr advertise_addr cluster_addr"),
    (EveryStorage, Both, Any, Keep, "disable_clustering"),

    (Unlisted, Both, Any, Keep, "tls_prefer_server_cipher_suites unauthenticated_in_flight_requests_access \
        unauthenticated_pprof_access cleanup_dead_servers max_trailing_logs min_quorum disable_lockout \
        lockout_counter_reset lockout_duration lockout_threshold"),
    (Unlisted, Both, Any, LookInside, "autopilot"),
    (Unlisted, Both, Any, LeaveOut(REPORTING), "reporting"),
    (Unlisted, Both, Any, LeaveOut(PLUGINS), "kms_library"),
];
