name: expired-leader
summary: >-
  The certificate of the leader expires under load. New connections to it are rejected, but it stays the leader,
  because followers forward writes to it with the cluster's own certificates.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 30/s, connections: fresh }
  # Followers forward these writes to the node with the expired certificate.
  - { workload: kv2.write, route: standby, rate: 15/s, connections: fresh }
  # Over connections that were opened before the certificate expired.
  - { workload: kv2.read, route: leader, rate: 30/s }
steady: 10s
timeline:
  - { at: 0s, expire-certificate: leader, heal_after: 15s }
recovery: { within: 30s }
abort_when: { outage: 60s }
expect: [expired-refused, no-lost-writes, single-leader, recovery.redundancy]
tags: [certificates]
