// Package kubernetes tests the manifests of deploy/kubernetes on a Kubernetes cluster of four
// nodes. The nodes are Linux namespaces on this machine, which ./cluster and ./node create. Each
// test has its own quorum in its own Kubernetes namespace, with a client that writes all the time.
// Tests run in parallel, unless they measure time or disturb the whole cluster.
package kubernetes
