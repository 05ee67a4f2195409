# For the Prometheus operator; not part of the kustomization, since it needs its types.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: hquorum
  labels: {app.kubernetes.io/name: hquorum}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: hquorum}
    # The other Services name the same pods, and would count them again.
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: DoesNotExist}
  endpoints:
    - {port: admin, path: /metrics, interval: 10s}
