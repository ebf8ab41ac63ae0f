package tasks_test

import (
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// poolNodes returns two nodes of a pool. Only the first has fast disks, and is in the zone of the example's volume.
func poolNodes(pool string) []controlplane.NodeSpec {
	taints := []corev1.Taint{{Key: "dedicated", Value: pool, Effect: corev1.TaintEffectNoSchedule}}
	return []controlplane.NodeSpec{
		{Name: pool + "-1", Taints: taints, Labels: map[string]string{"pool": pool, corev1.LabelTopologyZone: "dc1", "disk": "ssd"}},
		{Name: pool + "-2", Taints: taints, Labels: map[string]string{"pool": pool, corev1.LabelTopologyZone: "dc2"}},
	}
}

func TestGuides_StartFromSelectors(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, append(poolNodes("web"), controlplane.NodeSpec{Name: "general", Labels: map[string]string{"disk": "ssd", corev1.LabelTopologyZone: "dc1"}}))
	chart, err := filepath.Abs("testdata/charts/placed")
	if err != nil {
		t.Fatal(err)
	}
	admin.succeed("ln -s " + chart + " blog")
	setUpExample(admin, "selectors")

	const awaitRollouts = "kubectl rollout status deployments,statefulsets,daemonsets -n store"
	const runJob = "kubectl delete jobs --all -n store --cascade=foreground; kubectl create job report -n store --from=cronjob/report"
	const pods = "kubectl get pods -n store -o json | jq -r "
	// expectPods checks the pool and the constraints of every Pod. A Pending Pod has no pool.
	expectPods := func(pool, ofDatabase string) {
		t.Helper()
		admin.succeed(awaitRollouts + "; " + runJob)
		admin.expect(pods+`'[.items[] | [.metadata.labels.app, (.spec.nodeName // "none" | split("-")[0]), (.spec.nodeSelector // {} | to_entries[] | .key + "=" + .value),
			([.spec.tolerations[] | select(.key | startswith("node.kubernetes.io") | not) | .key + "=" + .value] | sort[])] | join(" ")] | sort[]'`,
			strings.ReplaceAll(`blog POOL pool=POOL dedicated=POOL
cache POOL pool=POOL dedicated=POOL
cache POOL pool=POOL dedicated=POOL
db POOL `+ofDatabase+`dedicated=POOL
front POOL pool=POOL dedicated=POOL
front POOL pool=POOL dedicated=POOL
report POOL pool=POOL dedicated=POOL
search POOL disk=ssd pool=POOL dedicated=POOL
worker POOL pool=POOL dedicated=POOL spot=
`, "POOL", pool))
		admin.expect(pods+`'.items[] | select(.metadata.labels.app == "cache") | .spec.nodeName' | sort | xargs`, pool+"-1 "+pool+"-2\n")
	}
	expectPods("web", "") // the database selects the pool by node affinity

	// 1. Convert the workloads. Until then, they are no problem.
	prepare, rest := splitAt(t, section(t, "docs/guides/migrate.md", "## Start from your selectors"), "Apply the patch")
	convert, finish := splitAt(t, rest, "If Flux")
	admin.follow(prepare)
	admin.await("affinityctl status")
	admin.expect("affinityctl classes web -o json | jq -r '.byHand[].object.name' | xargs", "blog cache db front report search worker\n")
	admin.expect("affinityctl why deployment/blog -n store | grep -o 'through its Helm chart'", "through its Helm chart\n")
	for _, workload := range []string{"deployment/front", "statefulset/db", "daemonset/cache", "cronjob/report", "deployment/search"} {
		admin.follow(strings.Replace(convert, "workload=deployment/front", "workload="+workload, 1))
		admin.succeed(awaitRollouts)
	}

	convertNodeAgents(admin, convert)

	// 2. A workload that only names the class blocks its edit, and the first fix converts it.
	const edit = `kubectl patch affinityclass web --type=merge -p '{"spec":{"nodeSelector":{"pool":"large"},"tolerations":[{"key":"dedicated","value":"large","effect":"NoSchedule"}]}}'`
	const check = edit + " --dry-run=client -o yaml | affinityctl impact -f -"
	addNodes(t, cp, poolNodes("large"))
	admin.succeed("kubectl annotate deployment worker -n store affinity.cozystack.io/class=web")
	admin.succeed(`patch=$(` + check + ` -o json | jq -er '.conclusions[] | select(.object.name == "worker") | .fixes[0].patch')
		kubectl patch deployment worker -n store --type=merge -p "$patch"`)

	admin.save("blog-values.yaml", "{}") // the release had no other values
	admin.follow(finish)
	expectPods("web", "pool=POOL ")

	// 3. Replace the pool with one that has another label and another taint. As docs/guides/replace-class.md says, the check
	// fails only for the DaemonSet that loses the old nodes.
	admin.expect(check+` -o json 2>/dev/null | jq -r '.conclusions[] | select(.severity == "problem") | .object.name'`, "cache\n")
	admin.succeed(edit)
	admin.await(`kubectl run probe -n store --image=nginx --annotations=affinity.cozystack.io/class=web --dry-run=server -o jsonpath={.spec.nodeSelector.pool} 2>/dev/null | grep -x large`)
	admin.succeed("kubectl rollout restart daemonsets,deployments,statefulsets -n store")
	expectPods("large", "pool=POOL ")
	admin.await("kubectl get nodes -l pool=web -o yaml | affinityctl impact --delete -f -")
	admin.await("affinityctl status")
}

// convertNodeAgents runs the guide's commands for two node agents, whose Pods the server does not see. One names the class
// already. Both tolerate every taint, so one that lost its selector would gain a node.
func convertNodeAgents(admin clusterShell, commands string) {
	for name, annotations := range map[string]string{"unnamed": "", "named": "affinity.cozystack.io/class: web"} {
		admin.succeed(`echo '{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: ` + name + `, annotations: {` + annotations + `}},
			spec: {selector: {matchLabels: {agent: ` + name + `}}, template: {metadata: {labels: {agent: ` + name + `}},
			spec: {hostNetwork: true, nodeSelector: {pool: web}, tolerations: [{operator: Exists}], containers: [{name: c, image: nginx}]}}}}' |
			kubectl apply -n store -f -`)
		awaitRollout := "kubectl rollout status daemonset " + name + " -n store"
		admin.succeed(awaitRollout)
		admin.follow(strings.Replace(commands, "workload=deployment/front", "workload=daemonset/"+name, 1))
		admin.succeed(awaitRollout)

		admin.expect("kubectl get pods -n store -l agent="+name+" -o custom-columns=NODE:.spec.nodeName --no-headers | sort | xargs", "web-1 web-2\n")
		admin.expect("affinityctl why daemonset/"+name+" -n store -o json | jq .byHand", "null\n")
		admin.succeed("kubectl delete daemonset " + name + " -n store --cascade=foreground")
	}
}
