// Package install tests installing and upgrading the chart with Helm on a real API server and
// controller manager. Helm runs as a user who is cluster-admin only through a ClusterRoleBinding,
// and the chart is installed as it is, without a post-renderer.
//
// There are no nodes, so these parts are stand-ins:
//
//   - The kubelet: the test runs one real server process with the Deployment's arguments, volumes
//     and ServiceAccount. Only its listen addresses differ.
//   - The Service network: the API server reaches the Service through an egress proxy that forwards
//     to that process. It still verifies the Service's name against the chart's caBundle.
//   - cert-manager: the test installs minimal CRDs, issues the Certificate and injects the CA.
//     `make e2e-certmanager` tests the chart with cert-manager's real controllers.
//
// testdata/affinity-webhook-COMMIT.tgz is the output of `helm package` for the chart of the previous release.
package install
