name: restore-other-cluster
summary: >-
  The snapshot of another cluster with the same KMS key is restored into the running one, as production is into a standby
  cluster. All nodes are restarted together, to load its keys for Raft. After that, each must rejoin when it restarts alone.
blueprint: alphapulse
seal: transit
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, force-restore: all, restart_sealed: true }
  - { at: 0s, stop: all, heal_after: 1s }
  - { at: 0s, restart: each, when: whole }
recovery: { within: 60s }
expect: [recovery.redundancy]
tags: [backup]
