package inject_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// twinClasses gives the spec of each class, and what the test expects of it.
var twinClasses = map[string]struct {
	spec        string
	zones       string
	tolerates   string
	constraints []string // as constraintsOf names them
}{
	"":       {zones: "abcd"},
	"a":      {"nodeSelector: {" + zone + ": a}, tolerations: [{key: pool, operator: Exists}]", "a", "pool", []string{"selector a", "toleration pool"}},
	"b":      {"nodeSelector: {" + zone + ": b}", "b", "", []string{"selector b"}},
	"ab":     {"nodeSelectorTerms: [{" + inZones("a, b") + "}]", "ab", "", []string{"requirement [a b]"}},
	"b-or-c": {"nodeSelectorTerms: [{" + inZones("b") + "}, {" + inZones("c") + "}]", "bc", "", []string{"requirement [b]", "requirement [c]"}},
}

// The same random writes go to a DaemonSet in a governed namespace, and to its twin in an excluded one. After
// each, the DaemonSet must have the twin's nodes within its class. It may roll only if the twin does, or if
// its class has changed.
func TestTwin_DaemonSetHasTheNodesOfItsTwinWithinItsClass(t *testing.T) {
	t.Parallel()
	const steps = 8
	cluster, seed, tools := startTwinCluster(t), draws.Seed(t), deployers()
	batches, size, outcomes := draws.Size(len(tools), 50), draws.Size(5, 10), map[twinOutcome]int{}
	for i := range batches {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			random, mode := rand.New(rand.NewPCG(seed, uint64(i))), []string{"deny", "warn", "audit"}[i%3]
			b := &twinBatch{Platform: cluster, deployer: tools[i%len(tools)], governed: fmt.Sprint(mode, "-", i), plain: fmt.Sprint("plain-", i)}
			objects.Must(t, cluster.ControlPlane.CreateNamespace(t.Context(), b.governed, map[string]string{policy.EnforceLabel: mode}))
			objects.Must(t, cluster.ControlPlane.CreateNamespace(t.Context(), b.plain, map[string]string{"cozystack.io/system": "true"}))
			for n := range size {
				first := twinManifest{class: []string{"a", "b", "ab", "b-or-c"}[n%4], classInTemplate: random.IntN(2) == 0}
				b.sequences = append(b.sequences, &twinSequence{name: fmt.Sprintf("agent-%02d", n), manifest: first})
			}
			for range steps {
				write := b.step(t, random)
				var governed, plain appsv1.DaemonSetList // sorted by name
				objects.Must(t, cluster.Client.List(t.Context(), &governed, client.InNamespace(b.governed)))
				objects.Must(t, cluster.Client.List(t.Context(), &plain, client.InNamespace(b.plain)))
				for n, s := range b.sequences {
					outcomes[s.check(t, twinState{write, &governed.Items[n], &plain.Items[n]})]++
				}
			}
		})
	}
	total := 0
	for _, count := range outcomes {
		total += count
	}
	t.Logf("%d steps: %v", total, outcomes)
	if outcomes[twinsAgree] < total*3/4 {
		t.Error("the exceptions cover more than a quarter of the steps")
	}
}

// startTwinCluster starts an API server without controllers, because Pods would only slow the test down.
func startTwinCluster(t *testing.T) *platform.Platform {
	t.Helper()
	plane, err := controlplane.Start(t.Context(), controlplane.Options{Components: controlplane.APIOnly()})
	objects.Must(t, err)
	t.Cleanup(func() { objects.Must(t, plane.Stop()) })
	cluster, err := platform.Install(t.Context(), plane, platform.Options{})
	objects.Must(t, err)
	for name, class := range twinClasses {
		if name != "" {
			var object v1alpha1.AffinityClass
			objects.Must(t, yaml.Unmarshal(fmt.Appendf(nil, "{metadata: {name: %s}, spec: {%s}}", name, class.spec), &object))
			objects.Must(t, cluster.Client.Create(t.Context(), &object))
		}
	}
	return cluster
}

// twinState holds both DaemonSets after a write.
type twinState struct {
	twinWrite
	governed, plain *appsv1.DaemonSet
}

func (s twinState) class() string {
	return cmp.Or(s.plain.Spec.Template.Annotations[policy.ClassAnnotation], s.plain.Annotations[policy.ClassAnnotation])
}

// warns reports whether the write returned a warning about this DaemonSet with the given text.
func (s twinState) warns(text string) bool {
	return slices.ContainsFunc(strings.Split(s.output, "\n"), func(line string) bool {
		return strings.Contains(line, s.governed.Name) && strings.Contains(line, text)
	})
}

type twinOutcome string

const (
	twinsAgree    twinOutcome = "agree"
	contradiction twinOutcome = "the manifest contradicts the class"
	undecidable   twinOutcome = "undecidable"
	otherOwner    twinOutcome = "another manager owns the field"
	failed        twinOutcome = "failed"
	diverged      twinOutcome = "not compared after a divergence"
)

type twinSequence struct {
	name     string
	manifest twinManifest
	history  []twinState
	injected string // the last class that could be injected
	// disputed is set once the twin has started to set what was injected, in a write that does not show that.
	disputed bool
	warned   bool // the user was told to apply the manifest again since then
	diverged bool
}

