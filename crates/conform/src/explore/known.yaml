# The findings that do not fail an exploration. docs/findings.md describes them. `*` stands for any characters, so a bug that
# no release has fixed stays known in later ones.
- ids: ["takes-effect: POST auth/token/create/{role_name}, then POST auth/token/renew"]
  servers: ["*"]
  cause: A token of a role can be renewed past its explicit_max_ttl.
- ids: ["ends: a secret id works after its TTL"]
  servers: [vault@*, openbao@2.6.*, openbao@2.7.0]
  cause: A login does not check whether the secret id has expired.
- ids:
    - "spelling: auth/jwt/role/{name} in capitals escapes a deny"
    - "spelling: identity/entity/name/{name} in capitals escapes a deny"
    - "spelling: identity/group/name/{name} in capitals escapes a deny"
    - "spelling: pki/issuer/{issuer_ref} in capitals escapes a deny"
    - "spelling: kv-v2/metadata/{path} with a slash escapes a deny"
    - "spelling: sys/auth/{path} with a slash escapes a deny"
    - "spelling: sys/mounts/{path} with a slash escapes a deny"
    - "spelling: sys/policies/acl/{name} with a slash escapes a deny"
    - "spelling: sys/policy/{name} with a slash escapes a deny"
  servers: ["*"]
  cause: &other_name The server takes this spelling for the same object, but a policy does not.
- ids:
    - "spelling: auth/approle/role/{role_name} in capitals escapes a deny"
    - "spelling: auth/cert/certs/{name} in capitals escapes a deny"
    - "spelling: auth/cert/crls/{name} in capitals escapes a deny"
    - "spelling: auth/userpass/users/{username} in capitals escapes a deny"
    - "spelling: sys/policies/acl/{name} in capitals escapes a deny"
    - "spelling: sys/policy/{name} in capitals escapes a deny"
  servers: [vault@*]
  cause: *other_name
- ids:
    - "spelling: ssh/issuer/{issuer_ref} in capitals escapes a deny"
    - "spelling: sys/namespaces/{path} with a slash escapes a deny"
    - "spelling: sys/workflows/manage/{path} with a slash escapes a deny"
  servers: [openbao@*]
  cause: *other_name
- ids: ["takes-effect: GET transit/wrapping_key an imported key, then *"]
  servers: [openbao@*]
  cause: An imported Ed25519 key with derivation cannot sign.
- ids: ["takes-effect: POST transit/verify/* valid in a batch"]
  servers: [openbao@*]
  cause: The result for a wrong HMAC in a batch lacks the field valid.
- ids: ["lists: LIST transit/keys names what is not there"]
  servers: [openbao@*]
  cause: The wrapping key shows as a folder among the keys.
- ids:
    - "takes-effect: a certificate ends before it begins"
    - "takes-effect: a certificate lacks alt_names"
    - "takes-effect: POST pki/root/generate/{exported} max_path_length, then *"
  servers: [openbao@*]
  cause: The certificate is issued, although it cannot have or does not get what was requested.
- ids: ["takes-effect: POST auth/*/login as a form escapes the quota of its role"]
  servers: [vault@*]
  cause: A quota looks for the role of a login only in JSON.
- ids: ["takes-effect: POST pki/roles/{name} use_pss, then *"]
  servers: [vault@*]
  cause: A role for EC keys gets no PSS signature from an RSA issuer.
- ids: ["takes-effect: a certificate lacks ext_key_usage", "takes-effect: a certificate lacks ext_key_usage_oids"]
  servers: ["*"]
  cause: A new CA ignores ext_key_usage_oids, and with it ext_key_usage.
- ids:
    - "takes-effect: POST auth/userpass/users/{username}/* then POST auth/userpass/login/{username}"
    - "lists: LIST auth/userpass/users names what is not there"
  servers: ["*"]
  cause: For a name with capitals, the new password or policies are stored where no login looks.
- ids: ["spelling: POST identity/* mount_accessor with a space"]
  servers: ["*"]
  cause: An accessor with a suffix is taken for its mount, and gives an entity a second alias there.
- ids: ["takes-effect: POST sys/policies/acl/{name} a template that denies, then *"]
  servers: [vault@*]
  cause: A rule that denies is dropped if its template yields a plus sign.
- ids: ["refusal-changes-nothing: POST transit/encrypt/{name}"]
  servers: [vault@*]
  cause: A refused encryption still creates the key.
- ids: ["refusal-changes-nothing: POST sys/*/tune"]
  servers: [vault@*]
  cause: A refused tune keeps the fields that came before the wrong one.
- ids: ["refusal-changes-nothing: POST identity/entity-alias*", "refusal-changes-nothing: POST identity/alias*"]
  servers: [openbao@*]
  cause: &refused_alias A refused update of an alias still changes it in the leader's memory.
