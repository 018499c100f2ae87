name: expired-follower
summary: >-
  The certificate of a follower expires under load. New connections to it are rejected, while open connections and the
  other nodes keep working. With a valid certificate, all clients can connect again at once.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 30/s, connections: fresh }
  - { workload: kv2.write, route: any, rate: 15/s, connections: fresh }
  # Through followers over open connections, including the follower with the expired certificate.
  - { workload: kv2.read, route: standby, rate: 30/s }
steady: 10s
timeline:
  - { at: 0s, expire-certificate: follower, heal_after: 15s }
recovery: { within: 30s }
abort_when: { outage: 60s }
expect: [expired-refused, no-lost-writes, single-leader, recovery.redundancy]
tags: [certificates]