// check compares the twins after a write.
func (s *twinSequence) check(t *testing.T, now twinState) twinOutcome {
	t.Helper()
	s.history = append(s.history, now)
	if s.diverged {
		return diverged
	}
	before := s.history[max(0, len(s.history)-2)]
	got, want := daemonNodes(now.governed, ""), daemonNodes(now.plain, now.class())

	// A server-side apply that keeps the injection looks like the API server's second call of the webhook.
	hidden := !now.showsManifest || now.serverSide && now.class() == s.injected || len(want) == 0
	s.disputed = s.disputed || hidden && startsToSet(before.plain, now.plain, twinClasses[s.injected].constraints)
	s.warned = s.warned || s.disputed && now.warns("apply it again")
	if len(want) == 0 {
		return contradiction // the template keeps its previous injection
	}
	mayRoll := now.plain.Generation != before.plain.Generation || now.class() != before.class()
	s.injected = now.class()

	if !slices.Equal(got, want) {
		s.diverged = true
		switch {
		case s.warned && len(extraConstraints(now.plain, now.governed)) > 0:
			return undecidable
		case s.keepsFieldOfAnotherManager(now):
			return otherOwner
		}
		t.Errorf("%s has the nodes %v, want %v:\n%s", s.name, got, want, s)
		return failed
	}
	if mayRoll || now.governed.Generation == before.governed.Generation {
		return twinsAgree
	}
	if s.disputed && reflect.DeepEqual(now.governed.Spec.Template.Spec, before.governed.Spec.Template.Spec) {
		return undecidable // the write has shown whose constraint it is, which changes the record
	}
	t.Errorf("%s rolls, but its twin does not:\n%s", s.name, s)
	return failed
}

// keepsFieldOfAnotherManager reports whether a server-side apply could not drop one of the user's own fields. A
// replace or an undo takes over each field that it changes, and the API server compares before it calls
// webhooks. A field with an injection therefore changes its owner, while that of the twin does not.
func (s *twinSequence) keepsFieldOfAnotherManager(now twinState) bool {
	fields := map[string]string{"selector": "f:nodeSelector", "toleration": "f:tolerations", "requirement": "f:requiredDuring"}
	return s.history[0].serverSide && slices.ContainsFunc(extraConstraints(now.governed, now.plain), func(name string) bool {
		wasOwn := slices.ContainsFunc(s.history, func(past twinState) bool { return slices.Contains(constraintsOf(past.plain), name) })
		field := fields[strings.Fields(name)[0]]
		return wasOwn && isOwnedByUpdate(now.governed, field) && !isOwnedByUpdate(now.plain, field)
	})
}

func isOwnedByUpdate(set *appsv1.DaemonSet, field string) bool {
	return slices.ContainsFunc(set.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationUpdate && strings.Contains(entry.FieldsV1.String(), field)
	})
}

func (s *twinSequence) String() string {
	var text strings.Builder
	for _, state := range s.history {
		fmt.Fprintf(&text, "%s (class %q)\n", state.command, state.class())
		for _, set := range []*appsv1.DaemonSet{state.plain, state.governed} {
			annotations, _ := json.Marshal(set.Spec.Template.Annotations) // plain data
			fmt.Fprintf(&text, "  %s, generation %d: %q %s\n", set.Namespace, set.Generation, constraintsOf(set), annotations)
		}
	}
	return text.String()
}

// daemonNodes returns the nodes of a DaemonSet within a class, out of one for each zone, disk and taint.
func daemonNodes(set *appsv1.DaemonSet, class string) (names []string) {
	spec := set.Spec.Template.Spec
	required := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: spec})
	tolerated := map[string]bool{"": true, twinClasses[class].tolerates: true}
	for _, toleration := range spec.Tolerations {
		tolerated[toleration.Key] = true
	}
	for name := range strings.SplitSeq(twinClasses[class].zones, "") {
		for _, disk := range []string{"ssd", "hdd"} {
			node := &corev1.Node{}
			node.Labels = map[string]string{zone: name, "disk": disk}
			matches, _ := required.Match(node) // the API server has validated the terms
			for _, taint := range []string{"", "own", "pool"} {
				if matches && tolerated[taint] {
					names = append(names, name+"/"+disk+"/"+taint)
				}
			}
		}
	}
	return names
}

// constraintsOf names each constraint of a template. The values in this test identify their labels.
func constraintsOf(set *appsv1.DaemonSet) (names []string) {
	spec := set.Spec.Template.Spec
	for _, value := range spec.NodeSelector {
		names = append(names, "selector "+value)
	}
	for _, toleration := range spec.Tolerations {
		names = append(names, "toleration "+toleration.Key)
	}
	if a := spec.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		for _, term := range a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
			for _, r := range term.MatchExpressions {
				names = append(names, fmt.Sprint("requirement ", r.Values))
			}
		}
	}
	return names
}

// extraConstraints returns the constraints of a DaemonSet that another one lacks.
func extraConstraints(set, other *appsv1.DaemonSet) []string {
	return slices.DeleteFunc(constraintsOf(set), func(name string) bool { return slices.Contains(constraintsOf(other), name) })
}

func startsToSet(before, after *appsv1.DaemonSet, constraints []string) bool {
	return slices.ContainsFunc(extraConstraints(after, before), func(name string) bool { return slices.Contains(constraints, name) })
}
