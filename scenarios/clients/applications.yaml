name: applications
summary: >-
  An application keeps its tokens, leases and certificates through their maximum TTL, a failover, a seal, a hang, a rate limit and a
  revocation, and starts while the cluster is sealed.
blueprint: workflow
# The TTLs are seconds instead of hours, so an election has to be short too.
server: { performance_multiplier: 1 }
lease_ttl: 20s
lease_max_ttl: 40s
# `--app` replaces this one with yours.
applications:
  - id: example
    command: [python3, sound_application.py]
    # While the leader is dead, a standby may redirect to it.
    route: standby
    approle: { token_ttl: 20s, token_max_ttl: 60s }
    # No login can replace VAULT_TOKEN, so what is left of it at a renewal has to outlast each outage.
    token_period: 90s
    # Longer than the usual polling interval of 30 s.
    idle_after: 35s
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
keys: 500
# A lease reaches its maximum TTL, and the next one ends with its token.
steady: 67s
timeline:
  - { at: 0s, kill: leader, heal_after: 4s, aim: lease-renewal }
  - { at: 8s, seal: all, heal_after: 4s, aim: token-renewal, when: whole, rest: 12s }
  - { at: 30s, pause: all, heal_after: 6s, aim: lease-renewal, when: whole, rest: 12s }
  - { at: 55s, limit-rate: all, heal_after: 5s, aim: lease-renewal, when: whole, rest: 12s }
  - { at: 75s, revoke-logins: all, when: whole, rest: 15s }
  - { at: 95s, seal: all, heal_after: 10s, aim: start, when: whole, rest: 22s }
recovery: { within: 60s, hold: 25s }
expect:
  [app-keeps-credentials, app-logs-in-again, app-recovers, app-backs-off, app-no-pile-up, app-starts, app-hides-credentials]
tags: [clients]
