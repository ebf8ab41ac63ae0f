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
	chartsGuide     = "docs/guides/charts.md"
	classesGuide    = "docs/guides/classes.md"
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
	t.Run("plain-helm", func(t *testing.T) { followPlainHelm(admin.in(t)) })
	// TestGuides_StartFromSelectors follows the first section of migrate.md.
	for _, start := range [][2]string{{"auditors", "## "}, {"migrate", "## Move from PodNodeSelector"}, {"replace-class", "## "}} {
		name, heading := start[0], start[1]
		t.Run(name, func(t *testing.T) {
			page := "docs/guides/" + name + ".md"
			setUpExample(admin.in(t), name)
			admin.in(t).keepingPodSecurity(func() { admin.in(t).follow(textFrom(t, page, heading)) })
		})
	}
	t.Run("policy-in-git", func(t *testing.T) {
		setUpExample(admin.in(t), "policy-in-git")
		admin.in(t).keepingPodSecurity(func() { admin.in(t).follow(section(t, ciGuide, "## Keep the policy in Git")) })
	})
	admin.follow(readPage(t, walkthroughs+"results.md"))
	// No Pod may be denied while its class is edited or replaced.
	admin.expect("kubectl get events -n reports --field-selector reason=FailedCreate -o name", "")

	admin.follow(section(t, "charts/cozy-lib/README.md", "## Render with a class without Flux"))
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

	withNodeAccess, withEditRole := splitAt(t, readPage(t, walkthroughs+"pending.md"), "## With only the edit role")
	admin.follow(withNodeAccess)
	developer.follow(withEditRole)
}

// followPlainHelm puts a release that Helm has installed in a class, and checks which commands of Helm keep that class.
func followPlainHelm(admin clusterShell) {
	t := admin.t
	chart, err := filepath.Abs("testdata/charts/blog")
	if err != nil {
		t.Fatal(err)
	}
	helm := func(command, flags string) {
		t.Helper()
		admin.succeed("helm " + command + " blog " + chart + " -n press " + flags)
	}
	expectSelectors := func(selector string) {
		t.Helper()
		admin.succeed("kubectl rollout status deployments,statefulsets -n press -l app.kubernetes.io/instance=blog")
		admin.expect(`kubectl get pods -n press -o 'jsonpath={range .items[*]}[{.spec.nodeSelector}]{"\n"}{end}'`, strings.Repeat("["+selector+"]\n", 2))
	}
	const inClass = `{"topology.kubernetes.io/zone":"dc1"}`

	setUpExample(admin, "plain-helm")
	helm("install", "--server-side=false")
	expectSelectors("")
	admin.follow(section(t, chartsGuide, "## Plain Helm"))
	expectSelectors(inClass)

	// Each new image replaces the Pods. The first upgrade patches as Helm 3 does.
	helm("upgrade", "--set image=blog:2 --server-side=false")
	expectSelectors(inClass)
	helm("upgrade", "--set image=blog:3 --server-side=true")
	expectSelectors(inClass)
	admin.succeed("helm rollback blog -n press")
	expectSelectors(inClass)
	admin.expect(`kubectl get cronjob blog-backup -n press -o 'jsonpath={.metadata.annotations.affinity\.cozystack\.io/class}'`, "dc1")

	helm("upgrade", "--set image=blog:4 --server-side=false --force-replace")
	admin.expect(`kubectl get deployments,statefulsets,cronjobs -n press -o 'jsonpath={.items[*].metadata.annotations.affinity\.cozystack\.io/class}'`, "")
	admin.succeed("helm uninstall blog -n press")
}

