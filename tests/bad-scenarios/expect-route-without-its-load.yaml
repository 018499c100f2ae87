name: through-balancer
summary: Clients of the load balancer can write again within 10 s.
blueprint: alphapulse
objectives:
  - { id: "failover.mttr.service:haproxy", target: "< 10 s" }
load:
  - { workload: kv2.write, route: leader, rate: 10/s }
  - { workload: kv2.read, route: "service:haproxy", rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, kill: leader, heal_after: 30s }
expect: ["failover.mttr.service:haproxy", failover.rto.haproxy]
