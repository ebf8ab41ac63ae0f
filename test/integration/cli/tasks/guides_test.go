package tasks_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const (
	developersGuide = "docs/guides/developers.md"
	tenantsGuide    = "docs/guides/tenants.md"

	// walkthroughs has the commands for the tasks that the guides describe only in words.
	walkthroughs = "test/integration/cli/tasks/testdata/guides/"
)

// The guides share a cluster, and each has its own namespace.
func TestGuides_WorkOnControlPlane(t *testing.T) {
	t.Parallel()
	admin := newShell(t, "")
	apiServerFlags := []string{
		"--enable-admission-plugins=PodNodeSelector",
		"--audit-policy-file=" + filepath.Join(admin.dir, "config/samples/tools/audit-policy.yaml"),
		"--audit-log-path=" + filepath.Join(admin.dir, "audit.log"),
	}
	cp := controlplane.ForTest(t, controlplane.Options{Flags: map[string][]string{controlplane.APIServer: apiServerFlags}})
	admin = admin.adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, guideNodes(t))

	t.Run("developers", func(t *testing.T) { followDevelopersGuide(admin.in(t)) })
	for _, name := range []string{"auditors", "migrate", "policy-in-git", "replace-class"} {
		t.Run(name, func(t *testing.T) {
			page := "docs/guides/" + name + ".md"
			requireRecommendedInstallation(t, page)
			setUpExample(admin.in(t), name)
			admin.in(t).keepingPodSecurity(func() { admin.in(t).follow(textFrom(t, page, "## ")) })
		})
	}
	// No Pod may be denied while its class is edited or replaced.
	admin.expect("kubectl get events -n reports --field-selector reason=FailedCreate -o name", "")

	admin.follow(section(t, "docs/guides/charts.md", "## Render with a class without Flux"))
}

