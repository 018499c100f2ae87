name: logins-leader-kill
summary: >-
  The leader is killed while clients log in with a password, a JWT, a certificate and a service account, renew their
  tokens and send requests of their own. Every login works again within seconds, and no acknowledged write is lost.
blueprint: alphapulse
server: { performance_multiplier: 2 }
objectives:
  - { id: login.recovery.errors, target: "< 35 %" }
  - { id: token.renew.recovery.errors, target: "< 35 %" }
  - { id: request.recovery.errors, target: "< 35 %" }
load:
  - { workload: userpass.login, route: leader, rate: 1/s }
  - { workload: jwt.login, route: leader, rate: 1/s }
  - { workload: cert.login, route: healthy, rate: 1/s }
  - { workload: kubernetes.login, route: leader, rate: 1/s }
  - { workload: token.renew, route: leader, rate: 1/s }
  - { workload: kv2.write, route: leader, rate: 4/s, size: 4KiB }
  - { workload: request, name: subkeys, path: "{mount}/subkeys/{path}", as: operator, route: healthy, rate: 1/s }
  - workload: request
    name: sign
    path: "{prefix}signing/sign/app"
    body: { input: "{base64}" }
    size: 1KiB
    as: operator
    returns: data.signature
    setup:
      - { write: "sys/mounts/{prefix}signing", data: { type: transit } }
      - { write: "{prefix}signing/keys/app", data: { type: ed25519 } }
    route: leader
    rate: 1/s
keys: 32
warm_up: 1s
steady: 6s
timeline:
  - { at: 0s, kill: leader, heal_after: 8s }
recovery: { within: 60s, hold: 14s }
expect: [login.recovery.errors, token.renew.recovery.errors, request.recovery.errors, no-lost-writes]
tags: [ci]
