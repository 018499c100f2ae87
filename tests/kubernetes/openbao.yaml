# Three nodes of OpenBao as the official Helm chart (0.29.2) installs them with `server.ha.enabled` and `server.ha.raft.enabled`.
# `cluster install` replaces IMAGE, and makes of this what Vault's chart (0.34.1) installs. Unlike the charts, it has no
# injector, and two variables that keep the servers from calling out.
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Namespace
    metadata: { name: openbao }

  - apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: openbao
      namespace: openbao
      labels: &chart
        { helm.sh/chart: openbao-0.29.2, app.kubernetes.io/name: openbao, app.kubernetes.io/instance: openbao,
          app.kubernetes.io/managed-by: Helm }

  # With this role the server labels its own pod as active or standby.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: { name: openbao-discovery-role, namespace: openbao, labels: *chart }
    rules: [{ apiGroups: [""], resources: [pods], verbs: [get, watch, list, update, patch] }]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: openbao-discovery-rolebinding, namespace: openbao, labels: *chart }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: openbao-discovery-role }
    subjects: [{ kind: ServiceAccount, name: openbao, namespace: openbao }]

  # With this one it reviews the tokens of pods that log in.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: { name: openbao-server-binding, labels: *chart }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator" }
    subjects: [{ kind: ServiceAccount, name: openbao, namespace: openbao }]

  - apiVersion: v1
    kind: ConfigMap
    metadata: { name: openbao-config, namespace: openbao, labels: *chart }
    data:
      extraconfig-from-values.hcl: |-
        ui = true

        listener "tcp" {
          tls_disable = 1
          address = "[::]:8200"
          cluster_address = "[::]:8201"
        }

        storage "raft" {
          path = "/openbao/data"
        }

        service_registration "kubernetes" {}

  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: openbao, namespace: openbao, labels: *chart }
    spec:
      maxUnavailable: 1
      selector:
        matchLabels: &server
          { app.kubernetes.io/name: openbao, app.kubernetes.io/instance: openbao, component: server }

  - apiVersion: v1
    kind: Service
    metadata: { name: openbao-internal, namespace: openbao, labels: { <<: *chart, openbao-internal: "true" } }
    spec: &service
      clusterIP: None
      publishNotReadyAddresses: true
      ports: [{ name: http, port: 8200, targetPort: 8200 }, { name: https-internal, port: 8201, targetPort: 8201 }]
      selector: *server
  - apiVersion: v1
    kind: Service
    metadata: { name: openbao, namespace: openbao, labels: *chart }
    spec: { <<: *service, clusterIP: "" }
  - apiVersion: v1
    kind: Service
    metadata: { name: openbao-active, namespace: openbao, labels: { <<: *chart, openbao-active: "true" } }
    spec: { <<: *service, clusterIP: "", selector: { <<: *server, openbao-active: "true" } }
  - apiVersion: v1
    kind: Service
    metadata: { name: openbao-standby, namespace: openbao, labels: *chart }
    spec: { <<: *service, clusterIP: "", selector: { <<: *server, openbao-active: "false" } }

  - apiVersion: apps/v1
    kind: StatefulSet
    metadata:
      name: openbao
      namespace: openbao
      labels: { app.kubernetes.io/name: openbao, app.kubernetes.io/instance: openbao, app.kubernetes.io/managed-by: Helm }
    spec:
      serviceName: openbao-internal
      replicas: 3
      podManagementPolicy: OrderedReady
      updateStrategy: { type: OnDelete }
      selector: { matchLabels: *server }
      template:
        metadata: { labels: { <<: *server, helm.sh/chart: openbao-0.29.2 } }
        spec:
          serviceAccountName: openbao
          terminationGracePeriodSeconds: 10
          securityContext:
            { runAsNonRoot: true, runAsUser: 100, runAsGroup: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: *server } }
          containers:
            - name: openbao
              image: IMAGE
              imagePullPolicy: IfNotPresent
              command: [/bin/sh, -ec]
              args:
                - |
                  cp /openbao/config/extraconfig-from-values.hcl /tmp/storageconfig.hcl
                  sed -Ei "s|HOST_IP|$HOST_IP|g; s|POD_IP|$POD_IP|g; s|HOSTNAME|$HOSTNAME|g" /tmp/storageconfig.hcl
                  /usr/local/bin/docker-entrypoint.sh bao server -config=/tmp/storageconfig.hcl
              securityContext: { allowPrivilegeEscalation: false }
              env:
                - { name: HOST_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
                - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
                - { name: BAO_K8S_POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
                - { name: BAO_K8S_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
                - { name: BAO_ADDR, value: "http://127.0.0.1:8200" }
                - { name: BAO_API_ADDR, value: "http://$(POD_IP):8200" }
                - { name: SKIP_CHOWN, value: "true" }
                - { name: SKIP_SETCAP, value: "true" }
                - { name: HOSTNAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
                - { name: BAO_CLUSTER_ADDR, value: "https://$(HOSTNAME).openbao-internal:8201" }
                - { name: HOME, value: /home/openbao }
                - { name: CHECKPOINT_DISABLE, value: "1" }
                - { name: AWS_EC2_METADATA_DISABLED, value: "true" }
              ports:
                - { name: http, containerPort: 8200 }
                - { name: https-internal, containerPort: 8201 }
                - { name: http-rep, containerPort: 8202 }
              readinessProbe:
                exec: { command: [/bin/sh, -ec, bao status -tls-skip-verify] }
                initialDelaySeconds: 5
                periodSeconds: 5
                failureThreshold: 2
                timeoutSeconds: 3
              lifecycle: { preStop: { exec: { command: [/bin/sh, -c, sleep 5 && kill -SIGTERM $(pidof bao)] } } }
              volumeMounts:
                - { name: data, mountPath: /openbao/data }
                - { name: config, mountPath: /openbao/config }
                - { name: home, mountPath: /home/openbao }
          volumes: [{ name: config, configMap: { name: openbao-config } }, { name: home, emptyDir: {} }]
      volumeClaimTemplates:
        - metadata: { name: data }
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
