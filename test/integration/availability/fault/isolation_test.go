package fault_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// A user must not be able to find out whether an object exists in another namespace. Responses,
// metrics and Events must be the same as for a missing object, also when the request is
// repeated and could be answered from a cache.
func TestIsolation_ObjectsInOtherNamespacesLookMissing(t *testing.T) {
	s := startReplica(t, "secrecy", platform.Options{}) // No other traffic changes this replica's metrics.
	createNamespace(t, "elsewhere", nil)
	for i, test := range []struct {
		name        string
		createOwner func(*testing.T, app) metav1.OwnerReference // creates the object in the other namespace
		newPod      func(reference, *testing.T) *corev1.Pod     // returns a Pod that refers to the object
	}{
		{"an owner", createReplicaSetOwner, reference.podWithOwner},
		{"a release as the owner", createReleaseOwner, reference.podWithOwner},
		{"an owner of an owner", createReplicaSetOwner, reference.podWithIndirectOwner},
		{"a Flux label on the Pod", createReleaseOwner, reference.podWithFluxLabels},
		{"a Flux label on the Pod, of a release for another cluster", createRemoteReleaseOwner, reference.podWithFluxLabels},
		{"a Flux label on an owner", createReleaseOwner, reference.podWithLabelledOwner},
	} {
		t.Run(test.name, func(t *testing.T) {
			there := app{namespace: "elsewhere", name: fmt.Sprintf("there-%d", i), class: "dc1"}
			there.owner = test.createOwner(t, there)
			s.waitUntilCached(t, there)
			never := there
			never.name = fmt.Sprintf("never-%d", i)
			never.owner.Name = never.name
			// A Pod with a missing owner is denied if a class is in use, and admitted otherwise.
			for _, classInUse := range []bool{true, false} {
				var observed [2]map[string]any
				for n, of := range []app{never, there} {
					c := reference{of, createGovernedNamespace(t, fmt.Sprintf("secrecy-%d-%d-%t", i, n, classInUse))}
					if classInUse {
						s.waitUntilCached(t, createApp(t, c.from, "local"))
					}
					observed[n] = s.observe(t, c, test.newPod(c, t))
				}
				if diff := cmp.Diff(observed[0], observed[1]); diff != "" {
					t.Errorf("observations differ (-missing object +object in another namespace), classInUse=%t:\n%s", classInUse, diff)
				}
			}
		})
	}
}

// reference builds Pods in namespace from that refer to an app outside it.
type reference struct {
	of   app
	from string
}

func createReplicaSetOwner(t *testing.T, a app) metav1.OwnerReference {
	return createApp(t, a.namespace, a.name).owner
}

func createReleaseOwner(t *testing.T, a app) metav1.OwnerReference {
	release := a.release()
	mustCreate(t, release)
	return ownerRef("helm.toolkit.fluxcd.io/v2", "HelmRelease", a.name, release.GetUID())
}

func createRemoteReleaseOwner(t *testing.T, a app) metav1.OwnerReference {
	release := a.release()
	release.Object["spec"].(map[string]any)["kubeConfig"] = map[string]any{"secretRef": map[string]any{"name": "far"}}
	mustCreate(t, release)
	return ownerRef("helm.toolkit.fluxcd.io/v2", "HelmRelease", a.name, release.GetUID())
}

func (c reference) podWithOwner(*testing.T) *corev1.Pod { return newPod(c.from, "p-", c.of.owner) }

func (c reference) podWithIndirectOwner(t *testing.T) *corev1.Pod {
	set := app{namespace: c.from}.replicaSet("middle")
	set.Labels, set.OwnerReferences = nil, []metav1.OwnerReference{c.of.owner}
	set.Finalizers = []string{"fault.example.org/stays"} // The garbage collector would delete it as an orphan.
	mustCreate(t, set)
	return newPod(c.from, "p-", replicaSetRef(set))
}

func (c reference) podWithFluxLabels(*testing.T) *corev1.Pod {
	pod := newPod(c.from, "p-")
	pod.Labels = c.of.fluxLabels()
	return pod
}

func (c reference) podWithLabelledOwner(t *testing.T) *corev1.Pod {
	here := c.of
	here.namespace = c.from
	set := here.replicaSet("middle")
	set.Labels = c.of.fluxLabels()
	mustCreate(t, set)
	return newPod(c.from, "p-", replicaSetRef(set))
}

// observe reviews a Pod twice and returns the responses, metric changes and Events. Object and
// namespace names are replaced by placeholders, so that results can be compared.
func (s server) observe(t *testing.T, c reference, pod *corev1.Pod) map[string]any {
	t.Helper()
	observed := map[string]any{}
	same := strings.NewReplacer(c.of.name, "NAME", c.from, "SPACE")
	for round := range 2 {
		before := s.scrape(t)
		for _, path := range []string{mutatePath, validatePath} {
			got, err := post(t.Context(), s.URL+path, "application/json", encodeReview(pod))
			if err != nil {
				t.Fatal(err)
			}
			observed[fmt.Sprint(path, round)] = same.Replace(got.body)
		}
		for series, value := range s.scrape(t) {
			timed := strings.HasPrefix(series, "affinity_review_seconds_bucket") || strings.HasSuffix(strings.SplitN(series, "{", 2)[0], "_seconds") ||
				strings.HasPrefix(series, "affinity_review_seconds_sum")
			if strings.HasPrefix(series, "affinity_") && !timed && value != before[series] {
				observed[fmt.Sprint(series, round)] = value - before[series]
			}
		}
	}
	observed["events"] = s.listEvents(t, c.from, same)
	return observed
}

// listEvents returns the Events in a namespace. The server writes Events in order, so listEvents
// causes one more denial and waits for its Event.
func (s server) listEvents(t *testing.T, in string, same *strings.Replacer) []string {
	t.Helper()
	last := createApp(t, in, "last")
	if got := reviewPod(t, s.URL, last.pod(bad)); got.Allowed {
		t.Errorf("a violating Pod was admitted: %s", got.body)
	}
	var observed []string
	harness.Eventually(t, func() error {
		var events corev1.EventList
		if err := installed.Client.List(t.Context(), &events, client.InNamespace(in)); err != nil {
			return err
		}
		observed = nil
		for _, event := range events.Items {
			observed = append(observed, same.Replace(fmt.Sprintf("%s %s/%s: %s %s (%d)", event.Source.Component,
				event.InvolvedObject.Kind, event.InvolvedObject.Name, event.Reason, event.Message, event.Count)))
		}
		slices.Sort(observed)
		if !strings.Contains(strings.Join(observed, "\n"), "HelmRelease/last") {
			return errors.New("the last denial has no Event yet")
		}
		return nil
	})
	return observed
}
