package feed

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func class(name, zone string) *v1alpha1.AffinityClass {
	return objects.Class(name, map[string]string{"zone": zone})
}

// reader is a fake client that serves objects from maps with a small delay, and counts the reads.
type reader struct {
	client.Reader
	classes map[string]*v1alpha1.AffinityClass
	tenants map[client.ObjectKey]*tenantv1.Tenant
	err     error
	// exemptions is the error for listing AffinityExemptions.
	exemptions error
	exempted   []v1alpha1.AffinityExemption

	reads, classReads atomic.Int32
}

func (r *reader) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	r.reads.Add(1)
	time.Sleep(time.Millisecond)
	if r.err != nil {
		return r.err
	}
	switch into := into.(type) {
	case *metav1.PartialObjectMetadata:
		into.Name, into.Labels = key.Name, map[string]string{policy.EnforceLabel: "deny"}
		return nil
	case *tenantv1.Tenant:
		tenant, ok := r.tenants[key]
		if !ok {
			return apierrors.NewNotFound(schema.GroupResource{Resource: "tenants"}, key.Name)
		}
		tenant.DeepCopyInto(into)
		return nil
	}
	return fmt.Errorf("a %T is read by its name", into)
}

// List returns all classes or exemptions.
func (r *reader) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	r.reads.Add(1)
	time.Sleep(time.Millisecond)
	if list, ok := list.(*v1alpha1.AffinityClassList); ok {
		r.classReads.Add(1)
		for _, class := range r.classes {
			list.Items = append(list.Items, *class)
		}
	}
	if list, ok := list.(*v1alpha1.AffinityExemptionList); ok {
		if r.exemptions != nil {
			return r.exemptions
		}
		list.Items = r.exempted
	}
	return r.err
}

func newTestPolicies(r *reader) (*state.State, *Policies) {
	s := state.New(state.Options{})
	return s, NewPolicies(s, r)
}

func set(t *testing.T, s *state.State, object client.Object) {
	t.Helper()
	kinds, _, err := state.Scheme().ObjectKinds(object)
	if err == nil {
		err = s.Set(kinds[0].GroupKind(), object)
	}
	if err != nil {
		t.Error(err)
	}
}

func tenant(namespace, name string, allowed ...string) *tenantv1.Tenant {
	t := &tenantv1.Tenant{}
	t.Namespace, t.Name, t.Spec.AllowedAffinityClasses = namespace, name, allowed
	return t
}

func TestState_ConcurrentSetsAreAllKept(t *testing.T) {
	s, _ := newTestPolicies(nil)
	var wait sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		wait.Go(func() { set(t, s, class(name, name)) })
	}
	wait.Wait()
	if got := s.Policy().Names(); len(got) != 8 {
		t.Errorf("got %v", got)
	}
}

