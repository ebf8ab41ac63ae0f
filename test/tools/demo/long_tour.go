package main

import "github.com/cozystack/affinityclass/test/framework/platform"

// longTour shows Flux releases, tenants and binary affinity.
func longTour() tour {
	labelledOnly := platform.Options{Values: []string{platform.LabelledOnly}}
	return tour{nodes: nodes(), installation: labelledOnly, needsFlux: true, suggestions: longSuggestions, steps: []step{
		injectionStep(), nodesStep(), releaseStep(), correctChartStep(), incorrectChartStep(),
		missingClassStep(), retryStep(), ownerClassStep(), operatorStep(), failedReleaseStep(),
		tenantStep(), classChoiceStep(), allowedClassesStep(), twoZoneClassStep(), classChangeStep(), classInUseStep(),
		binaryAffinityStep(), checkStep(), inspectStep(),
	}}
}

const longSuggestions = `
Without -values, this tour applies classes only in labelled namespaces.
The short tour has the chart's default values.

Three things to try in test/tools/demo/manifests:

  # Switch the denied application to a correct chart. Its Pods start in dc1.
  kubectl patch helmrelease proxy -n shop --type merge \
    -p '{"spec":{"chart":{"spec":{"chart":"web"}}}}'

  # Try to edit a selector. It is rejected, because HelmReleases hold a copy.
  kubectl patch affinityclass dc1 --type merge \
    -p '{"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc2"}}}'

  # Check a chart rendered for dc1 against class dc2. It is denied.
  helm template web ../../../../charts/examples/web -f values/dc1.yaml \
    | affinityctl check -f - --classes class-dc2.yaml --class dc2
`

func injectionStep() step {
	return step{"Give a namespace its own default class", []action{
		change("The class dc1 names the nodes of a zone. Namespace team has it as default.",
			"kubectl apply -f class-dc1.yaml -f team.yaml", shows("dc1 created", "namespace/team created")),
		change("", "kubectl create deployment hello -n team --image=nginx --replicas=2", shows("hello created")),
		observe("The Deployment says nothing about nodes, but its Pods get the class.",
			"kubectl get pods -n team -o custom-columns-file=where.columns", rows(2, "hello-", "Running", " dc1-")),
	}}
}

func ownerClassStep() step {
	return step{"A workload names its own class", []action{
		change("An annotation on the first Deployment replaces the default of its namespace.",
			"kubectl annotate deployment hello -n team affinity.cozystack.io/class=dc2", shows("annotated")),
		change("Running Pods never move by themselves, so replace them.",
			"kubectl rollout restart deployment hello -n team", shows("restarted")),
		observe("The new Pods run in dc2.",
			"kubectl get pods -n team -o custom-columns-file=where.columns", rows(2, "hello-", "Running", " dc2-")),
	}}
}

func nodesStep() step {
	return step{"Nodes and classes", []action{
		observe("There are two datacenters with three nodes each. One node has a GPU, and one has a taint.",
			"kubectl get nodes -o custom-columns-file=nodes.columns",
			rows(6, "dc"), shows("dc1-c   dc1    1", "dedicated")),
		observe("Users choose a class by name, like a StorageClass.",
			"kubectl get affinityclasses", rows(1, "dc1", "topology.kubernetes.io/zone=dc1")),
	}}
}

func releaseStep() step {
	return step{"Without injection, a Flux release passes the class to its chart", []action{
		change("This namespace has only the label affinity.cozystack.io/enforce=deny. The webhook validates its Pods, but does not add a class to them.",
			"kubectl apply -f shop.yaml", shows("namespace/shop created")),
		observe("A new namespace accepts Pods once its default ServiceAccount exists.",
			"kubectl wait --for=create serviceaccount/default -n shop", shows("condition met")),
		change("The application is a HelmRelease that names its class in an annotation. The webhook adds a class label and passes the node selector to the chart in the value _scheduling.",
			"kubectl apply -f release-web.yaml", shows("helmrelease.helm.toolkit.fluxcd.io/web created")),
		observe("Every Pod of this release must now be restricted to the nodes of dc1.",
			"kubectl get helmreleases -n shop -L apps.cozystack.io/affinity-class", rows(1, "web", "dc1")),
	}}
}

func correctChartStep() step {
	return step{"A chart that uses its class runs in dc1", []action{
		observe("Flux's helm-controller installs the chart and waits until it is ready.",
			"kubectl wait --for=condition=Ready helmrelease/web -n shop --timeout=90s", shows("condition met")),
		observe("The chart has two hook Jobs: one runs before the install and one after it.",
			"kubectl get jobs -n shop", rows(2, "web-", "Complete", "1/1")),
		observe("The webhook follows each Pod's owners to the release, then admits and labels the Pod. That includes the hook Pods.",
			"kubectl get pods -n shop -L apps.cozystack.io/affinity-class", rows(5, "web-", " dc1")),
		observe("The real scheduler placed all of them on nodes in dc1.",
			"kubectl get pods -n shop \\\n  -o custom-columns=POD:.metadata.name,NODE:.spec.nodeName", rows(5, " dc1-")),
	}}
}

func operatorStep() step {
	return step{"Pods that an operator creates directly are validated too", []action{
		observe("The database Pods are owned by a Cluster resource, which the release deployed.",
			"kubectl get pods -n shop -l cnpg.io/podRole=instance \\\n  -o custom-columns-file=owners.columns",
			rows(3, "db-", "Cluster", " dc2-")),
		observe("They have the class label of that release. None runs on the tainted node.",
			"kubectl get pods -n shop -l cnpg.io/cluster=db \\\n  -L apps.cozystack.io/affinity-class", rows(4, "db-", " dc2")),
	}}
}

func checkStep() step {
	return step{"Check manifests before you apply them", []action{
		observe("affinityctl runs the same code as the webhook. It accepts the correct chart, including its hooks.",
			"helm template web "+examples+"/web -f values/dc1.yaml \\\n"+
				"  | affinityctl check -f - -n shop --classes class-dc1.yaml --class dc1",
			shows("Deployment shop/web ", "Job shop/web-prepare", "Job shop/web-check", "The check passes: 3 objects are allowed.")),
		observe("For the incorrect chart, it prints the webhook's message and exits with status 1.",
			"helm template proxy "+examples+"/forgetful -f values/dc1.yaml \\\n"+
				"  | affinityctl check -f - -n shop --classes class-dc1.yaml --class dc1",
			shows("The check fails: 1 object would be denied, 2 are allowed.", "Deployment shop/proxy ", "cause: "+needsZone, "fix: ")).exits(1),
	}}
}

// examples is the path of the example charts, relative to the manifests directory.
const examples = "../../../../charts/examples"
