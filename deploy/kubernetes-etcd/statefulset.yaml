apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hquorum
spec:
  template:
    spec:
      containers:
        - name: hquorum
          # Further options, such as HQUORUM_ETCD_CACERT.
          envFrom:
            - configMapRef: {name: hquorum-etcd}
          env:
            - {name: HQUORUM_MEMBERS, $patch: delete}
            - {name: HQUORUM_SECRET_FILE, $patch: delete}
            # Named here, so that no pod starts as a quorum of its own if the key is missing.
            - name: HQUORUM_ETCD_ENDPOINTS
              valueFrom: {configMapKeyRef: {name: hquorum-etcd, key: HQUORUM_ETCD_ENDPOINTS}}
            # The servers reach each other at the port that the network policy admits.
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: HQUORUM_RELAY_LISTEN
              value: "[$(POD_IP)]:2380"
      volumes:
        # Certificates and the password for etcd, if it needs any. They appear in /etc/hquorum.
        - name: secret
          secret: {secretName: hquorum-etcd, optional: true}
  # For the history, and for the note by which a server recognises a restored etcd.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}
