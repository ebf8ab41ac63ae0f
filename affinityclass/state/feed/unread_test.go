package feed

import (
	"errors"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// No exemption covers an account of a governed namespace: in a policy that lacks some, one would.
func TestThereIsNoPolicyBeforeAllNamespacesAreRead(t *testing.T) {
	s, p := policiesOf(&reader{})
	p.Watch = NewWatch(nil, s, logr.Discard())
	shop := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: map[string]string{policy.EnforceLabel: "deny"}}}
	namespaces := p.Watch.kinds[state.Namespace]
	if err := errors.Join(p.Watch.kinds[state.Tenant].Replace(nil, "1"), namespaces.Add(shop)); err != nil {
		t.Fatal(err)
	}
	ask := func() (current, live error) {
		_, current = p.Current(t.Context(), "shop")
		_, live = p.Live(t.Context(), "shop", []string{"dc1"})
		return current, live
	}
	if current, live := ask(); current == nil || live == nil {
		t.Errorf("with the first of the list: %v from memory, %v live", current, live)
	}
	if err := errors.Join(namespaces.Replace(anyOf(shop), "1"), errors.Join(ask())); err != nil {
		t.Errorf("with all of it: %v", err)
	}
}

func TestPolicies_DeployingFailsUntilReleasesAreSynced(t *testing.T) {
	s, p := policiesOf(&reader{})
	p.Watch = NewWatch(nil, s, logr.Discard())
	if _, err := p.Deploying(t.Context(), "shop"); !errors.Is(err, errNotYet) {
		t.Errorf("before the first list: got error %v, want %v", err, errNotYet)
	}
	release := state.Lookup(state.HelmRelease).New()
	release.SetNamespace("shop")
	release.SetName("web")
	if err := p.Watch.kinds[state.HelmRelease].Replace(anyOf(release), "1"); err != nil {
		t.Fatal(err)
	}
	if got, err := p.Deploying(t.Context(), "shop"); err != nil || len(got) != 1 {
		t.Errorf("after the first list: got %v, %v, want one release", got, err)
	}
}