func TestPoliciesLive_IgnoresCachedClasses(t *testing.T) {
	r := &reader{classes: map[string]*v1alpha1.AffinityClass{"new": class("new", "dc1")}}
	s, p := newTestPolicies(r)
	set(t, s, class("gone", "dc9"))
	got, err := p.Live(context.Background(), "shop", []string{"new", "gone"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := got.Class("new"); err != nil {
		t.Errorf("a class that the watch has not seen: %v", err)
	}
	if _, err := got.Class("gone"); !errors.Is(err, policy.ErrClassNotFound) {
		t.Errorf("a class deleted since: %v", err)
	}
}

func TestPoliciesLive_ReturnsAPIErrors(t *testing.T) {
	r := &reader{err: apierrors.NewForbidden(schema.GroupResource{}, "dc1", nil)}
	if _, err := NewPolicies(state.New(state.Options{}), r).Live(context.Background(), "shop", []string{"dc1"}); !apierrors.IsForbidden(err) {
		t.Errorf("got %v", err)
	}
}

func TestPoliciesLive_SkipsClassesWhenNoneIsNeeded(t *testing.T) {
	r := &reader{}
	got, err := NewPolicies(state.New(state.Options{}), r).Live(context.Background(), "shop", nil)
	if err != nil || len(got.Names()) > 0 || r.classReads.Load() > 0 {
		t.Errorf("got %v, %v after %d reads of classes", got, err, r.classReads.Load())
	}
}

func TestPoliciesLive_MissingCRDIsAnError(t *testing.T) {
	r := &reader{err: apierrors.NewGenericServerResponse(404, "get", schema.GroupResource{Resource: "affinityclasses"}, "dc1", "404 page not found", 0, true)}
	if _, err := NewPolicies(state.New(state.Options{}), r).Live(context.Background(), "shop", []string{"dc1"}); err == nil {
		t.Error("a missing CRD was reported as a missing class")
	}
}

func TestPoliciesLive_ConcurrentCallsShareReads(t *testing.T) {
	r := &reader{classes: map[string]*v1alpha1.AffinityClass{"dc1": class("dc1", "dc1")}}
	_, p := newTestPolicies(r)
	var wait sync.WaitGroup
	for range 500 {
		wait.Go(func() {
			if _, err := p.Live(context.Background(), "shop", []string{"dc1"}); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
	if n := r.reads.Load(); n > 20 {
		t.Errorf("500 reviews at once made %d reads", n)
	}
}

// Naming many different classes must not cause more reads than naming one, or a tenant could use up
// the client's rate limit.
func TestPoliciesLive_DistinctClassNamesShareReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reader{}
		_, p := newTestPolicies(r)
		var wait sync.WaitGroup
		for n := range 2000 {
			wait.Go(func() {
				if _, err := p.Live(context.Background(), "shop", []string{fmt.Sprint("made-up-", n)}); err != nil {
					t.Error(err)
				}
			})
			time.Sleep(500 * time.Microsecond)
		}
		wait.Wait()
		if n := r.classReads.Load(); n > 1000/20+2 {
			t.Errorf("2000 names in a second made %d reads of classes", n)
		}
		time.Sleep(time.Minute)
	})
}

func TestPoliciesLive_ErrorNamesUnreadKind(t *testing.T) {
	r := &reader{exemptions: errors.New("etcd is unavailable")}
	_, err := NewPolicies(state.New(state.Options{}), r).Live(context.Background(), "shop", []string{"dc1"})
	var unread *policy.Unread
	if !errors.As(err, &unread) || unread.What != "the AffinityExemptions" || !errors.Is(err, r.exemptions) {
		t.Errorf("got %v", err)
	}
}

func TestPoliciesCurrent_ReadsUnknownNamespaceLive(t *testing.T) {
	r := &reader{tenants: map[client.ObjectKey]*tenantv1.Tenant{{Namespace: "tenant-root", Name: "acme"}: tenant("tenant-root", "acme", "dc1")}}
	s, p := newTestPolicies(r)
	got, err := p.Current(context.Background(), "tenant-acme")
	if err != nil {
		t.Fatal(err)
	}
	if nsPolicy := got.NamespacePolicy("tenant-acme"); !nsPolicy.Restricted || nsPolicy.Missing {
		t.Errorf("a new tenant's namespace is open: %+v", nsPolicy)
	}
	set(t, s, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "tenant-acme", Labels: map[string]string{policy.EnforceLabel: "deny"}}})
	before := r.reads.Load()
	if _, err := p.Current(context.Background(), "tenant-acme"); err != nil || r.reads.Load() != before {
		t.Errorf("a namespace that is known was read again: %v", err)
	}
}

func TestPoliciesLive_ReadsTenantsAndAllowedClasses(t *testing.T) {
	r := &reader{
		classes: map[string]*v1alpha1.AffinityClass{"dc1": class("dc1", "dc1"), "dc2": class("dc2", "dc2"), "dc3": class("dc3", "dc3")},
		tenants: map[client.ObjectKey]*tenantv1.Tenant{
			{Namespace: "tenant-root", Name: "acme"}: tenant("tenant-root", "acme", "dc1", "dc2"),
			{Namespace: "tenant-acme", Name: "web"}:  tenant("tenant-acme", "web", "dc2", "dc9"),
		},
	}
	got, err := NewPolicies(state.New(state.Options{}), r).Live(context.Background(), "tenant-acme-web", []string{"dc3"})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"dc2", "dc3"}, got.Names()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"dc2"}, got.NamespacePolicy("tenant-acme-web").Allowed); diff != "" {
		t.Error(diff)
	}
}

// The client allows 200 reads of a kind per second in total. A tenant must not use them all by
// naming many Tenants in dry runs, or by having many namespaces.
func TestLiveReads_AreLimitedPerTenant(t *testing.T) {
	r, l := &reader{}, &pagingReader{size: 1}
	for what, begin := range map[string]func() func(context.Context, string){
		"Tenants": func() func(context.Context, string) {
			_, p := newTestPolicies(r)
			return func(ctx context.Context, in string) { _, _ = p.Live(ctx, in, nil) }
		},
		"namespaces": func() func(context.Context, string) {
			_, p := newTestPolicies(r)
			return func(ctx context.Context, in string) { _, _ = p.Current(ctx, in) }
		},
		"subtenants": func() func(context.Context, string) {
			_, p := newTestPolicies(r)
			return func(ctx context.Context, in string) { _, _, _ = p.Subtenants(ctx, in, 1) }
		},
		"Pods": func() func(context.Context, string) {
			p := NewPlaces(nil, nil, l)
			return func(ctx context.Context, in string) { _, _ = p.Live(ctx, in) }
		},
	} {
		crowd := func(t *testing.T) {
			read, reads := begin(), func() int32 { return r.reads.Swap(0) + l.podLists.Swap(0) }
			var all sync.WaitGroup
			for i := range 2000 {
				all.Go(func() { read(t.Context(), fmt.Sprint("tenant-loud-", i)) })
			}
			time.Sleep(time.Second)
			if made := reads(); made > 400 {
				t.Errorf("%s: %d reads for one tenant in a second", what, made)
			}
			began := time.Now()
			if read(t.Context(), "tenant-quiet"); time.Since(began) > time.Second/4 {
				t.Errorf("%s: another waited for %s", what, time.Since(began))
			}
			all.Wait()
			time.Sleep(time.Minute) // let all rate limit timers end
			reads()
		}
		t.Run(what, func(t *testing.T) { synctest.Test(t, crowd) })
	}
}

