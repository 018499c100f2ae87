# Promises of built-in blueprints that a product does not keep. The built-in suite accepts them, unless it has `--rules` or `--like`.
accept:
  - check: alerts
    scenario: sealed
    product: vault
    reason: a sealed Vault soon stops reporting `vault_core_unsealed`, so the blueprint's rule does not fire
