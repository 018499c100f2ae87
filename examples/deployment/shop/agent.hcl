vault {
  address = "https://secrets.example.internal:8200"

  retry {
    num_retries = 5
  }
}

auto_auth {
  method "approle" {
    config = {
      role_id_file_path                   = "/etc/shop/role-id"
      secret_id_file_path                 = "/etc/shop/secret-id"
      remove_secret_id_file_after_reading = false
    }
  }
}

template_config {
  exit_on_retry_failure = true
}

template {
  destination = "/run/shop/database.env"
  contents    = "{{ with secret \"secret/data/shop/database\" }}PASSWORD={{ .Data.data.password }}{{ end }}"
}