// followDevelopersGuide follows the sections that need only the edit role as a user who has that role.
// The reader installs nothing, and the first section shows the policy of the namespace.
func followDevelopersGuide(admin clusterShell) {
	t := admin.t
	setUpExample(admin, "developers")
	kubeconfig, err := admin.server.Kubeconfig("developer", "developer", "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	developer := newShell(t, kubeconfig)
	for _, heading := range []string{"## List the classes", "## Choose a class"} {
		developer.follow(section(t, developersGuide, heading))
	}
	developer.follow(readPage(t, walkthroughs+"denied.md"))

	withNodeAccess, withEditRole := splitAt(t, section(t, developersGuide, "## Why a Pod is Pending"), "### With only the edit role")
	admin.follow(withNodeAccess)
	developer.follow(withEditRole)
}

// Each part starts without classes. The guide to the whole cluster comes last, because it changes
// the chart values.
func TestGuides_READMESamplesAndWholeCluster(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, "README.md"))

	// This guide asks for a node and CloudNativePG, for which pgop stands in.
	const databaseGuide = "docs/guides/database.md"
	requireRecommendedInstallation(t, databaseGuide)
	addNodes(t, cp, []controlplane.NodeSpec{{Name: "node-1"}, {Name: "node-2"}})
	if err := charts.RunOperator(t.Context(), cp); err != nil {
		t.Fatal(err)
	}
	admin.await("affinityctl status")
	admin.follow(readPage(t, databaseGuide))
	admin.await("affinityctl status")
	// The namespace goes first, because a Pod on a deleted node takes a minute to disappear.
	admin.succeed("kubectl delete --ignore-not-found namespace/orders")
	admin.succeed("kubectl delete --ignore-not-found node/node-1 node/node-2 affinityclass/fast")

	if installCommand.FindString(readPage(t, "README.md")) != installCommand.FindString(readPage(t, quickstartPage)) {
		t.Fatal("the README and the quickstart have different install commands")
	}
	addNodes(t, cp, guideNodes(t))

	setUpExample(admin, "neighbours")
	t.Run("first example", func(t *testing.T) {
		admin := admin.in(t)
		admin.succeed("kubectl create deployment train -n ml --image=nginx --replicas=0")
		admin.follow(section(t, "README.md", "## Use a class"))
		admin.succeed("kubectl scale deployment train -n ml --replicas=1")
		admin.expect("kubectl get pods -n ml -l app=train -o 'jsonpath={.items[*].spec.nodeName}' | grep -o gpu", "gpu\n")

		const copied = `{"spec":{"nodeSelector":{"node.kubernetes.io/gpu":"true"},"tolerations":[{"key":"gpu","operator":"Exists"}]}}`
		admin.expect("kubectl run copy -n other-team --image=nginx --dry-run=server --overrides='"+copied+"' 2>&1 | grep -o 'denied the request'",
			"denied the request\n")

		admin.succeed("kubectl delete deployment train -n ml --cascade=foreground")
		admin.succeed("kubectl delete affinityclass gpu")
	})
	t.Run("classes", func(t *testing.T) {
		admin := admin.in(t)
		setUpExample(admin, "classes")
		admin.keepingNeighbours(func() { followClassesGuide(admin) })
	})
	t.Run("tenants", func(t *testing.T) {
		admin := admin.in(t)
		setUpExample(admin, "tenants")
		admin.keepingNeighbours(func() { followTenantsGuide(admin) })
	})
	t.Run("samples", func(t *testing.T) { checkSamples(admin.in(t)) })
	t.Run("autoscalers", func(t *testing.T) {
		// No autoscaler runs here, so the pools stay empty.
		const page = "docs/guides/autoscalers.md"
		requireRecommendedInstallation(t, page)
		admin.in(t).follow(readPage(t, page))
	})
	admin.succeed("kubectl annotate namespaces --all affinity.cozystack.io/default-class- affinity.cozystack.io/allowed-classes-")
	admin.succeed("kubectl delete deployments,replicasets,pods -A --all --wait=false")
	admin.succeed("kubectl delete affinityclasses,affinityexemptions --all")

	const guide = "docs/guides/whole-cluster.md"
	requireRecommendedInstallation(t, guide)
	setUpExample(admin, "whole-cluster")
	setUp, turnOff := splitAt(t, textFrom(t, guide, "## 1. "), "## Turn the cluster-wide")
	turnOff, _ = splitAt(t, turnOff, "## Switch an existing installation") // the installation tests take those steps
	admin.keepingPodSecurity(func() {
		admin.follow(setUp)
		admin.follow(readPage(t, walkthroughs+"helpers.md"))
		admin.follow(turnOff)
	})
}

// followClassesGuide first checks that the guide does not taint a node that another team's workload needs.
func followClassesGuide(admin clusterShell) {
	const page = "docs/guides/classes.md"
	const taints = "kubectl get nodes dc3-batch-1 dc3-batch-2 -o 'jsonpath={.items[*].spec.taints[*].key}'"
	t := admin.t
	requireRecommendedInstallation(t, page)

	preparePool := fencedBlock.FindStringSubmatch(section(t, page, "## Label and taint a pool"))[2]
	output, err := admin.run(preparePool)
	if err == nil || !strings.Contains(output, "other-team/pinned") {
		t.Fatalf("the commands that taint the pool must stop for other-team/pinned, but got error %v and:\n%s", err, output)
	}
	admin.expect(taints, "")
	admin.succeed("kubectl delete deployment pinned -n other-team --cascade=foreground")

	// The page sends a reader whose pool has no label to these commands before the recipes.
	admin.succeed(preparePool)
	admin.expect(taints, "batch batch")

	admin.follow(readPage(t, walkthroughs+"agent-on-pool.md"))
	admin.follow(readPage(t, page))
	admin.succeed("kubectl apply -f dc12.yaml")
}

