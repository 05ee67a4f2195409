apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hquorum
  labels: {app.kubernetes.io/name: hquorum}
spec:
  serviceName: hquorum-peers
  replicas: 3
  # They need each other to become ready. rollout.yaml makes an update safe all the same.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app.kubernetes.io/name: hquorum}
  template:
    metadata:
      labels: {app.kubernetes.io/name: hquorum}
    spec:
      automountServiceAccountToken: false
      # Services of this name would set HQUORUM_… too.
      enableServiceLinks: false
      # Longer than --drain-timeout, and what etcd needs to close.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: hquorum}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: hquorum}
      containers:
        - name: hquorum
          image: hquorum
          args: [serve]
          env:
            - name: HQUORUM_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: HQUORUM_DATA_DIR
              value: /var/lib/hquorum
            - name: HQUORUM_MEMBERS
              value: hquorum-0.hquorum-peers,hquorum-1.hquorum-peers,hquorum-2.hquorum-peers
            - name: HQUORUM_SECRET_FILE
              value: /etc/hquorum/secret
            - name: HQUORUM_ADMIN_LISTEN
              value: 0.0.0.0:8080
            # Connections come from nodes and proxies, many from one address.
            - name: HQUORUM_MAX_CLIENT_CNXNS
              value: "0"
            - name: HQUORUM_LOG_FORMAT
              value: json
          ports:
            - {name: client, containerPort: 2181}
            - {name: peer, containerPort: 2380}
            - {name: admin, containerPort: 8080}
          # Ten minutes to meet the others, of whom one may wait for its node or volume.
          startupProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 120
          # It answers as long as the process lives: etcd being away is no reason to restart.
          livenessProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/hquorum}
            - {name: secret, mountPath: /etc/hquorum, readOnly: true}
      volumes:
        # You make it once: docs/kubernetes.md has the command.
        - name: secret
          secret: {secretName: hquorum, defaultMode: 288}  # 0440
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
