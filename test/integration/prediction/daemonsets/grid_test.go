package daemonsets_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// placement maps the namespace/name of each DaemonSet to the sorted names of its nodes. The name lists its traits.
type placement map[string]string

func TestGrid_DaemonSetsFollowChangesAsPredicted(t *testing.T) {
	current := placement{
		"open/plain": "ac", "open/agent": "ac", "open/tolerant": "abcr", "open/tolerant-agent": "abcr",
		"open/named": "ab", "open/named-agent": "ab", "open/operator": "ab", "open/operator-agent": "ac", "open/release": "ab",
		"deny/release": "ab", "deny/deployment-agent": "ac", "deny/operator-agent": "ac", "deny/tolerant": "abcr",
		"restricted/tolerant": "ab", "restricted/tolerant-exempt": "abcr",
	}
	g := newGrid(t, current)
	g.restart(t, current)

	reservation := func(namespaces string) string {
		return class("reserved", "r", "tolerations: [{key: r, effect: NoSchedule}], exclusive: {taints: [{key: r, effect: NoSchedule}], namespaces: ["+namespaces+"]}")
	}
	for _, step := range []struct {
		name, change string
		changed      placement
	}{
		{"reserve a pool", reservation("other"), placement{"open/tolerant": "abc", "deny/tolerant": "abc"}},
		{"grant it", reservation("open"), placement{"open/tolerant": "abcr"}},
		{"remove a toleration", class("app", "a, b", "tolerations: []"),
			placement{"open/named": "a", "open/named-agent": "a", "open/operator": "a", "open/release": "a", "deny/release": "a"}},
		{"move a class", class("app", "c", ""),
			placement{"open/named": "c", "open/named-agent": "c", "open/operator": "c", "open/release": "c", "deny/release": "c", "restricted/tolerant": "c"}},
		{"taint a node", "{apiVersion: v1, kind: Node, metadata: {name: a}, spec: {taints: [{key: new, effect: NoSchedule}]}}", placement{
			"open/plain": "c", "open/agent": "c", "open/operator-agent": "c", "deny/deployment-agent": "c", "deny/operator-agent": "c",
		}},
	} {
		t.Log(step.name)
		var losing []string
		for name, nodes := range step.changed {
			if lost := strings.Trim(current[name], nodes); lost != "" {
				losing = append(losing, name)
			}
		}
		slices.Sort(losing)
		if diff := cmp.Diff(losing, harmedBy(t, step.change)); diff != "" {
			t.Errorf("%s: the DaemonSets that lose a node (-) differ from those for which impact fails (+):\n%s", step.name, diff)
		}

		apply(t, step.change)
		before := generations(t)
		g.sync(t)
		if diff := cmp.Diff(before, generations(t)); diff != "" {
			t.Errorf("%s: an unchanged sync started rollouts:\n%s", step.name, diff)
		}

		maps.Copy(current, step.changed)
		g.restart(t, current)
	}
}

