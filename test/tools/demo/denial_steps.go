package main

// This file holds the demo steps in which the webhook denies a Pod or a HelmRelease.

// The webhook's messages for a missing node selector and a missing class. affinityctl must print
// the same ones.
const (
	needsZone = `it lacks nodeSelector topology.kubernetes.io/zone=dc1 of class "dc1"`
	noClass   = `AffinityClass "dc2" not found`
)

func incorrectChartStep() step {
	return step{"A chart that omits the node selector is denied", []action{
		change("This application also uses dc1. Its chart sets the node selector on its hooks, but not on its Deployment.",
			"kubectl apply -f release-proxy.yaml", shows("proxy created")),
		observe("The Deployment is admitted, but its Pods are denied. The ReplicaSet reports that in an Event.",
			"kubectl get events -n shop --field-selector reason=FailedCreate",
			rows(1, "Warning", "FailedCreate", "replicaset/proxy-", "Error creating: admission webhook", needsZone)),
		observe("The HelmRelease gets the same Event, because that is where Flux users look.",
			"kubectl events -n shop --for helmrelease/proxy", shows("ContractBroken", "HelmRelease/proxy", needsZone)),
		observe("This is the full message:",
			"kubectl get events -n shop -o jsonpath='{.items[0].message}' \\\n"+
				"  --field-selector reason=ContractBroken,involvedObject.kind=HelmRelease",
			shows("Pod shop/proxy-", needsZone, "affinity.cozystack.io/delivery=pod on HelmRelease proxy")),
		observe("The Deployment has no Pods. The first application is not affected.",
			"kubectl get deployments -n shop", rows(2), shows("web     3/3", "proxy   0/2")),
	}}
}

func missingClassStep() step {
	return step{"A missing class causes a retryable conflict", []action{
		change("This database has a label for class dc2, which does not exist yet. An older tool wrote the label directly. A release that named a missing class in its annotation would be denied immediately.",
			"kubectl apply -f release-db.yaml", shows("db created")),
		observe("The database operator starts with a Job, whose Pod is denied.",
			"kubectl get events -n shop \\\n  --field-selector reason=FailedCreate,involvedObject.name=db-1-initdb",
			rows(1, "job/db-1-initdb", noClass)),
		observe("An Event on the HelmRelease names the application and the fix:",
			"kubectl get events -n shop -o jsonpath='{.items[0].message}' \\\n"+
				"  --field-selector reason=ClassNotFound,involvedObject.kind=HelmRelease",
			shows("Pod shop/db-1-initdb-", "(Postgres db): "+noClass, "create")),
		observe("The status is 409 Conflict, because a retry may succeed. A dry run of a single Pod shows it.",
			"kubectl create --dry-run=server -f db-pod.yaml", shows("(Conflict)", noClass)).exits(1),
	}}
}

func retryStep() step {
	return step{"Once the class exists, the retry succeeds", []action{
		change("The admin creates the class.",
			"kubectl apply -f class-dc2.yaml", shows("affinityclass.cozystack.io/dc2 created")),
		observe("The database needs no change. The Job controller retries with exponential backoff.",
			"kubectl wait --for=condition=Complete job/db-1-initdb -n shop --timeout=90s", shows("condition met")),
		observe("The operator then creates the database instances.",
			"kubectl get clusters.postgresql.cnpg.io -n shop", rows(1, "db", "Cluster in healthy state")),
	}}
}

func failedReleaseStep() step {
	return step{"Meanwhile, the release with the incorrect chart has failed", []action{
		observe("Flux waits for the Deployment until the release's timeout.",
			"kubectl wait --for=condition=Ready=False helmrelease/proxy -n shop", shows("condition met")),
		observe("The Ready condition reports only the timeout. The Event shown earlier gives the cause.",
			`kubectl get helmrelease proxy -n shop \
  -o jsonpath='{.status.conditions[?(@.type=="Ready")].message}'`,
			shows("Helm install failed for release shop/proxy with chart forgetful@")),
	}}
}
