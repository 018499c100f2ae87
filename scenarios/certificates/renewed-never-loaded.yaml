name: renewed-never-loaded
summary: >-
  The certificates are renewed on disk, but nothing sends SIGHUP. The nodes go on serving the old ones when those have
  expired, and no client can connect until somebody sends the signal.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 30/s, connections: fresh }
  # Over connections that were opened before the certificates expired.
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, expire-certificate: all, renewed_on_disk: true, heal_after: 15s }
recovery: { within: 30s }
expect: [expired-refused, no-lost-writes, recovery.redundancy]
tags: [certificates]
