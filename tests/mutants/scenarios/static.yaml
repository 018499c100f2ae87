name: static
summary: The password of a static role is read and tried on the database while the server rotates it.
blueprint: ./leased-small.yaml
load:
  - { workload: kv2.read, route: any, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
  - { workload: database.static-creds, route: leader, rate: 4/s }
warm_up: 1s
steady: 20s
expect: [static-password]
