groups:
  - name: openbao
    rules:
      - alert: NodeDown
        expr: up{job="openbao"} == 0
        for: 1m
        labels:
          severity: page
