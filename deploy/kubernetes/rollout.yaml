# Keeps a rolling update from taking a member while another one is down. The StatefulSet's
# controller ignores the disruption budget, and with Parallel it also ignores pods with a lower
# number. It tries again, and goes on when all members are ready. Scaling down is not affected.
# These two objects belong to no namespace, and serve the quorums of all namespaces. Never
# delete them: an API server then stops updating this policy's view of StatefulSets until it restarts.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: hquorum-rollout
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: hquorum}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  variables:
    # The status names the new revision only after the first pod is gone, so it cannot tell an update.
    - name: updated
      expression: >-
        int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.spec.replicas &&
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
    - name: ready
      expression: oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  validations:
    # The controller makes no dry runs. One in its name shows whether the view is current: see docs/kubernetes.md.
    - expression: "!variables.updated || !request.dryRun"
      messageExpression: "'the guard was working at ' + params.metadata.annotations.checked"
      message: the guard does not see the annotation "checked"
    - expression: >-
        !variables.updated || !variables.ready || params.status.readyReplicas >= params.spec.replicas
      message: another member of the quorum is down, so the update waits for it
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: hquorum-rollout
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: hquorum-rollout
  paramRef: {name: hquorum, parameterNotFoundAction: Allow}
  validationActions: [Deny]
