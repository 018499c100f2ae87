name: light-load
summary: An undisturbed cluster serves a load that two shared cores carry, so that its latency can be judged on a CI runner.
blueprint: alphapulse
load:
  # 800 reads, of which a 99th percentile needs 381.
  - { workload: kv2.read, route: leader, rate: 40/s }
  - { workload: kv2.write, route: leader, rate: 2/s }
steady: 20s
# A night judges the latency of several such runs together.
expect: [no-lost-writes]
