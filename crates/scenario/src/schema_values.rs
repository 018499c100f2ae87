//! Describes the words and quantities of the files for the JSON Schema. The files themselves are checked
//! elsewhere.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use std::borrow::Cow;
use vaultquake_model::{
    ACTIONS_ROW, Criterion, FaultKind, InvariantId, NodeRoleFilter, ObjectiveId, Phase, RandomFaults,
    ServiceLevel, SuiteBackend, Workload,
};

macro_rules! word {
    ($type:ident, $name:literal, $schema:tt) => {
        pub(super) struct $type;

        impl JsonSchema for $type {
            fn schema_name() -> Cow<'static, str> {
                $name.into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    };
}

pub(super) struct SitesText;

impl JsonSchema for SitesText {
    fn schema_name() -> Cow<'static, str> {
        "sites".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        Schema::try_from(vaultquake_model::Sites::schema()).expect("a mapping is a schema")
    }
}

word!(DurationText, "duration", {
    "type": "string", "pattern": r"^\s*([0-9.]+\s*[a-z]+\s*)+$",
    "description": "A duration with its unit: 250ms, 10s, 1m30s, 1h, 90d."
});
word!(RateText, "rate", {
    "type": "string", "pattern": r"^\s*[0-9.]+\s*/\s*[sm][a-z]*\s*$",
    "description": "Requests per second or minute: 150/s, 60/m."
});
word!(BoundText, "bound", {
    "type": "string", "pattern": r"^\s*(<=|>=|≤|≥|<|>|=)\s*([0-9.]+\s*(%|/s)?|([0-9.]+\s*[a-z]+\s*)+)\s*$",
    "description": "A comparison, a number and a unit: `< 5 ms`, `>= 99.99 %`, `= 0`."
});
word!(WorkloadText, "workload", {
    "enum": Workload::CATALOGUE.iter().map(|it| it.name()).collect::<Vec<_>>(),
    "description": "What one request does."
});
word!(RouteText, "route", {
    "type": "string", "pattern": format!("^({ROUTE})$"),
    "description": "How the node is chosen: leader, any, standby, healthy, a node id such as n2, or service:ID for \
                    an entry of `balancers` or `clients`, of `services` in the attach file, or a service of Kubernetes."
});
word!(ShareText, "share", {
    "type": "string", "pattern": r"^\s*[0-9.]+\s*%\s*$",
    "description": "A percentage: 10%."
});
word!(BandwidthText, "bandwidth", {
    "type": "string", "pattern": r"^\s*[0-9.]+\s*([kMG]B|[kMG]bit)/s\s*$",
    "description": "Bytes or bits per second: 1MB/s, 500kB/s, 8Mbit/s."
});
word!(BytesText, "bytes", {
    "type": "string", "pattern": r"^\s*[0-9.]+\s*([kMG]B|[KMG]iB)\s*$",
    "description": "An amount of memory: 64MB, 64MiB."
});
word!(RangeText, "duration-range", {
    "type": "string", "pattern": r"^\s*([0-9.]+(ms|s|m|h|d))+(\s+to\s+([0-9.]+(ms|s|m|h|d))+)?\s*$",
    "description": "A duration, or a range of durations: 8s, 5s to 12s."
});
word!(DrawnText, "drawn", {
    "type": "string", "enum": RandomFaults::POSSIBLE,
    "description": "A kind of fault that takes only a target and a duration."
});
word!(AimText, "aim", {
    "type": "string", "enum": AIMS,
    "description": "A possible target of random faults."
});
word!(ExpectationText, "expectation", {
    "anyOf": [{ "enum": expectations() }, { "type": "string", "pattern": service_level_pattern() }],
    "description": "An objective or an invariant."
});
word!(NameText, "name", {
    "type": "string", "pattern": "^[a-z0-9]+(-[a-z0-9]+)*$", "maxLength": 64,
    "description": "Lower-case letters, digits and single hyphens."
});
word!(ObjectiveText, "objective-id", {
    "anyOf": [
        { "enum": ObjectiveId::ALL.map(ObjectiveId::name).to_vec() },
        { "type": "string", "pattern": service_level_pattern() },
    ],
    "description": "The promised objective."
});
word!(InvariantText, "invariant-id", {
    "anyOf": [{ "enum": rows() }, { "type": "string", "pattern": " (answers|succeeds) .* within " }],
    "description": "An invariant, `actions`, or the sentence of an expectation as the report shows it."
});
word!(FaultText, "fault-kind", { "enum": FaultKind::CATALOGUE, "description": "The kind of fault." });
word!(PhaseText, "phase", { "enum": Phase::ALL.map(Phase::name), "description": "A part of a run." });
word!(ViolationCodeText, "violation-code", {
    "oneOf": violation_codes(),
    "description": "A kind of violation."
});
word!(NodePartText, "node-part", {
    "enum": NodeRoleFilter::ALL.map(NodeRoleFilter::name),
    "description": "The role of a node at that time."
});

word!(SuiteBackendText, "suite-backend", {
    "enum": SuiteBackend::ALL.map(SuiteBackend::name),
    "description": "The backend that runs the nodes."
});
word!(ReadyHooksText, "ready-hooks", { "enum": READY, "description": "Ready-made hooks." });
word!(VersionText, "server-version", {
    "type": "string", "pattern": "^[A-Za-z0-9.+-]+@[A-Za-z0-9.+-]+$",
    "description": "Product and version: openbao@2.7.2."
});

/// Every id that `expect` accepts.
pub(super) fn expectations() -> Vec<&'static str> {
    Criterion::all().map(|criterion| criterion.id).collect()
}

/// Every id of a row that can be violated.
fn rows() -> Vec<&'static str> {
    InvariantId::ALL.into_iter().map(InvariantId::name).chain([ACTIONS_ROW]).collect()
}

pub(super) const SYSTEMD: &str = "systemd-over-ssh";
pub(super) const DOCKER: &str = "docker";
pub(super) const KUBERNETES: &str = "kubernetes";

/// The names of ready-made hooks.
pub(crate) const READY: [&str; 3] = [SYSTEMD, DOCKER, KUBERNETES];

/// The possible targets of random faults.
pub(crate) const AIMS: [&str; 5] = ["leader", "follower", "minority", "majority", "all"];

const ROUTE: &str = "leader|any|standby|healthy|n[1-9][0-9]*|service:[A-Za-z0-9_][A-Za-z0-9_.-]*";

/// The pattern of the ids of all service levels, and of objectives with a route, for editors.
fn service_level_pattern() -> String {
    let named = Workload::CATALOGUE.iter().copied().filter(|workload| workload.kv_version() != Some(1));
    let operations: Vec<String> =
        named.map(|workload| ServiceLevel::name_of(workload).replace('.', r"\.")).collect();
    let phases = ServiceLevel::PHASES.map(|phase| phase.name());
    format!(
        r"^(({})(\.({ROUTE}))?(\.({}))?\.(p[0-9]+(\.[0-9]+)?|errors|availability)|({})\.({ROUTE}))$",
        operations.join("|"),
        phases.join("|"),
        vaultquake_model::RoutedObjective::OBJECTIVES.map(|id| id.name().replace('.', r"\.")).join("|")
    )
}

fn violation_codes() -> Vec<serde_json::Value> {
    let described = vaultquake_model::ViolationCode::ALL.iter().map(|code| {
        let description = format!("{}: {}", code.row(), code.meaning());
        serde_json::json!({ "const": code.name(), "description": description })
    });
    described.collect()
}
