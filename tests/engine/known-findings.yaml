# For every-fault.yaml, whose load may request credentials just as a leader ends. docs/findings.md has the finding.
findings:
  - id: user-without-a-lease
    server: openbao
    versions: ["2.7.1", "2.7.2"]
    invariant: lease-expiry
    code: database-user-orphaned
    at_most: 2
    command: vaultquake run scenarios/systems/voicecore-leader-kill.yaml
    always: false
