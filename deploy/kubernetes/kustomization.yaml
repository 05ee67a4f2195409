# A base for Kustomize: docs/kubernetes.md has the file that names your image and namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# rollout.yaml is left out on purpose: it must outlive every installation.
resources:
  - configmap.yaml
  - services.yaml
  - statefulset.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml
# Yours replaces this one.
namespace: default
# Unlike replacements, vars are resolved after your own file has set the namespace.
vars:
  - name: NAMESPACE
    objref: {apiVersion: v1, kind: Service, name: hquorum-peers}
    fieldref: {fieldPath: metadata.namespace}
configurations:
  - references.yaml
