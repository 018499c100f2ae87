# What the API description does not say about ordinary requests. No response is expected here.
#
# Operations are globs, `PATH` or `METHOD:PATH`. Fields are globs too, `FIELD` or `FIELD@OPERATION`. Among values the first is the
# most ordinary, and `$FIELD` or `$FIELD@OPERATION` is that field of an earlier response.

# Reports list these operations, and leave them out of the share that was reached.
left_out:
  - reason: They need a service, a plugin or an ACME client outside the server.
    operations: >-
      */acme/account/* */acme/authorization/* */acme/challenge/* */acme/new-account */acme/new-order */acme/order*
      */acme/revoke-cert auth/jwt/oidc/* identity/mfa/method/duo* identity/mfa/method/okta* identity/mfa/method/pingid*
      sys/external-keys/* pki/keys/generate/kms POST:sys/plugins/catalog/*
      DELETE:sys/plugins/catalog/* sys/plugins/runtimes/*/{name} sys/plugins/pins/*
  - reason: They change the cluster's members, leader or keys, which scenarios test.
    operations: >-
      POST:sys/init sys/seal sys/unseal sys/step-down sys/generate-root* sys/decode-token sys/rekey* sys/rotate/root/*
      sys/rotate/recovery/* sys/storage/raft/bootstrap/* sys/storage/raft/*mote sys/storage/raft/remove-peer
      sys/storage/raft/snapshot* sys/storage/raft/join
  - reason: They stream or profile, or return the description itself.
    operations: sys/monitor sys/pprof* sys/internal/specs/openapi

needs_own_token: >-
  auth/token/revoke-self auth/token/renew-self identity/oidc/token/* identity/oidc/*/authorize identity/mfa/method/totp/generate
  sys/internal/ui/resultant-acl
needs_certificate: auth/cert/login
# Each adds an issuer, and every issuer slows the next one down.
piles_up: pki/root/generate/* pki/root/rotate/* pki/issuers/generate/root/*
# The manuals say that these names are not case-sensitive.
caseless: policies *_policies username@*/login/*
# What a certificate must contain. Where a CSR is signed, its own names count.
certified: >-
  common_name@*/issue/* common_name@*root* *_names@*/issue/* alt_names@*root* ip_sans@*/issue/* ip_sans@*root* uri_sans@*/issue/*
  uri_sans@*root* user_ids@*/issue/* ou organization country locality province street_address postal_code *key_usage
  ext_key_usage_oids policy_identifiers permitted_*_domains excluded_*_domains *ted_email_addresses excluded_email_addresses
# They generate a large RSA key, so they are drawn less often.
expensive: transit/wrapping_key transit/keys/*/import*
# Their work goes on after the response.
background: "*/tidy* sys/remount DELETE:sys/namespaces/* sys/namespaces/*seal sys/plugins/reload/* sys/activation-flags/*"
reading_posts: "*/lookup* sys/capabilities* transit/decrypt/* transit/verify/* transit/hmac/* sys/audit-hash/* */introspect"
producing_gets: >-
  pki/crl/rotate* totp/code/* identity/oidc/token/* */authorize */generate transit/backup/* transit/byok-export/* transit/wrapping_key
  */new-nonce pki/ocsp/* sys/internal/counters/activity

values:
  - ["policies *_policies *_policies_glob", [[alpha], [alpha, beta], [beta], [default], [Gamma], [root], []]]
  - ["*cidrs *cidr_list@auth/* *ip_ranges *_cidr", [[127.0.0.0/8], [10.0.0.0/8], [127.0.0.1/32, "::1/128"], []]]
  - ["*redirect_uris *_points issuing_certificates ocsp_servers* *uri_sans allowed_origins", [["http://127.0.0.1:1/a"], ["http://127.0.0.1:1/b"], []]]
  - [redirect_uri, ["http://127.0.0.1:1/a"]]
  - ["token_type", [service, batch, default, default-service]]
  - ["token", [$client_token]]
  - ["accessor", [$accessor@auth/*]]
  - ["*mount_accessor", [$accessor@sys/auth/*]]
  - ["*algorithm@transit/h* *algorithm@sys/tools/* urlalgorithm hash_algorithm", [sha2-256, sha2-512, sha3-256, sha1, none]]
  - ["input context associated_data", [aGVsbG8=, MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=, ""]]
  - ["*bytes", ["16", "1"]]
  - ["source@*/random*", [platform, all]]
  - ["format@*/random* format@*/hash*", [hex, base64]]
  - ["digits", [8, 6]]
  - ["algorithm@*totp*", [SHA256, SHA1, SHA512]]
  - ["qr_size", [0, 100]]
  - ["password", [alpha, beta]]
  - ["cel_program", [{ expression: "false" }]]
  - ["migration_id", [$migration_id]]

