name: logins
summary: Tenants log in, renew their tokens, and ask for a secret that their policy denies.
blueprint: ./small.yaml
load:
  - { workload: approle.login, route: any, rate: 6/s }
  - { workload: userpass.login, route: leader, rate: 1/s }
  - { workload: token.renew, route: leader, rate: 4/s }
  - { workload: request, name: admin, path: "{mount}/data/admin", status: [403], route: any, rate: 5/s }
  - { workload: kv2.read, route: leader, rate: 5/s }
  - { workload: kv2.write, route: leader, rate: 2/s }
keys: 4
warm_up: 1s
steady: 5s
expect: [responses-genuine]
