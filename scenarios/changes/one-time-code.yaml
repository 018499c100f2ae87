name: one-time-code
summary: A one-time code that one node has accepted is refused by every other node.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, write: "sys/mounts/{prefix}totp", data: { type: totp }, as: operator }
  # This key has the same code for 79 years, so that the scenario can name it.
  - at: 0s
    write: "{prefix}totp/keys/ann"
    data: { key: GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ, period: 2500000000, skew: 0 }
    as: operator
    within: 5s
  - { at: 2s, write: "{prefix}totp/code/ann", data: { code: "755224" }, node: leader, as: operator, status: 200 }
  - { at: 3s, write: "{prefix}totp/code/ann", data: { code: "755224" }, node: follower, as: operator, status: 400 }
expect: [no-lost-writes]
tags: [changes]
