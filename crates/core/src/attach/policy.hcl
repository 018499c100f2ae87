# The policy that the token in an attach file needs. To write the policy and create a token with it:
#
#     vaultquake attach policy | vault policy write vaultquake -
#     vault token create -policy=vaultquake -period=24h
#
# For OpenBao, use `bao`. Protect this token like a root token: with the right to write policies and create logins, its holder
# can obtain every other right.
#
# The names of everything that a run creates begin with `vq-`. If the attach file has a `namespace`, put its path before every
# path that is not marked "cluster", such as `team-a/sys/mounts`.

# ---- Every run ----

path "auth/token/lookup-self" { capabilities = ["read"] }
# clients: whether the last token of a pod is still valid.
path "auth/token/lookup" { capabilities = ["create", "update"] }

# cluster: its members and their health.
path "sys/storage/raft/configuration" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/configuration" { capabilities = ["read"] }
path "sys/ha-status" { capabilities = ["read"] }

# Secret engines of the run and their content.
path "sys/mounts" { capabilities = ["read"] }
path "sys/mounts/vq-*" { capabilities = ["create", "read", "update", "delete"] }
path "vq-*" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }

# Logins and policies of the run.
path "sys/auth" { capabilities = ["read"] }
path "sys/auth/vq-*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "auth/vq-*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "sys/policies/acl" { capabilities = ["list"] }
path "sys/policies/acl/vq-*" { capabilities = ["create", "read", "update", "delete"] }

# On Vault all runs log in as the entities `vq-client-N`, so that they count as the same clients. `clean --cluster` removes them.
path "identity/entity/name" { capabilities = ["list"] }
path "identity/entity/name/vq-*" { capabilities = ["create", "read", "update", "delete"] }
path "identity/entity-alias" { capabilities = ["create", "update"] }
path "identity/entity-alias/id/*" { capabilities = ["delete"] }

# Otherwise the first login of each role creates an entity. The run removes these entities.
path "identity/lookup/entity" { capabilities = ["create", "update"] }
path "identity/entity/id/*" { capabilities = ["delete"] }
path "identity/entity-alias/id" { capabilities = ["list"] }

# Leases of database credentials.
path "sys/leases/revoke-prefix/vq-*" { capabilities = ["create", "update", "sudo"] }

# cluster: with `audit_dir`, the run adds an audit device. `clean --cluster` removes one that was left behind.
path "sys/audit" { capabilities = ["read", "sudo"] }
path "sys/audit/vq-*" { capabilities = ["create", "read", "update", "delete", "sudo"] }

# ---- Faults: leave these out to measure only ----

# cluster: faults that seal a node or make the leader step down.
path "sys/seal" { capabilities = ["create", "update", "sudo"] }
path "sys/step-down" { capabilities = ["create", "update", "sudo"] }

# Faults that create tokens and leases, let them expire or revoke them.
path "auth/token/create" { capabilities = ["create", "update", "sudo"] }
path "auth/token/create/vq-*" { capabilities = ["create", "update", "sudo"] }
path "auth/token/roles/vq-*" { capabilities = ["create", "read", "update", "delete"] }
path "auth/token/revoke" { capabilities = ["create", "update"] }
path "auth/token/revoke-accessor" { capabilities = ["create", "update"] }
path "sys/leases/lookup" { capabilities = ["create", "update"] }
path "sys/leases/lookup/auth/vq-*" { capabilities = ["list", "sudo"] }
path "sys/leases/lookup/auth/token/create/vq-*" { capabilities = ["list", "sudo"] }
path "sys/leases/revoke" { capabilities = ["create", "update"] }
path "sys/leases/revoke-prefix/auth/token/create/vq-*" { capabilities = ["create", "update", "sudo"] }

# ---- Some scenarios ----

# cluster: upgrades and `snapshot-equal` take a snapshot. It contains the whole store, encrypted.
path "sys/storage/raft/snapshot" { capabilities = ["read"] }

# cluster: scenarios with alerts.
path "sys/metrics" { capabilities = ["read"] }

# Upgrades compare the configuration before and after, and `node-agreement` compares all nodes. Both read everything, including
# secrets. Remove the `# ` of the next line only if you allow this:
# path "*" { capabilities = ["read", "list", "sudo"] }