// followTenantsGuide follows the sections whose examples are complete. The other sections name files
// and namespaces of the reader.
func followTenantsGuide(admin clusterShell) {
	t := admin.t
	requireRecommendedInstallation(t, tenantsGuide)
	for _, heading := range []string{"## A new namespace", "## A namespace with workloads", "## An EU-only tenant", "## Change the allowed classes", "## Exempt a controller"} {
		admin.follow(section(t, tenantsGuide, heading))
	}

	// The exemption must admit the labelled Pod, only while it exists, and no other Pod.
	const pinned = `kubectl run other -n clinic --image=nginx --dry-run=server --overrides='{"spec":{"nodeName":"dc3-a"}}'`
	const denied = " 2>&1 | grep -o 'denied the request'"
	exempt, cleanUp := splitAt(t, section(t, tenantsGuide, "## Let one Pod through"), "A Pod keeps running")
	admin.follow(exempt)
	admin.expect(pinned+denied, "denied the request\n")
	admin.follow(cleanUp)
	admin.expect(pinned+" --labels=app=rescue"+denied, "denied the request\n")

	undo, _ := splitAt(t, section(t, tenantsGuide, "## Undo a restriction"), "### ")
	admin.follow(undo)
	admin.expect(strings.Replace(pinned, "clinic", "shop", 1)+" -o name 2>/dev/null", "pod/other\n")
}

func TestChartsGuide_BinaryAffinityKeepsPodAnnotations(t *testing.T) {
	shell := newShell(t, "")
	shell.succeed("mkdir -p web/charts; cp -R charts/cozy-lib web/charts")
	shell.save("web/Chart.yaml", "{apiVersion: v2, name: web, version: 1.0.0}")
	snippet := fencedBlock.FindStringSubmatch(textFrom(t, "charts/cozy-lib/README.md", "## Binary affinity"))[2]
	shell.save("web/templates/deployment.yaml", "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n"+snippet)

	const own, rule = " --set podAnnotations.team=shop", " --set 'binaryAffinity.prefer_with_tag={db}'"
	const binary = `"affinity.cozystack.io/binary":"{\"prefer_with_tag\":[\"db\"]}"`
	for flags, want := range map[string]string{"": "", own: `{"team":"shop"}`, rule: "{" + binary + "}", own + rule: "{" + binary + `,"team":"shop"}`} {
		shell.expect("helm template web"+flags+" | kubectl patch --local -f - -p {} -o 'jsonpath={.spec.template.metadata.annotations}'", want)
	}
}

// guideNodes returns the example cluster of config/samples/README.md, from the table on that page.
func guideNodes(t *testing.T) []controlplane.NodeSpec {
	t.Helper()
	regions := map[string]string{"dc1": "eu", "dc2": "eu", "dc3": "us"}
	var nodes []controlplane.NodeSpec
	for row := range strings.Lines(section(t, "config/samples/README.md", "## The example cluster")) {
		if !strings.HasPrefix(row, "| `") {
			continue
		}
		cells := strings.Split(strings.NewReplacer("`", "", ",", "").Replace(row), "|")
		names, labels, taints := strings.Fields(cells[1]), strings.Fields(cells[2]), strings.Fields(cells[3])

		for _, name := range names {
			zone, _, _ := strings.Cut(name, "-")
			node := controlplane.NodeSpec{Name: name, Labels: map[string]string{corev1.LabelTopologyZone: zone, corev1.LabelTopologyRegion: regions[zone]}}
			for _, label := range labels {
				key, value, _ := strings.Cut(label, "=")
				node.Labels[key] = value
			}
			for _, taint := range taints {
				pair, effect, _ := strings.Cut(taint, ":")
				key, value, _ := strings.Cut(pair, "=")
				node.Taints = append(node.Taints, corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)})
			}
			nodes = append(nodes, node)
		}
	}
	if len(nodes) == 0 {
		t.Fatal("config/samples/README.md lists no nodes")
	}
	return nodes
}

func addNodes(t *testing.T, cp *controlplane.ControlPlane, nodes []controlplane.NodeSpec) {
	t.Helper()
	if err := cp.AddNodes(t.Context(), nodes); err != nil {
		t.Fatal(err)
	}
}

// setUpExample creates the objects that the introduction of a page describes.
func setUpExample(s clusterShell, page string) {
	s.t.Helper()
	var script []byte
	for _, name := range []string{"common", page} {
		text, err := os.ReadFile("testdata/guides/" + name + ".sh")
		if err != nil {
			s.t.Fatal(err)
		}
		script = append(script, text...)
	}
	if output, err := s.run(string(script)); err != nil {
		s.t.Fatalf("set up %s: %v\n%s", page, err, output)
	}
}
