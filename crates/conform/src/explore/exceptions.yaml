# Where the manual allows what a law forbids. `manual` is a page that the manuals of both servers have, unless it names one. The
# field `status` stands for the request as a whole.
exceptions:
  - laws: [reads-back]
    fields: exportable@transit/keys/* allow_plaintext_backup@transit/keys/*
    manual: api-docs/secret/transit
    reason: Once set, this cannot be disabled.
  - laws: [nodes-agree, survives, refusal-changes-nothing]
    fields: >-
      *@sys/health *@sys/leader *@sys/ha-status *@sys/host-info *@sys/in-flight-req *@sys/metrics *@sys/config/state/*
      build_date@sys/* *@sys/storage/raft/configuration *@sys/storage/raft/autopilot/state
    manual: api-docs/system
    reason: These describe the node that responds, or the roles of the nodes at that moment.
  - laws: [nodes-agree, survives, ends]
    fields: "*@sys/loggers*"
    manual: api-docs/system/loggers
    reason: Changes are not persisted, and a deletion reverts to the configured level.
  - laws: [reads-back]
    fields: "*@POST:transit/keys/{name}"
    manual: api-docs/secret/transit
    reason: The values set here cannot be changed after key creation.
  - laws: [refusal-changes-nothing]
    fields: "*@sys/locked-users"
    manual: docs/concepts/user-lockout
    reason: Failed logins lock a user out.
  - laws: [nodes-agree, survives, refusal-changes-nothing]
    fields: encryptions@sys/key-status
    manual: api-docs/system/key-status
    reason: The number of encryptions is an estimate.
  - laws: [reads-back]
    fields: expiration@PATCH:sys/policies/acl/*
    manual: OpenBao, api-docs/system/policies
    reason: A TTL is another way to set the expiration.
  - laws: [nodes-agree, survives]
    fields: "*@pki/tidy-status"
    manual: api-docs/secret/pki
    reason: It describes a running or recent tidy operation, and is no setting.
  - laws: [nodes-agree, survives, refusal-changes-nothing]
    fields: modify_index@identity/*
    manual: api-docs/secret/identity/group
    reason: The manual shows this counter only in samples, and promises nothing about it.
  - laws: [namespaces]
    fields: "*@sys/namespaces* *@sys/internal/ui/namespaces *@sys/locked-users"
    manual: OpenBao, api-docs/system/namespaces and api-docs/system/user-lockout
    reason: These cover the namespaces below the one of the request.
  - laws: [namespaces]
    fields: status@auth/token/accessors
    manual: docs/concepts/tokens
    reason: The initial root token is created when the cluster is initialised, so a namespace has none.
  - laws: [namespaces]
    fields: status@LIST:sys/polic*
    manual: docs/concepts/policies
    reason: The policy root is built into the server, so only the root namespace lists it.
  - laws: [survives]
    fields: sealed@sys/namespaces/* progress@sys/namespaces/* nonce@sys/namespaces/*
    manual: OpenBao, docs/concepts/namespaces/sealable-namespaces
    reason: A restart of all nodes seals every namespace that has a seal.
