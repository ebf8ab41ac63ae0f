package clusterwide_test

import (
	"fmt"
	"testing"
)

// unlistedOperator is the CRD of an operator that the chart value ownerKinds does not list.
const unlistedOperator = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: streams.example.com},
spec: {group: example.com, scope: Namespaced, names: {kind: Stream, plural: streams},
versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`

// checkFeedback checks the warnings that the author of a class or of an operator's resource gets, and that status
// accepts what is harmless. The cluster must be healthy, and platformNamespaces.all must inject. The warnings fail
// open, so the test waits for them.
func (c cluster) checkFeedback(t *testing.T) {
	const green = "^No problems found[.;]"
	c.createNamespace(t, "feedback", "")

	t.Run("the class of an operator's resource", func(t *testing.T) {
		const (
			database = `{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, spec: {instances: 1, storage: {size: 1Gi}},
metadata: {namespace: feedback, name: db, annotations: {affinity.cozystack.io/class: %s}}}`
			annotate = "kubectl annotate --overwrite -n feedback clusters.postgresql.cnpg.io db affinity.cozystack.io/class="
		)
		c.await(t, 0, `^Warning: Cluster feedback/db: its Pods will be denied: AffinityClass "sprae" not found.*class=spare`, fmt.Sprintf(database, "sprae"), dryRun)
		c.await(t, 0, `^Warning: Cluster feedback/db: .*reserved`, fmt.Sprintf(database, "gpu"), dryRun)
		c.expect(t, 0, "^cluster.postgresql.cnpg.io/db created$", fmt.Sprintf(database, "general"), create)

		c.createOwnedPod(t, "postgresql.cnpg.io/v1", "Cluster", "clusters.postgresql.cnpg.io", "db", "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]")
		c.expect(t, 0, "created", `{apiVersion: v1, kind: PersistentVolume, metadata: {name: feedback}, spec: {capacity: {storage: 1Gi},
accessModes: [ReadWriteOnce], local: {path: /data}, claimRef: {namespace: feedback, name: data},
nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [general]}]}]}}}}`, create)
		c.expect(t, 0, "created", `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: feedback, name: data},
spec: {accessModes: [ReadWriteOnce], volumeName: feedback, resources: {requests: {storage: 1Gi}}}}`, create)
		c.await(t, 0, `^Warning: claims that are bound to a volume .*: 1 \(for names, run affinityctl impact -f FILE\)`, "", annotate+"spare --dry-run=server")
		c.expect(t, 1, "Claim data is bound to volume feedback", fmt.Sprintf(database, "spare"), "affinityctl impact -f -")
		c.expect(t, 0, "deleted", "", "kubectl delete -n feedback clusters.postgresql.cnpg.io/db pod/db-0")
	})
	t.Run("an edit of a class that leaves a taint untolerated", func(t *testing.T) {
		const class = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: anywhere},
spec: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}], %s}}`
		const prefersGPU = "preferredNodeSelectorTerms: [{weight: 1, preference: {matchExpressions: [{key: pool, operator: In, values: [gpu]}]}}]"
		c.expect(t, 0, "^affinityclass.cozystack.io/anywhere created$", fmt.Sprintf(class, ""), "kubectl apply -f -")
		c.await(t, 0, "^Warning: .*preference has no effect.*gpu:NoSchedule", fmt.Sprintf(class, prefersGPU), "kubectl apply -f - --dry-run=server")
		c.expect(t, 0, "deleted", "", "kubectl delete affinityclass anywhere")
	})
	t.Run("status accepts an empty pool and an unlisted operator", func(t *testing.T) {
		const batch = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: batch}, spec: {nodeSelector: {pool: batch}, scalesFromZero: true}}"
		c.expect(t, 0, "^affinityclass.cozystack.io/batch created$", batch, create)
		c.expect(t, 0, "created", unlistedOperator, create)
		c.await(t, 0, "created", "{apiVersion: example.com/v1, kind: Stream, metadata: {namespace: feedback, name: clicks}}", create)
		c.createOwnedPod(t, "example.com/v1", "Stream", "streams", "clicks", "")
		c.await(t, 0, green+".* Note: the server may not read .*Stream.example.com", "", "affinityctl status")

		c.annotateUnreadable(t, "feedback", "stream/clicks", "spare")
		c.expect(t, 1, "Problem: .* does not reach the Pods", "", "affinityctl status")
		c.expect(t, 0, "deleted", "", "kubectl delete -n feedback stream/clicks pod/clicks-0 affinityclass/batch")
	})
	t.Run("adopt sets the inject label", func(t *testing.T) {
		c.createNamespace(t, "adopted", "")
		c.expect(t, 0, "is in mode deny, with injection", "", "affinityctl adopt adopted --inject --apply")
		c.expect(t, 0, "^true$", "", `kubectl get namespace adopted -o jsonpath={.metadata.labels.affinity\.cozystack\.io/inject}`)
	})
}

// createOwnedPod stands in for an operator. It creates the Pod NAME-0 of a resource in the namespace feedback.
func (c cluster) createOwnedPod(t *testing.T, apiVersion, kind, resource, name, spec string) {
	t.Helper()
	_, uid := c.run(t, "", fmt.Sprintf("kubectl get -n feedback %s %s -o jsonpath={.metadata.uid}", resource, name))
	metadata := fmt.Sprintf("%s-0, ownerReferences: [{apiVersion: %s, kind: %s, name: %[1]s, uid: %[4]q, controller: true}]", name, apiVersion, kind, uid)
	c.expect(t, 0, "created", pod("feedback", metadata, spec), create)
}
