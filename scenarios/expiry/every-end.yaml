name: every-end
summary: >-
  Tokens and secret ids end when they should on an undisturbed cluster: when they expire, reach their maximum TTL, are
  no longer renewed, or are used up.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  # At most 15 s with renewals.
  - { at: 0s, expire: renewed-token, ttl: 5s }
  # Renewed for 15 s, beyond the role's maximum TTL, which does not apply to periodic tokens.
  - { at: 0s, expire: periodic-token, ttl: 5s }
  # Six uses within the first half of the TTL, each through a different node.
  - { at: 1s, expire: limited-token, ttl: 10s }
  - { at: 1s, expire: limited-secret-id, ttl: 10s }
  - { at: 2s, expire: secret-id, ttl: 5s }
recovery: { within: 30s }
expect: [token-expiry, no-lost-writes]
tags: [expiry]
