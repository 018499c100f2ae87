name: user-locked-out
summary: >-
  Three wrong passwords lock a user out, whichever node checks them. After an operator unlocks the user, the right
  password works through every node.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, write: sys/auth/people, data: { type: userpass }, as: operator }
  - at: 0s
    write: sys/auth/people/tune
    data: { user_lockout_config: { lockout_threshold: "3", lockout_duration: 10m, lockout_counter_reset: 10m } }
    as: operator
    within: 5s
  - { at: 0s, write: auth/people/users/ann, data: { password: right }, as: operator, within: 5s }
  - { at: 2s, write: auth/people/login/ann, data: { password: wrong }, node: follower, status: 400 }
  - { at: 2s, write: auth/people/login/ann, data: { password: wrong }, node: follower, status: 400 }
  - { at: 2s, write: auth/people/login/ann, data: { password: wrong }, node: follower, status: 400 }
  - { at: 3s, write: auth/people/login/ann, data: { password: right }, node: leader, status: 403 }
  # The path of the unlock contains a name that the server gave to `people`.
  - at: 4s
    run:
      - sh
      - -c
      - '"$0" write -force "sys/locked-users/$("$0" read -field=accessor sys/auth/people)/unlock/ann"'
      - "{server}"
    as: operator
  - { at: 5s, write: auth/people/login/ann, data: { password: right }, node: leader, status: 200 }
  - { at: 5s, write: auth/people/login/ann, data: { password: right }, node: follower, status: 200 }
expect: [no-lost-writes]
tags: [changes]
