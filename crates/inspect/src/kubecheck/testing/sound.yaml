# Three servers without a problem, laid out as the official charts do it. The tests edit it, one mistake at a time.
kind: ConfigMap
metadata: { name: openbao-config }
data:
  extraconfig-from-values.hcl: |-
    disable_mlock = true
    listener "tcp" {
      address = "[::]:8200"
      tls_disable = true
    }
    storage "raft" {
      path = "/openbao/data"
      performance_multiplier = 1
      retry_join { leader_api_addr = "http://openbao-0.openbao-internal:8200" }
    }
    seal "transit" {}
    service_registration "kubernetes" {}
---
kind: PodDisruptionBudget
metadata: { name: openbao }
spec: { maxUnavailable: 1, selector: { matchLabels: { app: openbao } } }
---
kind: ServiceAccount
metadata: { name: openbao }
---
kind: Role
metadata: { name: labels }
rules: [{ apiGroups: [""], resources: [pods], verbs: [get, patch] }]
---
kind: RoleBinding
metadata: { name: labels }
roleRef: { kind: Role, name: labels }
subjects: [{ kind: ServiceAccount, name: openbao, namespace: prod }]
---
kind: Service
metadata: { name: openbao-internal }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: openbao } }
---
kind: Service
metadata: { name: openbao }
spec: { selector: { app: openbao }, ports: [{ name: http, port: 8200, targetPort: 8200 }] }
---
kind: Service
metadata: { name: openbao-active }
spec: { selector: { app: openbao, openbao-active: "true" }, ports: [{ name: http, port: 8200 }] }
---
kind: Service
metadata: { name: openbao-standby }
spec: { selector: { app: openbao, openbao-active: "false" }, ports: [{ name: http, port: 8200 }] }
---
# Source: openbao/templates/servers.yaml
kind: StatefulSet
metadata: { name: openbao, namespace: prod }
spec:
  serviceName: openbao-internal
  replicas: 3
  updateStrategy: { type: OnDelete }
  selector: { matchLabels: { app: openbao } }
  template:
    metadata: { labels: { component: server, app: openbao } }
    spec:
      serviceAccountName: openbao
      terminationGracePeriodSeconds: 10
      securityContext: { runAsNonRoot: true, runAsUser: 100, fsGroup: 1000 }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: openbao } } }
      containers:
        - name: openbao
          image: openbao/openbao:2.7.2
          command: [/bin/sh, -ec]
          args:
            - |
              cp /openbao/config/extraconfig-from-values.hcl /tmp/server.hcl
              [ -n "$HOSTNAME" ] && sed -Ei "s|HOSTNAME|${HOSTNAME?}|g" /tmp/server.hcl
              [ -n "$TRANSIT_ADDR" ] && sed -Ei "s|TRANSIT_ADDR|${TRANSIT_ADDR?}|g" /tmp/server.hcl
              docker-entrypoint.sh bao server -config=/tmp/server.hcl
          securityContext: { allowPrivilegeEscalation: false }
          resources: { requests: { memory: 256Mi } }
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: BAO_K8S_POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: BAO_K8S_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: BAO_ADDR, value: "http://127.0.0.1:8200" }
            - { name: BAO_API_ADDR, value: "http://$(POD_IP):8200" }
            - { name: BAO_CLUSTER_ADDR, value: "https://$(BAO_K8S_POD_NAME).openbao-internal:8201" }
          ports: [{ name: http, containerPort: 8200 }]
          readinessProbe: { exec: { command: [/bin/sh, -ec, bao status] } }
          lifecycle: { preStop: { exec: { command: [/bin/sh, -c, "sleep 5 && kill $(pidof bao)"] } } }
          volumeMounts: [{ name: data, mountPath: /openbao/data }, { name: config, mountPath: /openbao/config }]
      volumes: [{ name: config, configMap: { name: openbao-config } }]
  volumeClaimTemplates: [{ metadata: { name: data } }]
