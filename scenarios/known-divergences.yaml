# Known differences between real servers and the documents. If a case differs and is listed here, the report shows both
# texts and the case does not fail. A difference that is not listed fails. A listed difference that no longer exists fails
# too, so that this file stays true. A newer release than the listed ones inherits the entries of the newest, and those that
# it does not show are reported as fixed. "fixed in 2.0.1" among the versions lists a release without this difference.
#
#   divergences:
#     - case: kv2/cas/wrong-version-refused     # the case's id
#       server: openbao                         # the product
#       versions: ["2.6.1", "2.7.2"]            # exactly the versions it was seen on; "1.21" means every 1.21 release
#       also: { vault: ["1.20", "1.21"] }       # other servers with the same difference
#       reason: why it differs, and what users of the document should do
divergences:
  - case: database/config/as-voicecore-documents
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the document's connection has no `allowed_roles`, and without them no role can use it. Set
      allowed_roles=voicecore-app
  - case: database/creds/username-as-shown
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the server shortens the role's name to eight characters (v-token-workflow-…). Use that prefix to find the
      users of a role in PostgreSQL
  - case: database/creds/password-as-shown
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      passwords are generated without the old prefix A1a-, so nothing can rely on it
  - case: pki/issue/as-documented
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the document's role does not allow its own domain as the name in a certificate. Set allow_bare_domains=true,
      so that the service gets its certificate
  - case: pki/renewal/documented-sidecar
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      each request creates a new key, so the certificate of one request never matches the key of another. Take
      both from the same request
  - case: config-service/document/id-one-after-a-creation
    server: config-service-reference
    versions: ["0.1.0"]
    reason: >-
      the document contradicts itself. Its example of a creation shows id 1, but its notes say that all
      configurations have id 0, because no database assigns ids. The reference follows the notes
  - case: config-service/document/id-one-in-a-list
    server: config-service-reference
    versions: ["0.1.0"]
    reason: >-
      the document contradicts itself. Its example of a list shows id 1, directly above the note that all
      configurations have id 0. The reference follows the note
  - case: kv2/metadata/names-as-in-the-document
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the server's names are `max_versions` and `cas_required`. It ignores unknown names without an error, so
      `max-versions=5`, as documented, still keeps ten versions
  - case: transit/batch/empty-element-spoils-no-other
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      one element without a plaintext makes the whole batch fail with 500, and nothing is encrypted. Clients must
      check their elements first, and must not take this 500 for a server problem
  - case: transit/rotate/automatic-as-documented
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      a key rotates automatically only with `auto_rotate_period`. Its default is 0, and the document does not set
      it, so the rotations in the document's table never happen
  - case: policy/workflow/revokes-its-lease
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the document's policy allows `sys/leases/renew` but not `sys/leases/revoke`. The client gets 403, and the
      credentials stay valid until they expire
  - case: policy/workflow/rotates-its-key
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the document's policy does not allow `transit/keys/workflow-data/rotate`, so its `rotateKey()` gets 403
  - case: policy/config-service/token-with-the-default-policy
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the `default` policy does not allow access to `secret/`, so every write with the document's token gets 403
  - case: policy/tenants/template-as-documented
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      KV version 2 stores values below `secret/data/` and metadata below `secret/metadata/`. The template
      `secret/tenants/{tenant_id}/*` allows neither, so the tenant gets 403
  - case: approle/login/without-role-id-refused
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the login is refused, but with 500, so monitoring counts a client error as a server error
  - case: approle/secret-id/expires
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      a login does not check whether the secret id has expired. A secret id with a TTL of 2 s could still log in 8
      s later, with unlimited and with few uses. On these versions `secret_id_ttl` has no effect; OpenBao 2.7.1
      and later refuse the login
  - case: sys/health/ok-on-all-nodes
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the document expects 200 from a plain health check of every node, but a standby returns 429. Use
      standbyok=true, as the other document's probes do
  - case: sys/metrics/audit-request-duration
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      this metric does not exist. Use the summary vault_audit_log_request, which has the time to log a request in
      milliseconds
  - case: sys/metrics/audit-request-errors
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      this metric does not exist, so the document's alert never fires. Use vault_audit_log_request_failure, which
      counts the failures
  - case: sys/metrics/sealed-is-0
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      a sealed server answers a scrape with 503, because it cannot check the token. The document's alert for a
      sealed server never fires; its alert for a server that is down fires instead. With
      `unauthenticated_metrics_access` in the listener's telemetry, the server returns the metric and the right
      alert fires
  - case: sys/metrics/raft-leader
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      this metric does not exist. Use vault_core_active, which is 1 on the leader
  - case: sys/metrics/secret-kv-count
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      this metric does not exist, because the document's configuration does not collect usage gauges. No other
      metric has the number of secrets
  - case: sys/audit/denied-found-by-grep
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      the error of a request that a policy denies has several lines and ends with permission denied, so the
      document's grep does not find it. Search for permission denied without the quotes
  - case: sys/audit/enabled-by-command
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    reason: >-
      audit devices cannot be enabled through the API. Declare them in the server's configuration
  - case: sys/audit/syslog-enabled-by-command
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    reason: >-
      audit devices cannot be enabled through the API. Declare them in the server's configuration
  - case: sys/audit/created-time-readable
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      Vault hashes times in a response. The entry's own time shows when the secret was written
  - case: sys/audit/deletion-time-readable
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      strings in a response are hashed, even empty ones. The response itself shows whether a secret is deleted,
      this field does not
  - case: sys/audit/status-in-response
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      a response entry has no status. Its error shows that a request failed
  - case: storage/postgresql/raft-snapshot
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      raft snapshots need raft storage. Back up the documented server as a PostgreSQL database
  - case: seals/file/opens-itself
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      this kind of seal does not exist. For development, use Shamir with one share, or a static key
  - case: sys/recovery/forced-snapshot-brings-its-threshold
    server: openbao
    versions: ["2.6.1", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      until it is restarted, the server requires as many keys as before the restore. If the snapshot's cluster had
      another threshold, its keys do not unseal the server. Restart the server after a forced restore
  - case: sys/recovery/member-is-told-that-it-did-not-join
    server: openbao
    versions: ["2.6.1", "2.7.1", "2.7.2"]
    also: { vault: ["1.19.0", "1.21", "2.0.1"] }
    reason: >-
      a node with data answers `joined: true` for any address, and does nothing. Check the raft configuration
      instead of the answer
  - case: kubernetes/refused/as-a-server-token
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      a service account's token in place of a server token gets 500 with an internal error instead of 403. It
      gives no access
  - case: policy/tenants/no-way-around-by-path
    server: vault
    versions: ["1.19.0", "1.21", "fixed in 2.0.1"]
    reason: >-
      a path that contains `..` gets 500 with "could not find version data". It gives no access to another
      tenant's secrets
  - case: sys/metrics/every-node
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      a standby does not return its own metrics to a request with a token, but forwards the request to the active
      node. Scrape each node with unauthenticated_metrics_access; otherwise the metrics of the active node are
      counted for all nodes
  - case: sys/audit/declared
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      Vault ignores audit devices in its configuration without a warning. Create them with `vault audit enable`
  - case: sys/audit/syslog-declared
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      Vault ignores audit devices in its configuration without a warning. Create them with `vault audit enable`
  - case: sys/audit/unwritable-not-served
    server: vault
    versions: ["1.19.0", "1.21", "2.0.1"]
    reason: >-
      Vault ignores the audit device in its configuration, so it serves requests without any audit
