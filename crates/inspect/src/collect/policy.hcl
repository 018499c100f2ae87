# All that `vaultquake assess --cluster` reads. A path that you remove leaves its facts unknown.

# The members, and which of them are alive.
path "sys/ha-status" { capabilities = ["read"] }
path "sys/storage/raft/configuration" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/configuration" { capabilities = ["read"] }

# Vault shows `retry_join` here as it is written. Remove this path if yours has a key or credentials in its text.
path "sys/config/state/sanitized" { capabilities = ["read"] }

# Disks, and the numbers of leases, entities and mounts.
path "sys/host-info" { capabilities = ["read"] }
path "sys/metrics" { capabilities = ["read"] }
path "sys/internal/counters/entities" { capabilities = ["read"] }
path "sys/mounts" { capabilities = ["read"] }
path "sys/auth" { capabilities = ["read"] }

# The server demands `sudo` for this list. It allows no change.
path "sys/audit" { capabilities = ["read", "sudo"] }

# The TTLs of roles, without their ids. Vault cannot shorten a list, so remove this if you have very many roles.
# A method at a longer path needs a rule of its own, such as "auth/kubernetes/prod/role/+".
path "auth/+/role/+" { capabilities = ["read", "list"] }