func TestSubtenants_ReadsOnlyUpToLimit(t *testing.T) {
	server := apiserver.New(t, "")
	for i := range 20 {
		server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"namespace":"tenant-a","name":"t%02d"}}`, i))
	}
	names, total, err := NewPolicies(state.New(state.Options{}), newFilteringClient(t, server)).Subtenants(t.Context(), "tenant-a", 2)
	if got := fmt.Sprint(names, total, err, server.Largest()); got != "[t00 t01] 20 <nil> 2" {
		t.Errorf("names, how many there are, the error, the longest list: %s", got)
	}
}

// Exemptions never cover service accounts of governed namespaces. With a partial list of
// namespaces, one could.
func TestPolicies_FailUntilNamespacesAreSynced(t *testing.T) {
	s, p := newTestPolicies(&reader{})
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
		t.Errorf("with the first of the list: %v from the cache, %v live", current, live)
	}
	if err := errors.Join(namespaces.Replace(anyOf(shop), "1"), errors.Join(ask())); err != nil {
		t.Errorf("with all of it: %v", err)
	}
}

func TestPolicies_DeployingFailsUntilReleasesAreSynced(t *testing.T) {
	s, p := newTestPolicies(&reader{})
	p.Watch = NewWatch(nil, s, logr.Discard())
	if _, err := p.Deploying(t.Context(), "shop"); !errors.Is(err, errNotSynced) {
		t.Errorf("before the first list: got error %v, want %v", err, errNotSynced)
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

// A Pod that names no class would otherwise be admitted to reserved nodes by a replica that has just
// started.
func TestPolicies_ReadExclusiveClassesUntilSynced(t *testing.T) {
	gpu := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	gpu.Spec.NodeSelector = map[string]string{"gpu": "true"}
	gpu.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
	s, p := newTestPolicies(&reader{classes: map[string]*v1alpha1.AffinityClass{"gpu": gpu}})
	p.Watch = NewWatch(nil, s, logr.Discard())
	if err := p.Watch.kinds[state.Namespace].Replace(nil, "1"); err != nil {
		t.Fatal(err)
	}
	if got, err := p.Current(t.Context(), "shop"); err != nil || len(got.Exclusive()) != 1 {
		t.Errorf("Current: got %v, %v", got, err)
	}
	if got, err := p.Live(t.Context(), "shop", nil); err != nil || len(got.Exclusive()) != 1 {
		t.Errorf("Live: got %v, %v", got, err)
	}
}

// Injection would otherwise omit a Pod's class, or add one to an exempt Pod.
func TestPolicies_ReadAllClassesAndExemptionsUntilSynced(t *testing.T) {
	exemption := v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "importer"}, Spec: v1alpha1.AffinityExemptionSpec{
		Usernames: []string{"system:serviceaccount:platform:importer"}, Namespaces: []string{"shop"}, Reason: "imports disks",
	}}
	r := &reader{classes: map[string]*v1alpha1.AffinityClass{"dc1": class("dc1", "dc1")}, exempted: []v1alpha1.AffinityExemption{exemption}}
	s, p := newTestPolicies(r)
	p.Watch = NewWatch(nil, s, logr.Discard())
	objects.Must(t, p.Watch.kinds[state.Namespace].Replace(nil, "1"))

	got, err := p.Current(t.Context(), "shop")
	objects.Must(t, err)
	if len(got.Names()) != 1 || len(got.Exemptions()) != 1 {
		t.Errorf("got the classes %v and %d exemptions, want one of each", got.Names(), len(got.Exemptions()))
	}

	r.exemptions = errors.New("timeout")
	if _, err := p.Current(t.Context(), "shop"); !errors.Is(err, r.exemptions) {
		t.Errorf("got error %v, want %v", err, r.exemptions)
	}
}
