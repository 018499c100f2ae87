# The scenarios of one night. Groups with `per_night` rotate, by date or by `--seed`. If the time is too short, the last
# groups are left out, and come earlier on their next turn. `vaultquake run nightly --plan` shows tonight's plan.
#
# These scenarios are in no group:
# - `kubernetes/` needs a cluster of Kubernetes. The twin of such a cluster adds `pod-evicted` and `node-lost` by itself.
# - `migration/` needs both Vault and OpenBao, and is for the day on which you move from one to the other.
# - The rest of `storage/` tests Consul and PostgreSQL. A twin runs the scenarios below on its own storage.
# - `clients/applications` is for `--app`, and judges no server.
# - `clients/agent-locked-out` and `takeover/many-leases` show failures, so they always fail.
kind: suite
name: nightly
summary: >-
  Runs most scenarios within four nights, many of them also in containers, and upgrades the
  server each night.
within: 60m
fail_on: news
use_spare_time: true
parallel: true
groups:
  # The first group is compared with earlier nights, and is charged to the error budget.
  - name: benchmark
    scenarios: [failover/leader-kill.yaml, steady/light-load.yaml]
    repeat: 3
  - name: every-night
    scenarios: [partition/leader-isolated.yaml, backup/snapshot-under-load.yaml]
  # Vault and twins are upgraded to their own next version instead.
  - name: upgrades
    scenarios: [upgrade/rolling.yaml]
    backends: [process, docker]
    upgrades:
      - { from: openbao@2.6.1, to: openbao@2.6.2 }
      - { from: openbao@2.6.2, to: openbao@2.7.0 }
      - { from: openbao@2.7.0, to: openbao@2.7.1 }
      - { from: openbao@2.7.1, to: openbao@2.7.2 }
      - { from: openbao@2.6.1, to: openbao@2.7.2 }
    per_night: 3
  - name: upgrade-variants
    scenarios: [upgrade/broken-off.yaml, upgrade/rolling-engines.yaml]
    backends: [process, docker]
    per_night: 1
  - name: recovery
    scenarios: [recovery, backup]
    per_night: 2
  - name: membership
    scenarios: [membership]
    per_night: 1
  - name: failover
    scenarios: [failover]
    per_night: 3
  - name: network
    scenarios: [partition, network/slow-link.yaml]
    per_night: 2
  - name: consistency
    scenarios: [consistency, isolation, changes]
    per_night: 4
  - name: engines
    scenarios: [leases, transit, pki]
    per_night: 3
  - name: expiry
    scenarios: [expiry]
    per_night: 2
  # Most of these need containers.
  - name: resources
    scenarios: [disk, resource, network/lossy-link.yaml, network/leader-disconnected.yaml]
    backends: [docker]
    per_night: 3
  - name: clocks-power-and-damage
    scenarios: [clocks, power/power-loss-in-turn.yaml, power/total-power-loss.yaml, damage]
    per_night: 3
  - name: audit
    scenarios: [audit]
    per_night: 2
  - name: seals-and-keys
    scenarios: [seals, keys]
    per_night: 3
  # OpenBao 2.7 moved this seal to a plugin. On PostgreSQL, the standbys of 2.7.2 stop serving (docs/findings.md).
  - name: awskms-and-storage
    scenarios: [awskms, storage/postgresql-leader-kill.yaml, power/postgresql-power-loss.yaml]
    server: openbao@2.6.2
    per_night: 1
  - name: certificates
    scenarios: [certificates]
    per_night: 1
  - name: random-faults
    scenarios: [soak]
    per_night: 2
  - name: alerts
    scenarios: [alerts]
    per_night: 3
  - name: storms
    scenarios: [storms, takeover/few-leases.yaml]
    per_night: 2
  - name: steady
    scenarios: [steady]
    per_night: 1
  - name: systems
    scenarios: [systems]
    per_night: 2
  - name: clients
    scenarios:
      - clients/agent-logs-in-again.yaml
      - clients/bao-leader-kill.yaml
      - clients/hvac-leader-kill.yaml
      - clients/leader-kill-by-route.yaml
      - clients/logins-leader-kill.yaml
      - clients/vaultrs-leader-kill.yaml
    per_night: 2
  # Scenarios that run as processes on other nights, here in containers.
  - name: in-containers
    scenarios:
      [failover, partition, network, consistency, audit, leases, transit, pki, isolation, certificates, backup/snapshot-under-load.yaml]
    backends: [docker]
    per_night: 12
