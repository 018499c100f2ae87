# The address and CA come from VAULT_ADDR and VAULT_CACERT.
auto_auth {
  method "approle" {
    config = {
      role_id_file_path   = "role-id"
      secret_id_file_path = "secret-id"
    }
  }
}

template {
  destination = "database.env"
  perms       = "0600"
  contents    = <<-EOT
    {{ with secret "database/creds/workflow-readonly" -}}
    PGUSER={{ .Data.username }}
    PGPASSWORD={{ .Data.password }}
    {{- end }}
  EOT
}
