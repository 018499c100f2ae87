name: cluster-start
summary: A new cluster is initialised at the server's own timing, and its nodes join in time.
blueprint: alphapulse
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
expect: [cluster.init, node.join]
