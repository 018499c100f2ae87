# What an accepted request means for later ones. After an operation in `after` that has the values in `with` and none of the
# fields in `unless`, the requests in `then` are sent. `expect` is about the last. `$name` is an argument of the accepted request,
# and `$data.name` a field of a response. With `inherits`, the requests get all its arguments that they understand, and
# the rule applies only if the server describes their fields. `@token` and `@certificate` say who sends a request. A sweep sends
# the values in `with` to each operation in `after`, and a refusal must also hold in other spellings.
effects:
  - after: POST:transit/encrypt/* POST:transit/datakey/* POST:transit/rewrap/*
    unless: "*_padding_scheme"
    inherits: true
    then: &decrypt [["POST transit/decrypt/{name}", { ciphertext: $data.ciphertext }]]
    expect: success
  - { after: "POST:transit/encrypt/*", inherits: true, then: *decrypt, expect: { equal: [data.plaintext, $plaintext] } }
  - { after: "POST:transit/datakey/*", inherits: true, then: *decrypt, expect: { equal: [data.plaintext, $data.plaintext] } }
  - after: POST:transit/sign/*/*
    inherits: true
    then: [["POST transit/verify/{name}/{urlalgorithm}", { signature: $data.signature }]]
    expect: { equal: [data.valid, true] }
  - after: POST:transit/sign/{name}
    inherits: true
    then: [["POST transit/verify/{name}", { signature: $data.signature }]]
    expect: { equal: [data.valid, true] }
  - after: POST:transit/hmac/{name}
    inherits: true
    then: [["POST transit/verify/{name}", { hmac: $data.hmac }]]
    expect: { equal: [data.valid, true] }
  - after: POST:transit/hmac/{name}
    then: [["POST transit/verify/{name}", { name: $name, input: $input, hash_algorithm: $algorithm, hmac: $data.hmac }]]
    unless: urlalgorithm
    expect: { equal: [data.valid, true] }
  - after: POST:transit/hmac/{name}
    about: other input
    inherits: true
    then: [["POST transit/verify/{name}", { hmac: $data.hmac, input: b3RoZXI= }]]
    expect: { equal: [data.valid, false] }
  - after: POST:transit/sign/{name}
    about: other input
    inherits: true
    then: [["POST transit/verify/{name}", { signature: $data.signature, input: b3RoZXI= }]]
    expect: { equal: [data.valid, false] }
  - after: GET:transit/wrapping_key
    about: an imported key
    then:
      - ["POST transit/keys/{name}/import", { name: wrapping, type: rsa-4096, public_key: $data.public_key }]
      - ["POST transit/keys/{name}", { name: source, type: ed25519, exportable: true }]
      - ["GET transit/byok-export/{destination}/{source}", { destination: wrapping, source: source }]
      - ["POST transit/keys/{name}/import", { name: imported, type: ed25519, derived: true, ciphertext: $data.keys.1 }]
      - ["POST transit/sign/{name}", { name: imported, input: aGVsbG8=, context: aGVsbG8= }]
    expect: success
  - after: POST:transit/keys/*/config
    with: { deletion_allowed: false }
    then: [["DELETE transit/keys/{name}", { name: $name }]]
    expect: refusal
  - after: DELETE:transit/keys/*
    then: [["POST transit/hmac/{name}", { name: $name, input: aGVsbG8= }]]
    expect: refusal

  - after: POST:kv-v2/data/*
    then: [["GET kv-v2/data/{path}", { path: $path }]]
    expect: { equal: [data.data, $data] }
  - after: POST:kv-v2/delete/* POST:kv-v2/destroy/*
    with: { versions: [1] }
    then: [["GET kv-v2/data/{path}", { path: $path, version: 1 }]]
    expect: refusal
  - { after: "DELETE:kv-v2/metadata/*", then: [["GET kv-v2/data/{path}", { path: $path }]], expect: refusal }
  - after: kv-v2/metadata/* kv-v2/config
    with: { cas_required: true }
    then: [["POST kv-v2/data/{path}", { path: $path, data: { team: alpha } }]]
    expect: refusal

  # A write that names a wrong version.
  - { after: "POST:kv-v2/data/*", inherits: true, then: [["POST kv-v2/data/{path}", { options: { cas: 999 } }]], expect: refusal }
  - { after: "POST:kv-v2/metadata/*", inherits: true, then: [["POST kv-v2/metadata/{path}", { max_versions: 9, metadata_cas: 999 }]], expect: refusal }
  - { after: "POST:sys/policies/acl/*", inherits: true, then: [["POST sys/policies/acl/{name}", { cas: 999 }]], expect: refusal }
  - { after: "POST:sys/workflows/manage/*", inherits: true, then: [["POST sys/workflows/manage/{path}", { cas: 999 }]], expect: refusal }

  # A role's limits hold whether the names come from the request or from a CSR.
  - after: &roles POST:pki/roles/{name}
    with: { allow_ip_sans: false }
    then: &issue [["POST pki/issue/{role}", { role: $name, common_name: "*.alpha.test", ip_sans: [127.0.0.1] }]]
    expect: refusal
  - after: *roles
    with: { allow_ip_sans: false }
    unless: use_csr_*
    then: &sign
      - ["POST pki/intermediate/generate/{exported}", { exported: internal, key_type: ec, common_name: "*.alpha.test", ip_sans: [127.0.0.1] }]
      - ["POST pki/sign/{role}", { role: $name, csr: $data.csr }]
    expect: refusal
  - { after: *roles, with: { allowed_ip_sans_cidr: [10.0.0.0/8] }, then: *issue, expect: refusal }
  - { after: *roles, with: { allowed_ip_sans_cidr: [10.0.0.0/8] }, unless: use_csr_*, then: *sign, expect: refusal }
  - { after: *roles, with: { allow_wildcard_certificates: false }, then: *issue, expect: refusal }
  - { after: *roles, with: { allow_wildcard_certificates: false }, unless: use_csr_*, then: *sign, expect: refusal }
  - { after: *roles, with: { allow_any_name: false }, unless: allow*_domains, then: *issue, expect: refusal }
  - after: *roles
    with: { use_pss: true }
    then:
      - ["POST pki/root/generate/{exported}", { exported: internal, common_name: rsa, key_type: rsa, ttl: 700h }]
      - ["POST pki/issuer/{issuer_ref}/issue/{role}", { issuer_ref: $data.issuer_id, role: $name, common_name: alpha.test }]
    expect: { contains: [certificate.text, rsassapss] }
  - after: POST:pki/root/generate/*
    with: { max_path_length: 1 }
    then:
      - ["POST pki/intermediate/generate/{exported}", { exported: internal, key_type: ec, common_name: alpha.test }]
      - - "POST pki/issuer/{issuer_ref}/sign-intermediate"
        - { issuer_ref: $data.issuer_id, csr: $data.csr, common_name: alpha.test, max_path_length: 2, ttl: 1m }
    expect: { at_most: [certificate.path_length, $max_path_length] }
  - after: POST:ssh/roles/{role}
    with: { allowed_users: beta }
    then: [["POST ssh/issue/{role}", { role: $role, key_type: ed25519, valid_principals: gamma }]]
    expect: refusal
  - { after: "DELETE:pki/roles/*", then: [["POST pki/issue/{role}", { role: $name, common_name: alpha.test }]], expect: refusal }
  - { after: "DELETE:ssh/roles/*", then: [["POST ssh/issue/{role}", { role: $role, key_type: ed25519 }]], expect: refusal }
  - { after: "POST:ssh/verify", then: [["POST ssh/verify", { otp: $otp }]], expect: refusal }
  - { after: "DELETE:totp/keys/*", then: [["GET totp/code/{name}", { name: $name }]], expect: refusal }
  - { after: "POST:sys/wrapping/unwrap", then: [["POST sys/wrapping/unwrap", { token: $token }]], expect: refusal }
  - after: POST:sys/leases/revoke POST:sys/revoke
    unless: sync
    then: [["POST sys/leases/lookup", { lease_id: $lease_id }]]
    expect: refusal

  - after: &approle POST:auth/approle/role/{role_name} POST:auth/approle/role/*/token-* POST:auth/approle/role/*/policies
    then: &approle_login
      - ["GET auth/approle/role/{role_name}/role-id", { role_name: $role_name }]
      - &secret_id ["POST auth/approle/role/{role_name}/secret-id", { role_name: $role_name }]
      - ["POST auth/approle/login", { role_id: $data.role_id, secret_id: $data.secret_id }]
    expect: &limited { at_most: [auth.lease_duration, $token_max_ttl] }
  - { after: *approle, then: *approle_login, expect: &capped { at_most: [auth.lease_duration, $token_explicit_max_ttl] } }
  - { after: *approle, with: &beta { token_policies: [beta] }, then: *approle_login, expect: &granted { contains: [auth.policies, beta] } }
  - { after: *approle, with: &twice { token_num_uses: 2 }, then: *approle_login, expect: &counted { equal: [auth.num_uses, 2] } }
  - { after: "POST:auth/approle/role/*", with: { secret_id_bound_cidrs: [10.0.0.0/8] }, then: *approle_login, expect: refusal }
  - { after: "POST:auth/approle/role/*", then: [*secret_id], expect: { at_most: [data.secret_id_ttl, $secret_id_ttl] } }
  - { after: "DELETE:auth/approle/role/{role_name}", then: [*secret_id], expect: refusal }

  - after: &users POST:auth/userpass/users/*
    with: { password: beta }
    then: &user_login [["POST auth/userpass/login/{username}", { username: $username, password: alpha }]]
    expect: refusal
  - { after: *users, then: *user_login, expect: *limited }
  - { after: *users, then: *user_login, expect: *capped }
  - { after: *users, with: { token_bound_cidrs: [10.0.0.0/8] }, then: *user_login, expect: refusal }
  - { after: *users, with: *beta, then: *user_login, expect: *granted }
  - { after: *users, with: *twice, then: *user_login, expect: *counted }
  - { after: "DELETE:auth/userpass/users/*", then: *user_login, expect: refusal }

  - after: DELETE:auth/token/roles/*
    then: &create [["POST auth/token/create/{role_name}", { role_name: $role_name, policies: [alpha] }]]
    expect: refusal
  - { after: "POST:auth/token/roles/*", with: { disallowed_policies: [alpha] }, then: *create, expect: refusal }
  - { after: "POST:auth/token/roles/*", then: *create, expect: *capped }
  - { after: "POST:auth/token/roles/*", with: *twice, then: *create, expect: *counted }
  - after: POST:auth/token/create*
    then: [["POST auth/token/renew", { token: $auth.client_token, increment: 99h }]]
    expect: { at_most: [auth.lease_duration, $explicit_max_ttl] }

  - after: &jwt_roles POST:auth/jwt/role/{name}
    with: { bound_audiences: [beta] }
    then: &jwt_login [["POST auth/jwt/login", { role: $name, jwt: $jwt }]]
    expect: refusal
  - { after: *jwt_roles, with: { bound_subject: beta }, then: *jwt_login, expect: refusal }
  - { after: *jwt_roles, with: { bound_claims: { iss: beta } }, then: *jwt_login, expect: refusal }
  - { after: *jwt_roles, then: *jwt_login, expect: *limited }
  - { after: *jwt_roles, with: *beta, then: *jwt_login, expect: *granted }
  - { after: "DELETE:auth/jwt/role/{name}", then: *jwt_login, expect: refusal }

  - after: &certs POST:auth/cert/certs/{name}
    with: { allowed_common_names: [beta] }
    then: &cert_login [*leaf, &shown ["POST auth/cert/login", { name: $name, "@certificate": $data.private_key }]]
    expect: refusal
  - { after: *certs, with: { allowed_dns_sans: [beta] }, then: *cert_login, expect: refusal }
  - { after: *certs, with: { allowed_organizational_units: [beta] }, then: *cert_login, expect: refusal }
  - { after: *certs, with: { required_extensions: ["1.2.3.4:alpha"] }, then: *cert_login, expect: refusal }
  - { after: *certs, with: { token_bound_cidrs: [10.0.0.0/8] }, then: *cert_login, expect: refusal }
  - { after: *certs, with: *beta, then: *cert_login, expect: *granted }
  - { after: "DELETE:auth/cert/certs/{name}", then: *cert_login, expect: refusal }
  - after: *certs
    about: a revoked certificate
    with: { display_name: alpha }
    then:
      - *leaf
      - ["POST pki/revoke", { serial_number: $data.serial_number }]
      - *crl
      - ["POST auth/cert/crls/{name}", { name: revoked, crl: $data.crl }]
      - *shown
    expect: refusal
  - after: POST:auth/cert/login
    about: another certificate
    then:
      - ["POST auth/cert/config", { disable_binding: false }]
      - *leaf
      - ["POST auth/token/renew-self", { "@token": $auth.client_token, "@certificate": $data.private_key }]
    expect: refusal
  - after: POST:sys/mfa/validate
    then: [*login, ["POST sys/mfa/validate", { mfa_request_id: $auth.mfa_requirement.mfa_request_id, mfa_payload: $mfa_payload }]]
    expect: refusal

  # A policy allows what the manual says, and no more.
  - after: &policies POST:sys/policies/acl/{name}
    about: a denied value
    with: { policy: 'path "kv/*" { capabilities = ["create", "update"], denied_parameters = { value = ["beta"] } }' }
    then:
      - &holder ["POST auth/token/create", { policies: [$name] }]
      - ["POST kv/{path}", { path: beta, value: beta, "@token": $auth.client_token }]
    expect: refusal
  - after: *policies
    about: a missing parameter
    with: { policy: 'path "kv/*" { capabilities = ["create", "update"], required_parameters = ["team"] }' }
    then: [*holder, ["POST kv/{path}", { path: beta, value: beta, "@token": $auth.client_token }]]
    expect: refusal
  - after: *policies
    about: one segment
    with: { policy: 'path "kv/+" { capabilities = ["read"] }' }
    then:
      - &nested ["POST kv/{path}", { path: team/alpha, value: alpha }]
      - *holder
      - &peek ["GET kv/{path}", { path: team/alpha, "@token": $auth.client_token }]
    expect: refusal
  - after: *policies
    about: a template
    with: { policy: 'path "kv/{{identity.entity.metadata.team}}" { capabilities = ["read"] }' }
    then:
      - *nested
      - &aliases ["POST auth/token/roles/{role_name}", { role_name: people, allowed_entity_aliases: [alpha] }]
      - &person ["POST auth/token/create/{role_name}", { role_name: people, entity_alias: alpha, policies: [$name] }]
      - ["POST identity/entity/id/{id}", { id: $auth.entity_id, metadata: { team: "*" } }]
      - *peek
    expect: refusal
  - after: *policies
    about: a template that denies
    with: { policy: 'path "kv/*" { capabilities = ["read"] } path "kv/{{identity.entity.metadata.team}}" { capabilities = ["deny"] }' }
    then:
      - ["POST kv/{path}", { path: a+b, value: alpha }]
      - *aliases
      - *person
      - ["POST identity/entity/id/{id}", { id: $auth.entity_id, metadata: { team: a+b } }]
      - ["GET kv/{path}", { path: a+b, "@token": $auth.client_token }]
    expect: refusal