# `examples` are sent at the start of each round, so that the drawn requests find something. Their fields, and those in `needs`,
# are in most requests.
areas:
  - name: kv
    mounts: [kv-v2, kv]
    operations: kv-v2/* kv/* cubbyhole/*
    needs: versions
    examples:
      - ["POST kv-v2/data/{path}", { path: alpha, data: { team: alpha } }]
      - ["POST kv-v2/data/{path}", { path: team/alpha, data: { nested: { a: 1 } } }]
      - ["POST kv/{path}", { path: team/alpha, value: alpha }]
      - ["POST cubbyhole/{path}", { path: team/alpha, value: alpha }]
    values:
      - ["path@LIST:* path@SCAN:*", ["", team]]
      - [path, [alpha, beta, team/alpha, team]]
      - [versions, [[1], [2], [1, 2, 3], [0]]]
      - [options, [{ cas: 1 }, { cas: 0 }, { cas: 2 }]]
      - [value, [beta, 7, { a: [1] }]]

  - name: transit
    mounts: [transit]
    operations: transit/*
    needs: input plaintext ciphertext@*/decrypt/* ciphertext@*/rewrap/* signature backup force public_key type@*/import min_available_version
    examples:
      - ["POST transit/keys/{name}", { name: alpha, exportable: true, allow_plaintext_backup: true }]
      - ["POST transit/keys/{name}", { name: beta, type: ecdsa-p256, exportable: true }]
      - ["POST transit/keys/{name}/config", { name: alpha, deletion_allowed: true }]
      - ["POST transit/encrypt/{name}", { name: alpha, plaintext: aGVsbG8= }]
      - ["POST transit/hmac/{name}", { name: beta, input: aGVsbG8= }]
      - ["POST transit/sign/{name}", { name: beta, input: aGVsbG8= }]
    values:
      - ["name@POST:transit/keys/{name} name@*/import name@*/derive-key/*", [Gamma, Gamma, alpha, beta]]
      - ["name@*/sign/* name@*/set-certificate name@*/csr base_key_name destination", [beta, Gamma, alpha]]
      - ["type@*/export/*", [encryption-key, hmac-key, signing-key, public-key, certificate-chain]]
      - [type, [ecdsa-p256, aes256-gcm96, aes128-gcm96, chacha20-poly1305, xchacha20-poly1305, ed25519, ecdsa-p384, rsa-2048, hmac]]
      - ["plaintext@*/datakey/*", [plaintext, wrapped]]
      - [plaintext, [d29ybGQ=, ""]]
      - ["version@GET:*", ["1", latest, "2"]]
      - [ciphertext, [$ciphertext]]
      - [signature, [$signature]]
      - [hmac, [$hmac]]
      - [backup, [$backup]]
      - [csr, [$csr]]
      - ["*public_key", [$jwt_public_key]]
      - [bits, [256, 128, 512]]
      - ["key_size size", [32, 0, 64]]
      - [partial_failure_response_code, [400]]
      - - batch_input
        - - [{ plaintext: aGVsbG8=, input: aGVsbG8=, ciphertext: $ciphertext, signature: $signature, reference: a }]
          - [{ input: aGVsbG8=, hmac: $hmac }, { input: d29ybGQ=, hmac: $hmac }]
          - [{ plaintext: aGVsbG8=, input: aGVsbG8=, context: aGVsbG8= }, { plaintext: "", context: aGVsbG8= }]

  - name: pki
    mounts: [pki]
    operations: pki/*
    needs: >-
      common_name csr key_type@*/generate/* key_type@*/rotate/* pem_bundle certificate private_key default crls crl_number
      tidy_cert_store
    examples:
      - &no_issuers ["DELETE pki/root", {}]
      - &root ["POST pki/root/generate/{exported}", { exported: internal, common_name: root, key_type: ec, ttl: 700h }]
      - &any_name ["POST pki/roles/{name}", { name: alpha, allow_any_name: true, key_type: ec, ttl: 1h }]
      - ["POST pki/intermediate/generate/{exported}", { exported: exported, common_name: alpha.test, key_type: ec }]
      - &leaf ["POST pki/issue/{role}", { role: alpha, common_name: alpha.test }]
      - ["POST pki/config/cluster", { path: "http://127.0.0.1:1/v1/pki" }]
      - ["POST pki/config/acme", { enabled: true }]
      - - "POST pki/cel/roles/{name}"
        - name: alpha
          cel_program:
            expression: >-
              ValidationOutput{template: CertTemplate{Subject: PKIX.Name{CommonName: 'alpha.test'}, NotBefore: now,
              NotAfter: now + duration('1h')}, issuer_ref: 'default', key_type: 'ec', key_bits: uint(256)}
    values:
      - [exported, [internal, exported, existing]]
      - ["key_ref default@*/keys", [$key_id@*/generate/*, default]]
      - ["issuer_ref default", [$issuer_id, default]]
      - [manual_chain, [[self], [self, $issuer_id], []]]
      - [key_id, [$id]]
      - [key_type, [ec, ed25519, rsa, any]]
      - ["key_bits signature_bits", [256, 384, 0]]
      - ["serial serial_number@*/revoke*", [$serial_number]]
      - [csr, [$csr]]
      - [crls, [[$crl]]]
      - [private_key, [$private_key@*/issue/*]]
      - ["certificate@*/revoke*", [$certificate@*/issue/*, $certificate]]
      - [certificate, [$certificate@*root*, $certificate@*sign-intermediate]]
      - ["pem_bundle@pki/keys/import", [$private_key]]
      - [pem_bundle, [$certificate@*root*, $certificate, $private_key]]
      - [alt_names, [www.alpha.test, "w*.beta.test", "*.beta.test", alpha@alpha.test, localhost]]
      - ["ou organization country locality province street_address postal_code user_ids", [[gamma], [beta, gamma], []]]
      - [common_name, [alpha.test, www.alpha.test, "*.beta.test", alpha@alpha.test, localhost]]
      - ["*_domains", [[alpha.test], ["*.beta.test"], []]]
      - [ip_sans, [[127.0.0.1], ["::1", 10.0.0.1]]]
      - ["*other_sans", [["1.3.6.1.4.1.311.20.2.3;utf8:alpha"]]]
      - ["*_oids policy_identifiers", [[1.2.3.4]]]
      - [key_usage, [[DigitalSignature], [CertSign, CRLSign], []]]
      - [ext_key_usage, [[ServerAuth], [ClientAuth, CodeSigning]]]
      - [usage, [[read-only, issuing-certificates, crl-signing], [read-only]]]
      - [cn_validations, [[hostname], [disabled]]]
      - [not_after, ["2099-01-01T00:00:00Z", "2020-01-01T00:00:00Z"]]
      - [not_before, ["2020-01-01T00:00:00Z"]]
      - [next_update, [2h]]
      - [pause_duration, [0s]]
      - [skid, ["01:02"]]
      - [aia_path, ["http://127.0.0.1:1/a"]]
      - [revoked_certs, [[{ serial_number: "12", revocation_time: "2020-01-01T00:00:00Z" }]]]
      - [extensions, [[{ id: 1.2.3.4, critical: false, value: a }]]]

  - name: ssh
    mounts: [ssh]
    operations: ssh/*
    needs: public_key@ssh/sign/* key_type ip otp roles default
    examples:
      - ["POST ssh/config/ca", { key_type: ed25519 }]
      - ["POST ssh/roles/{role}", { role: alpha, key_type: ca, allow_user_certificates: true, allowed_users: "*", default_user: alpha }]
      - ["POST ssh/roles/{role}", { role: beta, key_type: otp, default_user: alpha, cidr_list: 127.0.0.0/8 }]
      - ["POST ssh/creds/{role}", { role: beta, ip: 127.0.0.1 }]
    values:
      - ["key_type@ssh/roles/*", [ca, otp]]
      - [key_type, [ed25519, ec]]
      - [key_bits, [0, 256]]
      - [public_key, [$public_key]]
      - [private_key, [$private_key]]
      - [ip, [127.0.0.1, 10.0.0.1]]
      - ["*cidr_list", [127.0.0.0/8, 10.0.0.0/8]]
      - [otp, [$key]]
      - ["issuer_ref default", [$issuer_id, default]]
      - [allowed_user_key_lengths, [{ ed25519: 0 }, { rsa: [2048, 4096] }]]

  - name: totp
    mounts: [totp]
    operations: totp/*
    needs: code
    examples:
      - ["POST totp/keys/{name}", { name: alpha, generate: true, issuer: alpha, account_name: alpha, qr_size: 0 }]
      - ["GET totp/code/{name}", { name: alpha }]
    values:
      - [code, [$code, "000000"]]
      - [url, [$url]]
      - [key, [MFRGGZDFMZTWQ2LK]]

  - name: approle
    mounts: [auth/approle]
    operations: auth/approle/*
    needs: secret_id secret_id_accessor role_id token_num_uses@*/token-num-uses bind_secret_id@*/bind-secret-id
    examples:
      - ["POST auth/approle/role/{role_name}", { role_name: alpha }]
      - ["GET auth/approle/role/{role_name}/role-id", { role_name: alpha }]
      - ["POST auth/approle/role/{role_name}/secret-id", { role_name: alpha }]
      - ["POST auth/approle/login", { role_id: $role_id, secret_id: $secret_id }]
    values:
      - ["secret_id@*/custom-secret-id role_id@*/role/*", [alpha, beta]]
      - [secret_id, [$secret_id, alpha]]
      - [role_id, [$role_id, alpha]]
      - [secret_id_accessor, [$secret_id_accessor]]
      - [metadata, ['{"team":"alpha"}']]

  - name: userpass
    mounts: [auth/userpass]
    operations: auth/userpass/* sys/locked-users*
    needs: password
    examples:
      - ["GET sys/auth/{path}", { path: userpass }]
      - &user ["POST auth/userpass/users/{username}", { username: alpha, password: alpha }]

  - name: jwt
    mounts: [auth/jwt]
    operations: auth/jwt/*
    needs: jwt role
    examples:
      - ["POST auth/jwt/config", { jwt_validation_pubkeys: [$jwt_public_key] }]
      - ["POST auth/jwt/role/{name}", { name: alpha, role_type: jwt, user_claim: sub, bound_audiences: [alpha] }]
      - ["POST auth/jwt/cel/role/{name}", { name: alpha, bound_audiences: [alpha], cel_program: { expression: "pb.Auth{policies: ['alpha']}" } }]
    values:
      - [jwt, [$jwt]]
      - [role, [alpha, beta]]
      - [groups_claim, [groups]]
      - ["bound_claims claim_mappings", [{ sub: alpha }, { iss: beta }]]
      - [jwt_supported_algs, [[ES256], [RS256]]]

  - name: cert
    mounts: [auth/cert, pki]
    operations: auth/cert/*
    needs: crl
    examples:
      - *no_issuers
      - *root
      - *any_name
      - *leaf
      - &crl ["GET pki/issuer/{issuer_ref}/crl", { issuer_ref: default }]
      - ["POST auth/cert/certs/{name}", { name: alpha, certificate: $certificate@*root* }]
      - ["POST auth/cert/crls/{name}", { name: alpha, crl: $crl }]
    values:
      - ["*certificate*", [$certificate@*root*, $certificate@*/issue/*]]
      # A login would wait for a responder outside the server.
      - [ocsp_enabled, [false]]
      - [required_extensions, [["1.2.3.4:alpha"], []]]
      - [crl, [$crl]]

  - name: token
    operations: auth/token/* sys/wrapping/* sys/capabilities*
    needs: token@POST:* accessor paths policies
    examples:
      - - "POST sys/policies/acl/{name}"
        - { name: alpha, policy: 'path "auth/token/*" { capabilities = ["create", "read", "update", "list"] }' }
      - ["POST auth/token/roles/{role_name}", { role_name: alpha }]
      - &token ["POST auth/token/create", { policies: [alpha] }]
      - ["POST sys/wrapping/wrap", { value: alpha }]
    values:
      - ["token@sys/wrapping/*", [$wrapping_token]]
      - [type, [service, batch]]
      - ["path*@sys/*", [[auth/token/create], [sys/mounts, alpha]]]

  - name: leases
    mounts: [ssh]
    operations: sys/leases* sys/renew* sys/revoke* ssh/creds/* ssh/verify
    needs: lease_id otp type
    examples:
      - ["POST ssh/roles/{role}", { role: alpha, key_type: otp, default_user: alpha, cidr_list: 127.0.0.0/8 }]
      - ["POST ssh/creds/{role}", { role: alpha, ip: 127.0.0.1 }]
      - ["GET sys/leases/count", { type: irrevocable }]
      - ["GET sys/leases", { type: irrevocable }]
    values:
      - ["*lease_id", [$lease_id]]
      - [prefix, [ssh/creds/alpha, ssh/creds/beta, ssh]]
      - [otp, [$key]]
      - [type, [irrevocable]]

  - name: policies
    mounts: [kv]
    operations: sys/polic* sys/capabilities* sys/internal/ui/resultant-acl kv/*
    needs: policy token accessor paths
    examples:
      - ["POST sys/policies/acl/{name}", { name: alpha, policy: 'path "kv/*" { capabilities = ["read", "list"] }' }]
      - ["POST kv/{path}", { path: alpha, value: alpha }]
      - *token
      - ["POST sys/capabilities", { token: $client_token, paths: [kv/alpha] }]
    values:
      - ["name@LIST:* name@SCAN:* path@LIST:* path@SCAN:*", ["", team]]
      - [name, [alpha, beta, Gamma, team/alpha]]
      - ["policy@*/password/*", ["length = 8\nrule \"charset\" { charset = \"abc\" }", "length = 9\nrule \"charset\" { charset = \"xy\" }"]]
      - - "policy rules"
        - - 'path "kv/+" { capabilities = ["create", "read", "update", "delete"] }'
          - 'path "*" { capabilities = ["read", "list"] } path "kv/alpha" { capabilities = ["deny"] }'
          - 'path "kv/{{identity.entity.name}}" { capabilities = ["read"] }'
          - 'path "kv/*" { capabilities = ["update"], allowed_parameters = { value = ["beta"] } }'
      - ["path*@sys/*", [[kv/alpha], [kv/beta, sys/mounts]]]
      - [expiration, ["2099-01-01T00:00:00Z"]]

  - name: identity
    mounts: [auth/userpass]
    operations: identity/entity* identity/group* identity/alias* identity/persona* identity/lookup/* auth/userpass/login/*
    needs: name@*/lookup/* name@*alias* name@*persona* mount_accessor canonical_id entity_id@*persona* entity_ids from_entity_ids to_entity_id password
    examples:
      - &accessor ["GET sys/auth/{path}", { path: userpass }]
      - *user
      - ["POST identity/entity", { name: gamma }]
      - ["POST identity/entity/name/{name}", { name: beta }]
      - ["POST identity/entity/name/{name}", { name: alpha }]
      - ["POST identity/entity-alias", { name: alpha, canonical_id: $id@identity/entity/*, mount_accessor: $accessor@sys/* }]
      - ["POST identity/group/name/{name}", { name: alpha, member_entity_ids: [$id@identity/entity/*] }]
      - ["POST identity/group/name/{name}", { name: beta, type: external }]
      - ["POST identity/group-alias", { name: alpha, canonical_id: $id@identity/group/*, mount_accessor: $accessor@sys/* }]
    values:
      - ["id@*/group-alias* alias_id@*/group", [$id@identity/group-alias]]
      - ["id@*alias* id@*persona* alias_id", [$id@identity/entity-alias, $id@identity/alias, $id@identity/persona]]
      - ["id@*/group* canonical_id@*/group*", [$id@identity/group/*, $id@identity/group]]
      - ["id canonical_id *entity_id", [$id@identity/entity/*, $id@identity/entity, $entity_id]]
      - [from_entity_ids, [[$id@identity/entity], [$id@identity/entity/*]]]
      - ["*entity_ids", [[$id@identity/entity/*], [$id@identity/entity/*, $id@identity/entity], []]]
      - [member_group_ids, [[$id@identity/group/*], [$id@identity/group], []]]
      - [conflicting_alias_ids_to_keep, [[$id@identity/entity-alias]]]
      - [name, [alpha, beta, Gamma, gamma]]
      - [type, [internal, external]]

  - name: oidc
    mounts: [auth/userpass]
    operations: identity/oidc/*
    needs: token client_id@*/token client_secret
    examples:
      - &permit ["POST sys/policies/acl/{name}", { name: alpha, policy: 'path "identity/*" { capabilities = ["read", "update"] }' }]
      - &member ["POST auth/userpass/users/{username}", { username: alpha, password: alpha, token_policies: [alpha] }]
      - &login ["POST auth/userpass/login/{username}", { username: alpha, password: alpha }]
      - ["POST identity/oidc/key/{name}", { name: alpha, algorithm: ES256, allowed_client_ids: ["*"] }]
      - ["POST identity/oidc/role/{name}", { name: alpha, key: alpha }]
      - ["POST identity/oidc/client/{name}", { name: alpha, key: alpha, assignments: [allow_all], redirect_uris: ["http://127.0.0.1:1/a"] }]
      - ["GET identity/oidc/client/{name}", { name: alpha }]
      - ["POST identity/oidc/provider/{name}", { name: alpha, allowed_client_ids: ["*"] }]
    values:
      - [token, [$token, $id_token]]
      - ["client_id@*/provider/* client_id@*/introspect", [$client_id@*/client/*]]
      - [client_secret, [$client_secret]]
      - [code, [$code]]
      - [scope, [openid, openid alpha]]
      - [response_type, [code]]
      - [grant_type, [authorization_code, client_credentials]]
      - [client_type, [confidential, public]]
      - [code_challenge_method, [plain, S256]]
      - [algorithm, [ES256, EdDSA, ES384]]
      - [issuer, ["http://127.0.0.1:1", ""]]
      - [entity_ids, [[$entity_id], []]]
      - [template, ['{"team": {{identity.entity.name}}}', '{"groups": {{identity.entity.groups.names}}}']]

  - name: mfa
    mounts: [auth/userpass, totp]
    operations: identity/mfa/* sys/mfa/* auth/userpass/login/*
    needs: issuer
    examples:
      - ["DELETE identity/mfa/login-enforcement/{name}", { name: alpha }]
      - *accessor
      - *permit
      - *member
      - *login
      - ["POST identity/mfa/method/totp", { method_name: alpha, issuer: alpha, qr_size: 0 }]
      - ["POST identity/mfa/method/totp/admin-generate", { method_id: $method_id, entity_id: $entity_id }]
      - ["POST totp/keys/{name}", { name: alpha, url: $url }]
      - ["GET totp/code/{name}", { name: alpha }]
      - ["POST identity/mfa/login-enforcement/{name}", { name: alpha, mfa_method_ids: [$method_id], auth_method_types: [userpass] }]
      - *login
      - ["POST sys/mfa/validate", { mfa_request_id: $mfa_request_id, mfa_payload: { alpha: [$code] } }]
    values:
      - [method_id, [$method_id]]
      - [entity_id, [$entity_id]]
      - [identity_entity_ids, [[$entity_id]]]
      - [auth_method_accessors, [[$accessor@sys/*]]]
      - [mfa_request_id, [$mfa_request_id]]
      - [mfa_payload, [{ alpha: [$code] }]]

  - name: mounts
    operations: sys/mounts* sys/auth* sys/internal/ui/mounts* sys/plugins/reload/*
    needs: mounts
    examples:
      - ["POST sys/mounts/{path}", { path: alpha, type: kv }]
      - ["POST sys/auth/{path}", { path: alpha, type: userpass }]
    values:
      - ["type@sys/plugins/*", [secret]]
      - ["name plugin", [kv]]
      - ["type@sys/auth/*", [userpass, approle, cert]]
      - [type, [kv, transit, totp, pki]]
      - [listing_visibility, [unauth, hidden]]
      - [config, [{ default_lease_ttl: 1h }, { max_lease_ttl: 2h, listing_visibility: unauth }, { force_no_cache: true }]]
      - [user_lockout_config, [{ lockout_threshold: "3" }, { lockout_duration: 1h, lockout_disable: true }]]

  - name: namespaces
    operations: sys/namespaces* sys/internal/ui/namespaces
    needs: path key
    examples:
      - ["POST sys/namespaces/{path}", { path: alpha }]
      - ["POST sys/namespaces/{path}", { path: beta, seal: &seal "seal \"shamir\" {\nshares = 1\nthreshold = 1\n}" }]
    values:
      - ["path@*seal*", [beta]]
      - [path, [alpha, beta, Gamma]]
      - [unlock_key, [$unlock_key]]
      - [key, [$key_shares]]
      - [seal, [*seal]]

  - name: settings
    root_only: true
    mounts: [auth/approle]
    operations: sys/config/* sys/quotas/* sys/rotate* sys/audit* sys/storage/raft/autopilot/configuration sys/internal/counters/config
    needs: max_operations allowed_origins values input
    examples:
      - ["POST sys/quotas/rate-limit/{name}", { name: alpha, rate: 100000, path: auth/approle }]
      - ["POST sys/audit/{path}", { path: alpha, type: file, options: { file_path: discard } }]
    values:
      - [rate, [100000, 200000]]
      - ["path@sys/quotas/*", [auth/approle, cubbyhole, auth/approle/login, ""]]
      - [max_operations, [2000000, 3000000]]
      - [min_quorum, [3, 5]]
      - [retention_months, [48, 60]]
      - ["enabled@*/counters/*", [enable, disable, default]]

  # With all operations that belong to no other area.
  - name: system
    root_only: true
    needs: level input from to
    examples:
      - - "POST sys/workflows/manage/{path}"
        - { path: alpha, workflow: "flow \"a\" {\nrequest \"b\" {\noperation = \"read\"\npath = \"sys/mounts\"\n}\n}" }
    values:
      - [level, [warn, info]]
      - ["name@sys/loggers/*", [core]]
      - ["name@sys/plugins/*", [kv]]
      - ["type@sys/plugins/*", [secret]]
      - ["path@LIST:* path@SCAN:*", [""]]
      - [tag, [root]]
