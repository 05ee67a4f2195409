# For clients that want one address. HBase gets the names of all members instead, so that a
# session can move: they are in configmap.yaml.
apiVersion: v1
kind: Service
metadata:
  name: hquorum
  labels: {app.kubernetes.io/name: hquorum}
spec:
  selector: {app.kubernetes.io/name: hquorum}
  ports:
    - {name: client, port: 2181, targetPort: client}
    - {name: admin, port: 8080, targetPort: admin}
---
# For the dashboard and the HTTP API. Each member numbers its events itself, so a client should stay
# with one. The Service above has no affinity, because a session must be able to leave a hung member.
apiVersion: v1
kind: Service
metadata:
  name: hquorum-http
  labels: {app.kubernetes.io/name: hquorum, app.kubernetes.io/component: http}
spec:
  sessionAffinity: ClientIP
  selector: {app.kubernetes.io/name: hquorum}
  ports:
    - {name: admin, port: 8080, targetPort: admin}
---
# The names of the members.
apiVersion: v1
kind: Service
metadata:
  name: hquorum-peers
  labels: {app.kubernetes.io/name: hquorum, app.kubernetes.io/component: peers}
spec:
  clusterIP: None
  # No member is ready before it has met the others, and a read-only one is still of use.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: hquorum}
  ports:
    - {name: client, port: 2181, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
