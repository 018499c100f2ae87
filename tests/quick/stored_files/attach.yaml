# Every key that commit 6fb018e accepted in an attach file.
nodes:
  - id: n1
    api_addr: https://10.0.0.11:8200
    hooks:
      kill: ssh n1 sudo pkill -9 bao
      stop: ssh n1 sudo systemctl stop openbao
      start: ssh n1 sudo systemctl start openbao
      pause: ssh n1 sudo pkill -STOP bao
      resume: ssh n1 sudo pkill -CONT bao
      isolate: ssh n1 sudo ./isolate
      heal-isolate: ssh n1 sudo ./heal
      upgrade: ssh n1 sudo ./upgrade
    audit_file: /srv/n1/audit.log
    log_file: /srv/n1/server.log
    data_dir: /srv/n1/data
  - { id: n2, api_addr: "https://10.0.0.12:8200" }
ca_cert: /etc/openbao/ca.pem
client_cert: /etc/openbao/client.pem
client_key: /etc/openbao/client.key
token_file: /etc/openbao/token
unseal_keys_file: /etc/openbao/keys
postgres:
  url: postgres://vaultquake@10.0.0.20:5432/app
  server_url: postgres://vaultquake@10.0.0.20:5432/app
  password_file: /etc/openbao/password
disposable: 250d3a4c-ce36-a36c-2acc-a281c5ea78bc
