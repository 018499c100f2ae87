name: paused
summary: A follower is paused while a client program runs.
blueprint: ./small.yaml
load:
  - { workload: kv2.read, route: any, rate: 10/s }
  - { workload: kv2.write, route: leader, rate: 5/s }
  - workload: program
    command: [/bin/sh, -c, 'curl --fail --silent --noproxy "*" "$VAULT_ADDR/v1/sys/internal/ui/mounts"']
    route: leader
    rate: 3/s
warm_up: 1s
steady: 3s
timeline:
  - { at: 0s, pause: follower, heal_after: 1s }
recovery: { within: 30s, hold: 4s }
expect: [clients-recover, server-sound]