# Other bugs would get these ids too, so they are known only if they vanish without the refused requests to these paths.
- ids:
    - "nodes-agree: identity/entity"
    - "nodes-agree: identity/alias"
    - "nodes-agree: identity/entity-alias"
    - "survives: GET identity/*alias/id/{id} after *"
  servers: [openbao@*]
  needs_refused: identity/*alias*
  cause: *refused_alias
- ids:
    - "refusal-changes-nothing: POST pki/issuer/{issuer_ref}/revoke"
    - "refusal-changes-nothing: POST pki/issuers/generate/root/{exported}"
    - "refusal-changes-nothing: POST pki/root/generate/{exported}"
    - "refusal-changes-nothing: POST pki/root/rotate/{exported}"
  servers: [vault@2.0.1]
  cause: With more revocations than max_crl_entries allows, the request takes effect and returns 500.
- ids: ["reads-back: PATCH pki/roles/{name} changes key_bits"]
  servers: [vault@2.0.1]
  cause: A key_bits of 0 becomes the default of the new key_type. This does no harm.
- ids: ["survives: GET sys/storage/raft/autopilot/configuration after *"]
  servers: ["*"]
  cause: A duration of 0s seems to change nothing, but brings the default back with the next leader.
- ids: ["survives: GET sys/quotas/config after *"]
  servers: [vault@*]
  cause: absolute_rate_limit_exempt_paths is lost.
- ids: ["survives: GET sys/*mounts* after a namespace is unsealed", "survives: GET sys/auth* after a namespace is unsealed"]
  servers: [openbao@*]
  cause: The mounts of a namespace no longer show their settings for headers.
- ids:
    - "nodes-agree: identity/oidc/.well-known"
    - "nodes-agree: identity/oidc/provider"
    - "nodes-agree: identity/oidc/introspect"
    - "survives: GET identity/oidc/*openid-configuration after *"
    - "survives: * identity/oidc/provider after a failover"
    - "survives: GET identity/oidc/provider/{name} after a failover"
    - "survives: POST identity/oidc/introspect after a failover"
  servers: ["*"]
  cause: Without a configured issuer, each node names itself as the issuer of OIDC tokens.

- ids: ["responds: LIST sys/workflows/manage/{path}", "responds: SCAN sys/workflows/manage/{path}"]
  servers: [openbao@*]
  cause: Listing a folder of workflows panics.
- ids: ["responds: POST sys/quotas/rate-limit/{name}"]
  servers: [openbao@*]
  cause: A quota for a role of an unconfigured JWT mount panics.
- ids: ["responds: POST transit/restore", "responds: POST transit/restore/{name}"]
  servers: [openbao@*]
  cause: Restoring a key from an empty backup panics.
- ids: ["responds: POST transit/derive-key/{name}"]
  servers: [openbao@*]
  cause: Deriving from a key that has only its public half panics.
- ids: ["responds: POST transit/hmac/{name}", "responds: POST transit/hmac/{name}/{urlalgorithm}"]
  servers: [vault@*, openbao@2.6.*]
  cause: An HMAC with the algorithm none panics.
- ids: ["responds: POST identity/alias/id/{id}"]
  servers: [vault@2.*]
  cause: Updating an alias by its deprecated path panics.

- ids: ["nodes-agree: after a restore", "nodes-agree: after a long absence"]
  servers: [openbao@*]
  cause: A standby that gets a snapshot keeps what it has in memory.
- ids: ["nodes-agree: after a move"]
  servers: [openbao@*]
  cause: Standbys serve a moved mount only at its old path.
- ids: ["nodes-agree: sys/config/auditing", "nodes-agree: sys/config/cors", "nodes-agree: sys/rotate"]
  servers: [openbao@*]
  cause: Standbys ignore changes to this setting until they restart.
- ids: ["nodes-agree: a standby * POST totp/code/{name}"]
  servers: [openbao@*]
  cause: A TOTP code works once on each node.
- ids: ["nodes-agree: a standby refuses POST auth/approle/login", "nodes-agree: a standby refuses POST auth/userpass/login/*"]
  servers: [openbao@*]
  cause: Each node counts failed logins on its own.
- ids:
    - "nodes-agree: a standby refuses POST sys/namespaces/api-lock/*"
    - "nodes-agree: a standby refuses POST sys/audit/{path}"
    - "nodes-agree: a standby refuses DELETE sys/audit/{path}"
    - "nodes-agree: a standby refuses POST sys/wrapping/wrap"
  servers: [openbao@*]
  cause: A standby tries this write itself, instead of forwarding it.
- ids: ["nodes-agree: a standby cannot wrap a response"]
  servers: [openbao@2.7.*]
  cause: A standby forwards most requests for a wrapped response, but not all.

- ids: ["reads-back: POST sys/quotas/rate-limit/{name} role"]
  servers: ["*"]
  cause: The role of an existing quota cannot be changed.
- ids: ["reads-back: * pki/issuer/{issuer_ref} *delta_crl_distribution_points"]
  servers: [openbao@*]
  cause: The field is stored only with an issuer's other URLs.
- ids: ["reads-back: POST ssh/config/ca issuer_name"]
  servers: [openbao@*]
  cause: The field is accepted and ignored.
- ids: ["reads-back: * pki/issuer/{issuer_ref} *enable_aia_url_templating"]
  servers: ["*"]
  cause: The field is stored only with an issuer's URLs.
- ids: ["reads-back: POST sys/rotate/config enabled"]
  servers: [vault@*]
  cause: The field is accepted and ignored.
- ids: ["lists: LIST pki/certs* after", "lists: LIST auth/approle/role/{role_name}/secret-id after"]
  servers: [openbao@*]
  cause: The page after a listed key can skip or repeat keys.
- ids:
    - "serializable: POST auth/jwt/role/{name} and POST auth/jwt/role/{name}"
    - "serializable: POST auth/userpass/users/{username} and POST auth/userpass/users/{username}"
  servers: [vault@*]
  cause: Of two updates at the same time, one can be lost.
- ids: ["serializable: POST auth/token/revoke-self and POST auth/token/revoke-self"]
  servers: ["*"]
  cause: Both requests are authenticated before either revokes the token. This does no harm.
- ids:
    - "serializable: PATCH pki/roles/{name} and PATCH pki/roles/{name}"
    - "serializable: POST auth/token/roles/{role_name} and POST auth/token/roles/{role_name}"
  servers: [openbao@*]
  cause: Of two updates at the same time, one can be lost.
