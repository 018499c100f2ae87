//! What the next pod needs in order to be admitted.

use super::*;

const REQUESTS: &str = "requests: { memory: 256Mi }";

#[test]
fn pod_security_is_judged_by_level_and_version() {
    let namespace = |level: &str| {
        format!(
            "kind: Namespace\nmetadata: {{ name: prod, labels: {{ pod-security.kubernetes.io/{level} }} }}"
        )
    };
    let baseline = namespace("enforce: baseline");
    let restricted = namespace("enforce: restricted");
    let context = |more| ("allowPrivilegeEscalation: false", more);
    let seccomp = ("fsGroup: 1000", "fsGroup: 1000, seccompProfile: { type: RuntimeDefault }");
    let dropped = context("allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }");
    let init = ("      containers:", "      initContainers: [{ name: a }]\n      containers:");
    expect(&[
        (&[(END, &baseline)], ""),
        (&[(END, &namespace("warn: restricted"))], ""),
        (&[(END, &baseline), context("capabilities: { add: [IPC_LOCK] }")], "outage pod-security"),
        (
            &[(END, &baseline), ("volumes: [", "volumes: [{ name: a, hostPath: { path: /a } }, ")],
            "outage pod-security",
        ),
        (&[(END, &restricted), seccomp], "outage pod-security"),
        (&[(END, &restricted), dropped], "outage pod-security"),
        (&[(END, &restricted), seccomp, dropped], ""),
        (&[(END, &restricted), seccomp, dropped, init], "outage pod-security"),
        (
            &[
                (END, &namespace("enforce: restricted, pod-security.kubernetes.io/enforce-version: v1.21")),
                seccomp,
            ],
            "",
        ),
    ]);
    let fix = checked(&[(END, &restricted), init]).findings.remove(0).fix;
    assert_eq!(fix.values().unwrap()["server"]["statefulSet"]["securityContext"]["pod"]["fsGroup"], 1000);
    assert!(fix.advice.unwrap().contains("allowPrivilegeEscalation in a"));
}

#[test]
fn quotas_and_limit_ranges_are_judged_with_their_defaults() {
    let quota =
        |spec: &str| format!("kind: ResourceQuota\nmetadata: {{ name: a }}\nspec: {{ hard: {spec} }}");
    let range = |item: &str| {
        format!("kind: LimitRange\nmetadata: {{ name: a }}\nspec: {{ limits: [{{ type: {item} }}] }}")
    };
    let used = format!("{}\nstatus: {{ used: {{ memory: 300Mi }} }}", quota("{ memory: 1Gi }"));
    let pod = "kind: Pod\nmetadata: { name: openbao-0 }\nspec: { containers: [{ name: a, resources: { \
               requests: { memory: 256Mi } } }] }";
    let limited = (REQUESTS, "requests: { memory: 256Mi }, limits: { memory: 1Gi }");
    expect(&[
        (&[(REQUESTS, "")], "risk no-memory-request"),
        (&[(REQUESTS, "limits: { memory: 1Gi }")], ""),
        (&[(REQUESTS, ""), (END, &range("Container, default: { memory: 1Gi }"))], ""),
        (&[(END, &quota("{ limits.cpu: 4 }"))], "outage quota"),
        (&[(END, &quota("{ limits.cpu: 4 }, scopes: [Terminating]"))], ""),
        (&[(END, &quota("{ limits.cpu: 4 }")), (END, &range("Container, default: { cpu: 1 }"))], ""),
        (&[(END, &quota("{ limits.cpu: 4 }")), (END, &range("Container, max: { cpu: 2 }"))], "outage quota"),
        (&[(END, &quota("{ requests.memory: 768Mi, pods: 3, secrets: 0 }"))], ""),
        (&[(END, &quota("{ count/pods: 2 }"))], "outage quota"),
        (&[(END, &used)], "outage quota"),
        (&[(END, &used), (END, pod)], ""),
        (&[(END, &range("Container, default: { memory: 128Mi }"))], "outage limit-range"),
        (&[(END, &range("Container, min: { memory: 1Gi }"))], "outage limit-range"),
        (&[limited, (END, &range("Container, max: { memory: 512Mi }"))], "outage limit-range"),
        (&[limited, (END, &range("Container, maxLimitRequestRatio: { memory: 2 }"))], "outage limit-range"),
        (&[limited, (END, &range("Container, maxLimitRequestRatio: { memory: 4 }"))], ""),
        (&[(END, &range("Pod, max: { memory: 2Gi }"))], "outage limit-range"),
    ]);
    let cpu = (REQUESTS, "limits: { memory: 1Gi, cpu: 1 }");
    assert!(fix(&checked(&[cpu])).contains("remove server.resources.limits.cpu"));
    assert_eq!(checked(&[cpu, (END, &quota("{ limits.cpu: 4 }"))]).findings, []);
}
