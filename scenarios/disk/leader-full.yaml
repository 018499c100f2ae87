name: leader-full
summary: The disk with the leader's data is full. Writes work again in time, and no acknowledged write is lost.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 10s
timeline:
  # A leader that cannot write its log steps down. Like the others, it stands for election again after 5 to 10 s, and
  # may win again (seen three times in a row). Writes fail until another node wins.
  - { at: 0s, fill-data: leader, heal_after: 45s }
recovery: { within: 60s }
abort_when: { outage: 90s }
expect: [failover.mttr, failover.rpo, no-lost-writes, single-leader]
tags: [disk]
