# A base for Kustomize: three servers on an etcd or PD that exists. docs/kubernetes.md has your own file.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes
patches:
  - path: statefulset.yaml
