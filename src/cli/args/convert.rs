//! Turns parsed arguments into the options of the driver, which does not depend on clap.

use super::kube::{KubeCheckArgs, KubeFeatureArgs, KubeHookArgs, KubeLocationArgs, KubeRunArgs, LoadFromArg};
use super::rehearse::{CopyArgs, RehearseArgs, SnapshotArgs};
use super::{
    AttachInitArgs, BackendArg, ConformArgs, ConnectionArgs, FormatArg, LocalBackendArg, RunArgs, ServerArgs,
    ServiceArgs, ShrinkArgs,
};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use vaultquake_driver::options::{
    AttachInitOptions, Backend, ConformFormat, ConformOptions, ConnectionOptions, CopyOptions,
    KubeCheckOptions, KubeFeatures, KubeHookOptions, KubeLocation, KubeOptions, LoadFrom, LocalBackend,
    RehearseOptions, RunOptions, ServerChoice, ServiceOptions, ShrinkOptions, SnapshotOptions,
};
use vaultquake_model::Storage;

pub(super) fn storage_parser() -> impl TypedValueParser<Value = Storage> {
    PossibleValuesParser::new(Storage::ALL.map(Storage::name))
        .try_map(|name| Storage::from_name(&name).ok_or("unknown storage"))
}

/// A field that is missing on either side does not compile.
macro_rules! convert {
    ($args:ident => $options:ident: $($field:ident),+) => {
        impl From<$args> for $options {
            fn from($args { $($field),+ }: $args) -> Self {
                Self { $($field: $field.into()),+ }
            }
        }
    };
}

macro_rules! convert_enum {
    ($arg:ident => $option:ident: $($variant:ident),+) => {
        impl From<$arg> for $option {
            fn from(arg: $arg) -> Self {
                match arg { $($arg::$variant => Self::$variant),+ }
            }
        }
    };
}

convert!(RunArgs => RunOptions: paths, backend, cluster, config, kube, server, copy, storage, from, to, seed, date, out, tag,
    length, repeat, jobs, reuse, rules, deny_skips);
convert!(ServerArgs => ServerChoice: server, allow_unpinned);
convert_enum!(BackendArg => Backend: Process, Docker, Attach, Kubernetes);
convert!(AttachInitArgs => AttachInitOptions: addr, ca_cert, token_file, unseal_keys_file, ssh_user, ssh_key,
    docker, out);
convert!(ConnectionArgs => ConnectionOptions: addr, ca_cert, token_file);
convert!(ConformArgs => ConformOptions: filter, list, backend, server, allow_unpinned, addr, token_file,
    ca_cert, product, allow_disturbing, service, format, jobs, out, prove, deny_skips);
convert!(ServiceArgs => ServiceOptions: config_service, config_service_command, redis, redis_password_file,
    kv_mount, events_in_redis);
convert_enum!(LocalBackendArg => LocalBackend: Process, Docker);
convert_enum!(FormatArg => ConformFormat: Text, Json, Junit, Markdown, Html);
convert!(CopyArgs => CopyOptions: snapshot, keys, seal, plugins, traffic, speed);
convert!(SnapshotArgs => SnapshotOptions: snapshot, keys, seal, from, plugins);
convert!(RehearseArgs => RehearseOptions: copy, config, to, change, audit_log, check, accept, allow_unpinned,
    hide_paths, keep, seed, out, cluster);
convert!(KubeLocationArgs => KubeLocation: context, namespace, statefulset);
convert!(KubeCheckArgs => KubeCheckOptions: place, file, values, accept, format);
convert!(KubeFeatureArgs => KubeFeatures: chaos_mesh, runners);
convert!(KubeRunArgs => KubeOptions: place, token_file, unseal_keys_file, ca_cert, tls_server_name,
    disposable, drain, delete_emptydir_data, lose_node, restore_node, to_image, delete_volumes, features, load_from,
    client_cert, client_key, runner_patch, remarks, runner_image);
convert_enum!(LoadFromArg => LoadFrom: Pod, Here);
convert!(KubeHookArgs => KubeHookOptions: hook, context, namespace, pod, nodes, delete_emptydir_data, image, chaos_mesh);

impl From<ShrinkArgs> for ShrinkOptions {
    fn from(args: ShrinkArgs) -> Self {
        let ShrinkArgs { backend, run, tries, within, cluster, server, allow_unpinned, reuse } = args;
        Self { backend: backend.map(Into::into), run, tries, within, cluster, server, allow_unpinned, reuse }
    }
}
