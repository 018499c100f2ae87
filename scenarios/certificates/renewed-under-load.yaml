name: renewed-under-load
summary: >-
  The certificates of all nodes are replaced under load, three times at once and then node by node. No request fails,
  on open or new connections.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 30/s, connections: fresh }
  - { workload: kv2.write, route: any, rate: 15/s, connections: fresh }
  - { workload: approle.login, route: any, rate: 6/s, connections: fresh }
  # An open connection keeps the certificate with which it was opened.
  - { workload: kv2.read, route: leader, rate: 30/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, renew-certificate: all, times: 3, every: 4s }
  - { at: 12s, renew-certificate: each, rest: 4s }
expect: [renewal-unnoticed, no-lost-writes, single-leader, linearizable]
tags: [certificates]
