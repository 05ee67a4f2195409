# Members reach each other. Clients are the pods of HBase and HDFS beside them, by the usual
# label, and those labelled hquorum-client=true in any namespace; those labelled
# hquorum-admin=true (Prometheus) see the admin port. Probes come from the node, which a
# policy does not keep out.
#
# This policy does not limit outgoing connections. If HBase's pods have a policy of their own, it
# must admit hquorum to ports 16000 and 16010 of masters, and 16020 and 16030 of region servers.
# It must also admit hquorum to TCP port 4 of both. Nothing listens there, and only that refusal
# proves that a pod has no sidecar, so that hquorum may end a crashed server's session early.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hquorum
  labels: {app.kubernetes.io/name: hquorum}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: hquorum}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: hquorum}
      ports:
        - {protocol: TCP, port: peer}
    - from:
        - podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [hbase, hdfs]}
        - namespaceSelector: {}
          podSelector:
            matchLabels: {hquorum-client: "true"}
      ports:
        - {protocol: TCP, port: client}
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {hquorum-admin: "true"}
      ports:
        - {protocol: TCP, port: admin}
