name: ramp
summary: >-
  The rate of reads through the leader increases until their 99th percentile exceeds 50 ms. This rate is the knee.
blueprint: alphapulse
objectives:
  # On shared cores, Vault keeps the blueprint's 5 ms at no rate. `read-latency` judges that promise.
  - { id: read.p99, target: "< 50 ms", source: reads begin to queue }
load:
  # Through one node, because the promise (1000/s) is per node. The leader answers every request itself in any
  # configuration. Increasing the rate by a factor finds the limit of a small machine and of a large one. Even the first
  # stage has the 600 requests that a 99th percentile needs.
  - { workload: kv2.read, route: leader, rate: { from: 100/s, to: 25000/s, step: x1.5, every: 8s } }
expect: [throughput.knee]