func class(name, pools, fields string) string {
	return fmt.Sprintf(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s},
  spec: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [%s]}]}], %s}}`, name, pools, fields)
}

// grid holds the manifests of the DaemonSets.
type grid struct {
	manifests []string
	restarts  int
}

func newGrid(t *testing.T, sets placement) *grid {
	t.Helper()
	apply(t, class("app", "a, b", "tolerations: [{key: b, effect: NoSchedule}]"),
		`{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: exempt}, spec: {reason: test, namespaces: [restricted],
  usernames: ["system:serviceaccount:kube-system:daemon-set-controller"], podSelector: {matchLabels: {app: tolerant-exempt}}}}`)
	deny := map[string]string{policy.EnforceLabel: "deny"}
	for namespace, labels := range map[string]map[string]string{"open": nil, "deny": deny, "restricted": deny} {
		objects.Must(t, cp.CreateNamespace(t.Context(), namespace, labels))
	}
	kubectl(t, "", "annotate", "namespace", "restricted", policy.AllowedClassesAnnotation+"=app")

	g := &grid{}
	for key := range sets {
		namespace, name, _ := strings.Cut(key, "/")
		g.manifests = append(g.manifests, prepareDaemonSet(t, namespace, name))
	}
	return g
}

// prepareDaemonSet creates the owner of a DaemonSet, if it has one, and returns the DaemonSet's manifest.
func prepareDaemonSet(t *testing.T, namespace, name string) string {
	t.Helper()
	const namesClass = "annotations: {affinity.cozystack.io/class: app}"
	workload := func(app, fields string) string {
		return fmt.Sprintf(`selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}, annotations: {restart: "RESTART"}},
  spec: {%[2]s terminationGracePeriodSeconds: 0, containers: [{name: main, image: app}]}}`, app, fields)
	}
	createOwner := func(kind, spec string) (reference string) {
		uid := apply(t, fmt.Sprintf("{%s, metadata: {namespace: %s, name: %s, %s}, spec: {%s}}", kind, namespace, name, namesClass, spec))
		return fmt.Sprintf("ownerReferences: [{%s, name: %s, uid: %q, controller: true}]", kind, name, uid)
	}

	var metadata, fields string
	for trait := range strings.SplitSeq(name, "-") {
		switch trait {
		case "agent":
			fields += "volumes: [{name: logs, hostPath: {path: /var/log}}], "
		case "tolerant":
			fields += "tolerations: [{operator: Exists}], "
		case "named":
			metadata = namesClass
		case "operator":
			metadata = createOwner("apiVersion: beat.k8s.elastic.co/v1, kind: Beat", "daemonSet: {podTemplate: {}}")
		case "deployment":
			metadata = createOwner("apiVersion: apps/v1, kind: Deployment", "replicas: 0, "+workload("manager", ""))
		case "release":
			createOwner("apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease", "interval: 1h, chart: {spec: {chart: none, sourceRef: {kind: HelmRepository, name: none}}}")
			metadata = fmt.Sprintf("labels: {helm.toolkit.fluxcd.io/name: %s, helm.toolkit.fluxcd.io/namespace: %s}", name, namespace)
		}
	}
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: DaemonSet, metadata: {namespace: %s, name: %s, %s},
  spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 100%%}}, %s}}`, namespace, name, metadata, workload(name, fields))
}

func (g *grid) sync(t *testing.T) {
	t.Helper()
	apply(t, strings.ReplaceAll(strings.Join(g.manifests, "\n---\n"), "RESTART", fmt.Sprint(g.restarts)))
}

// restart changes each template, and waits until every rollout has finished on the wanted nodes.
func (g *grid) restart(t *testing.T, want placement) {
	t.Helper()
	g.restarts++
	g.sync(t)

	harness.Eventually(t, func() error {
		for _, set := range listDaemonSets(t) {
			status := set.Status
			isDone := status.UpdatedNumberScheduled == status.DesiredNumberScheduled && status.NumberReady == status.DesiredNumberScheduled
			if status.ObservedGeneration != set.Generation || !isDone {
				return fmt.Errorf("the rollout of %s/%s has not finished: %+v", set.Namespace, set.Name, status)
			}
		}

		var pods corev1.PodList
		objects.Must(t, installed.Client.List(t.Context(), &pods))
		slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return strings.Compare(a.Spec.NodeName, b.Spec.NodeName) })
		got := placement{}
		for _, pod := range pods.Items {
			got[pod.Namespace+"/"+pod.Labels["app"]] += pod.Spec.NodeName
		}
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("the nodes differ (-want +got):\n%s", diff)
		}
		return nil
	})
}

func listDaemonSets(t *testing.T) []appsv1.DaemonSet {
	t.Helper()
	var sets appsv1.DaemonSetList
	objects.Must(t, installed.Client.List(t.Context(), &sets))
	return sets.Items
}

func generations(t *testing.T) map[string]int64 {
	t.Helper()
	found := map[string]int64{}
	for _, set := range listDaemonSets(t) {
		found[set.Namespace+"/"+set.Name] = set.Generation
	}
	return found
}

// harmedBy returns the sorted workloads that impact expects to lose Pods. It checks that impact fails if there are any.
// An owner has the name of its DaemonSet.
func harmedBy(t *testing.T, change string) (harmed []string) {
	t.Helper()
	out, exitErr := run(t.Context(), change, "affinityctl", "impact", "-f", "-", "-o", "json")
	var report struct {
		Conclusions []struct {
			Object   struct{ Namespace, Name string }
			Result   string
			ByPolicy bool
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("read the report: %v, after %v", err, exitErr)
	}

	for _, c := range report.Conclusions {
		isHarm := slices.Contains([]string{"Denied", "Pending", "Evicted", "Mismatched"}, c.Result)
		if isHarm && c.ByPolicy {
			harmed = append(harmed, c.Object.Namespace+"/"+c.Object.Name)
		}
	}
	if (exitErr != nil) != (len(harmed) > 0) {
		t.Errorf("impact reports harm to %v, and ends with the error %v", harmed, exitErr)
	}
	slices.Sort(harmed)
	return slices.Compact(harmed)
}
