module example/app

go 1.27

require github.com/hashicorp/vault/api v1.23.0
