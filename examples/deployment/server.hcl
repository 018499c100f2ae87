# The first of three nodes. The others differ only in their addresses.
storage "raft" {
  path = "/var/lib/openbao"

  retry_join { leader_api_addr = "https://bao-1.example.internal:8200" }
  retry_join { leader_api_addr = "https://bao-2.example.internal:8200" }
  retry_join { leader_api_addr = "https://bao-3.example.internal:8200" }
}

api_addr     = "https://bao-1.example.internal:8200"
cluster_addr = "https://bao-1.example.internal:8201"

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/etc/openbao/tls/server.pem"
  tls_key_file  = "/etc/openbao/tls/server.key"

  telemetry {
    unauthenticated_metrics_access = true
  }
}

seal "transit" {
  address    = "https://kms.example.internal:8200"
  key_name   = "unseal"
  mount_path = "transit/"
}

audit "file" "local" {
  options {
    file_path = "/var/log/openbao/audit.log"
  }
}

audit "file" "siem" {
  options {
    file_path = "/var/spool/siem/audit.log"
  }
}

telemetry {
  prometheus_retention_time = "24h"
  disable_hostname          = true
}
