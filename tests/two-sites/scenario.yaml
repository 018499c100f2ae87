name: far-site-lost
summary: The leader moves to the far site, which is then lost. The clients write through a node of their own site.
blueprint: alphapulse
sites: { east: [n1, n2], west: [n3], round_trip: 20ms }
load:
  - { workload: kv2.write, route: n1, rate: 10/s }
steady: 20s
timeline:
  - { at: 0s, step-down: leader, to: west }
  - { at: 25s, kill: west, heal_after: 30s }
expect: [failover.mttr, no-lost-writes]
