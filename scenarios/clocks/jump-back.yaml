name: jump-back
summary: >-
  The clocks of all nodes jump 20 seconds back, and that of the database does not. Tokens, secret ids and database
  users end within that time of when they should.
blueprint: workflow
load:
  - { workload: kv2.write, route: any, rate: 10/s }
  - { workload: database.creds, route: any, rate: 2/s }
  - { workload: database.renew, route: any, rate: 1/s }
lease_ttl: 5s
steady: 5s
timeline:
  - { at: 0s, expire: token, ttl: 6s }
  - { at: 0s, expire: secret-id, ttl: 6s }
  - { at: 0s, expire: renewed-token, ttl: 4s }
  - { at: 3s, clock: all, by: -20s, heal_after: 27s }
recovery: { within: 60s, hold: 10s }
abort_when: { outage: 60s }
expect: [token-expiry, lease-expiry, no-lost-writes, single-leader]
tags: [clocks]
