# Fails on Vault 2.0.1 and OpenBao 2.7.2: see docs/findings.md.
name: restart-after-restore
summary: >-
  The snapshot of another cluster with the same KMS key is restored into the running one, as production is into a standby
  cluster. One follower is then restarted, and must rejoin.
blueprint: alphapulse
seal: transit
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, force-restore: all }
  - { at: 0s, restart: follower }
recovery: { within: 60s }
expect: [recovery.redundancy]
tags: [backup]