// Each part starts without classes. The sections that change the chart values come last.
func TestGuides_READMESamplesAndWholeCluster(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, "README.md"))

	// This recipe asks for a node and CloudNativePG, for which pgop stands in.
	addNodes(t, cp, []controlplane.NodeSpec{{Name: "node-1"}, {Name: "node-2"}})
	if err := charts.RunOperator(t.Context(), cp); err != nil {
		t.Fatal(err)
	}
	admin.await("affinityctl status")
	admin.follow(section(t, classesGuide, "## Give a database its own nodes"))
	const guest = `{"spec":{"nodeSelector":{"pool":"fast"},"tolerations":[{"key":"dedicated","value":"fast"}]}}`
	admin.expect("kubectl run guest -n default --image=nginx --overrides='"+guest+"' 2>&1 | grep -o 'denied.*reserved'",
		`denied the request: Pod default/guest: it selects the pool of class "fast", whose nodes are reserved`+"\n")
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
		admin.in(t).follow(readPage(t, page))
	})
	admin.succeed("kubectl annotate namespaces --all affinity.cozystack.io/default-class- affinity.cozystack.io/allowed-classes-")
	admin.succeed("kubectl delete deployments,replicasets,pods -A --all --wait=false")
	admin.succeed("kubectl delete affinityclasses,affinityexemptions --all")

	const checks = walkthroughs + "pool-in-use.md"
	setUpExample(admin, "whole-cluster")
	admin.keepingPodSecurity(func() {
		admin.follow(section(t, checks, "## Before the warnings"))
		admin.follow(section(t, classesGuide, "## If another team uses the pool"))
		admin.follow(section(t, checks, "## After the warnings"))
		admin.follow(readPage(t, walkthroughs+"helpers.md"))

		turnOff, turnOn := splitAt(t, section(t, classesGuide, "## Turn the cluster-wide settings off"), "### Turn them on again")
		admin.follow(turnOff)
		admin.follow(section(t, checks, "## With the settings off"))
		admin.follow(turnOn)
		admin.follow(section(t, checks, "## With the settings on again"))
	})
}

// The Pods run no database, so this test covers only the placement of the replicas and their volumes.
func TestGuides_MoveDatabase(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, guideNodes(t))
	setUpExample(admin, "move-database")
	admin.follow(section(t, classesGuide, "## Write your own class"))
	admin.succeed("kubectl apply -f dc12.yaml")

	const podZones = "kubectl get pods -n bank -o custom-columns=NODE:.spec.nodeName --no-headers | cut -d- -f1 | xargs"
	const volumeZones = "kubectl get pvc -n bank -o custom-columns=VOLUME:.spec.volumeName --no-headers | cut -d- -f1 | xargs"
	expectZones := func(zones string) {
		t.Helper()
		admin.expect(podZones, zones+"\n")
		admin.expect(volumeZones, zones+"\n")
	}
	restart := func() {
		t.Helper()
		admin.succeed("kubectl rollout restart statefulset ledger -n bank; kubectl rollout status statefulset ledger -n bank")
	}

	reachable, unreachable := splitAt(t, section(t, classesGuide, "## Move a database"), "### If it does not")
	admin.follow(reachable)
	expectZones("dc1 dc1 dc1")

	moveReplica, finish := splitAt(t, unreachable, "Wait until the database")
	admin.follow(moveReplica)
	expectZones("dc1 dc1 dc2")

	// Halfway through the move, the last step must stop, and every replica must be able to restart.
	if output, _ := admin.run(fencedBlock.FindStringSubmatch(finish)[2]); !strings.Contains(output, "VolumeOutsideClass") {
		t.Fatalf("the last step must stop while a volume is in dc1, but printed:\n%s", output)
	}
	restart()

	for _, pod := range []string{"ledger-1", "ledger-0"} {
		admin.follow(strings.Replace(moveReplica, "pod=ledger-2", "pod="+pod, 1))
	}
	admin.follow(finish)
	restart()
	expectZones("dc2 dc2 dc2")
	admin.succeed("affinityctl audit -n bank --fail-on +outside,+warned")
}

// followClassesGuide first checks that the guide does not taint a node that another team's workload needs.
func followClassesGuide(admin clusterShell) {
	const taints = "kubectl get nodes dc3-batch-1 dc3-batch-2 -o 'jsonpath={.items[*].spec.taints[*].key}'"
	t := admin.t

	preparePool := fencedBlock.FindStringSubmatch(section(t, classesGuide, "## Label and taint a pool"))[2]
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
	recipes, _ := splitAt(t, readPage(t, classesGuide), "## Give a database") // the later sections need other clusters
	admin.follow(recipes)
	admin.succeed("kubectl apply -f dc12.yaml")
}

// followTenantsGuide follows the sections whose examples are complete. The other sections name files
// and namespaces of the reader.
func followTenantsGuide(admin clusterShell) {
	t := admin.t
	for _, heading := range []string{"## A new namespace", "## A namespace with workloads", "## Change the allowed classes", "## Exempt a controller"} {
		admin.follow(section(t, tenantsGuide, heading))
	}
	admin.follow(readPage(t, walkthroughs+"eu-gpus.md"))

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
