package clusterwide_test

import (
	"testing"
)

func TestProviderNamespaces_DefaultInstallation(t *testing.T) {
	c := start(t, "excludedNamespaces={excluded}", "namespaceLabels.users={system:serviceaccount:storage:provisioner}")
	for _, name := range []string{"plain", "excluded", "local-path-storage", "gmp-system"} {
		c.createNamespace(t, name, "")
	}
	const volumeHelper = hostPath + "nodeName: gpu"
	c.await(t, 1, "reserved for other", pod("plain", "helper", volumeHelper), dryRun)
	c.await(t, 0, "gmp-system", "", "kubectl get configmap -n kube-public affinity-webhook-settings -o yaml")

	t.Run("add-ons reach reserved nodes", func(t *testing.T) {
		c.expect(t, 0, "created", pod("local-path-storage", "helper", volumeHelper), create)
		c.expect(t, 0, "created", pod("excluded", "helper", volumeHelper), create)
		c.expect(t, 0, "created", workload("DaemonSet", "gmp-system", "collector", toleratesAll), create)
		c.awaitNodes(t, "gmp-system", "collector", "general", "gpu", "spare")
		c.expect(t, 0, "", "", "affinityctl audit -A")
	})
	t.Run("installers can create a listed namespace", func(t *testing.T) {
		c.expect(t, 0, "created", "", "kubectl create clusterrolebinding add-ons --clusterrole=cluster-admin --user=eks:addon-manager")
		for _, installer := range []string{"eks:addon-manager", "system:addon-manager --as-group=system:masters", "system:serviceaccount:storage:provisioner"} {
			c.await(t, 0, "created", namespace("mount-s3", ""), dryRun+" --as="+installer)
		}

		// An installer with fewer permissions can still update a namespace that exists.
		c.expect(t, 0, "labeled", "", "kubectl label namespace gmp-system version=2 --as=developer")
	})
	t.Run("users cannot", func(t *testing.T) {
		c.expect(t, 0, "created", namespace("mine", ""), dryRun+" --as=developer")
		c.expect(t, 1, "providerNamespaces", namespace("mount-s3", ""), dryRun+" --as=developer")

		// OpenShift creates a requested project with this account and annotation.
		const openShift = "system:serviceaccount:openshift-apiserver:openshift-apiserver-sa"
		const project = "annotations: {openshift.io/requester: developer}"
		c.expect(t, 0, "created", "", "kubectl create clusterrolebinding projects --clusterrole=cluster-admin --user="+openShift)
		c.await(t, 0, "created", namespace("mine", project), dryRun+" --as="+openShift)
		c.expect(t, 1, "providerNamespaces", namespace("mount-s3", project), dryRun+" --as="+openShift)
	})
}
