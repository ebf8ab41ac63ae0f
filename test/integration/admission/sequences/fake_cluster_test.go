package sequences_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// fakeCluster is an in-memory stand-in for the API server, the webhook's watches and the leader's
// controllers. It runs the real review code on a State that sees every change immediately. Client
// methods that it does not implement panic.
type fakeCluster struct {
	client.Client
	state    *state.State
	reviewer *review.Reviewer
	classes  map[string]*v1alpha1.AffinityClass
	tenants  map[client.ObjectKey]*tenantv1.Tenant
	releases map[client.ObjectKey]*unstructured.Unstructured
	touches  int
}

func newFakeCluster() (*fakeCluster, error) {
	m := &fakeCluster{
		state: state.New(state.Options{Extent: state.PoliciesOnly}), classes: map[string]*v1alpha1.AffinityClass{},
		tenants: map[client.ObjectKey]*tenantv1.Tenant{}, releases: map[client.ObjectKey]*unstructured.Unstructured{},
	}
	m.reviewer = review.New(review.Files(m.hops()), state.Fixed{State: m.state}, review.Options{
		Referrers: m, Subtenants: m, Releases: m.state.Releases(), State: review.NotAsked{},
	})
	for _, name := range spaces {
		labels := map[string]string{policy.EnforceLabel: "deny"}
		if name != plain {
			labels[policy.TenantLabel] = "true"
		}
		if err := m.state.Set(state.Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}); err != nil {
			return nil, err
		}
	}
	return m, nil
}

type getter func(lineage.Ref) (*lineage.Object, error)

func (g getter) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) { return g(ref) }

func (m *fakeCluster) hops() getter {
	return func(ref lineage.Ref) (*lineage.Object, error) {
		if found, ok := m.state.Releases().Release(ref.Namespace, ref.Name); ok && ref.GroupKind == lineage.HelmRelease {
			return found, nil
		}
		return nil, lineage.ErrNotFound
	}
}

// Referrers lists the objects that use a class. It is called when a class is deleted.
func (m *fakeCluster) Referrers(_ context.Context, class string, _ int) (names []string, total int, err error) {
	for key, release := range m.releases {
		if release.GetLabels()[policy.ClassLabel] == class {
			names = append(names, key.String())
		}
	}
	for key, tenant := range m.tenants {
		if tenant.Spec.DefaultAffinityClass == class || slices.Contains(tenant.Spec.AllowedAffinityClasses, class) {
			names = append(names, key.String())
		}
	}
	return names, len(names), nil
}

// Subtenants lists the Tenants in a namespace. It is called when a Tenant is deleted.
func (m *fakeCluster) Subtenants(_ context.Context, namespace string, _ int) (names []string, total int, err error) {
	for key := range m.tenants {
		if key.Namespace == namespace {
			names = append(names, key.Name)
		}
	}
	return names, len(names), nil
}

func notFound(name string) error { return apierrors.NewNotFound(schema.GroupResource{}, name) }

// verdictError converts a verdict to the error that the API server would return.
func verdictError(v *review.Verdict) error {
	if v.Admits() {
		return nil
	}
	return &apierrors.StatusError{ErrStatus: metav1.Status{Status: metav1.StatusFailure, Code: v.Code, Reason: v.StatusReason(), Message: v.Message}}
}

func (m *fakeCluster) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	switch into := into.(type) {
	case *tenantv1.Tenant:
		m.tenants[key].DeepCopyInto(into)
		return nil
	case *unstructured.Unstructured:
		into.Object = m.releases[key].DeepCopy().Object
		return nil
	}
	return notFound(key.Name) // classes are read only to check that they were deleted
}

func (m *fakeCluster) List(_ context.Context, into client.ObjectList, _ ...client.ListOption) error {
	for _, release := range m.releases {
		into.(*unstructured.UnstructuredList).Items = append(into.(*unstructured.UnstructuredList).Items, *release)
	}
	return nil
}

func (m *fakeCluster) Create(ctx context.Context, object client.Object, _ ...client.CreateOption) error {
	switch object := object.(type) {
	case *corev1.Pod:
		asked := &review.Request{Namespace: object.Namespace}
		asked.Pod.Metadata.Name, asked.Pod.Spec.NodeSelector = object.Name, object.Spec.NodeSelector
		v := m.reviewer.Pod(ctx, asked)
		return verdictError(&v)
	case *v1alpha1.AffinityClass:
		return m.setClass(object)
	case *tenantv1.Tenant:
		return m.setTenant(ctx, nil, object)
	case *unstructured.Unstructured:
		return m.admit(ctx, nil, object)
	}
	return errors.ErrUnsupported
}

func (m *fakeCluster) setClass(class *v1alpha1.AffinityClass) error {
	class.Generation++
	m.classes[class.Name] = class
	return m.state.Set(state.AffinityClass, class.DeepCopy())
}

func (m *fakeCluster) setTenant(ctx context.Context, old, tenant *tenantv1.Tenant) error {
	v := m.reviewer.Tenant(ctx, &review.TenantRequest{Namespace: tenant.Namespace, Object: tenant, Old: old})
	if err := verdictError(&v); err != nil {
		return err
	}
	m.tenants[client.ObjectKeyFromObject(tenant)] = tenant
	return m.state.Set(state.Tenant, tenant.DeepCopy())
}

func (m *fakeCluster) Update(ctx context.Context, object client.Object, _ ...client.UpdateOption) error {
	tenant := object.(*tenantv1.Tenant)
	return m.setTenant(ctx, m.tenants[client.ObjectKeyFromObject(tenant)], tenant)
}

func (m *fakeCluster) Patch(ctx context.Context, object client.Object, patch client.Patch, _ ...client.PatchOption) error {
	text, err := patch.Data(object)
	var change map[string]any
	if err = errors.Join(err, json.Unmarshal(text, &change)); err != nil {
		return err
	}
	if class, ok := object.(*v1alpha1.AffinityClass); ok {
		next := m.classes[class.Name].DeepCopy()
		next.Spec.Tolerations = nil
		return errors.Join(json.Unmarshal(text, next), m.setClass(next))
	}
	old := m.releases[client.ObjectKeyFromObject(object)]
	next := old.DeepCopy()
	next.Object = merge(next.Object, change)
	return m.admit(ctx, old, next)
}

// merge applies a JSON merge patch.
func merge(into, change map[string]any) map[string]any {
	into = maps.Clone(into)
	if into == nil {
		into = map[string]any{}
	}
	for key, value := range change {
		switch value := value.(type) {
		case nil:
			delete(into, key)
		case map[string]any:
			below, _ := into[key].(map[string]any)
			into[key] = merge(below, value)
		default:
			into[key] = value
		}
	}
	return into
}

func (m *fakeCluster) Delete(ctx context.Context, object client.Object, _ ...client.DeleteOption) error {
	key, v, kind := client.ObjectKeyFromObject(object), review.Verdict{}, state.HelmRelease
	switch object := object.(type) {
	case *v1alpha1.AffinityClass:
		v, kind = m.reviewer.Class(ctx, &review.ClassRequest{Old: object}), state.AffinityClass
	case *tenantv1.Tenant:
		v, kind = m.reviewer.Tenant(ctx, &review.TenantRequest{Namespace: key.Namespace, Old: object}), state.Tenant
	}
	if err := verdictError(&v); err != nil {
		return err
	}
	switch kind {
	case state.AffinityClass:
		delete(m.classes, key.Name)
	case state.Tenant:
		delete(m.tenants, key)
	default:
		delete(m.releases, key)
	}
	m.state.Gone(kind, key)
	return nil
}

func (m *fakeCluster) Status() client.SubResourceWriter { return status{memory: m} }

// status writes the status of a release, which is not subject to admission.
type status struct {
	client.SubResourceWriter
	memory *fakeCluster
}

func (s status) Patch(_ context.Context, object client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	text, err := patch.Data(object)
	var change map[string]any
	if err = errors.Join(err, json.Unmarshal(text, &change)); err != nil {
		return err
	}
	next := s.memory.releases[client.ObjectKeyFromObject(object)].DeepCopy()
	next.Object = merge(next.Object, change)
	return s.memory.store(next)
}

func (m *fakeCluster) store(release *unstructured.Unstructured) error {
	m.releases[client.ObjectKeyFromObject(release)] = release
	return m.state.Set(state.HelmRelease, release.DeepCopy())
}

// admit mutates and validates a release if the chart's match conditions would send it to the
// webhook.
func (m *fakeCluster) admit(ctx context.Context, old, next *unstructured.Unstructured) error {
	if old == nil || !reflect.DeepEqual(old.Object["metadata"], next.Object["metadata"]) || !reflect.DeepEqual(old.Object["spec"], next.Object["spec"]) {
		asked, err := newReleaseRequest(old, next)
		if err != nil {
			return err
		}
		if err := applyPatch(next, m.reviewer.CompleteRelease(ctx, asked)); err != nil {
			return err
		}
		if asked, err = newReleaseRequest(old, next); err != nil {
			return err
		}
		v := m.reviewer.Release(ctx, asked)
		if err := verdictError(&v); err != nil {
			return err
		}
	}
	if old == nil || !reflect.DeepEqual(old.Object["spec"], next.Object["spec"]) {
		next.SetGeneration(next.GetGeneration() + 1)
	}
	return m.store(next)
}

func newReleaseRequest(old, next *unstructured.Unstructured) (*review.ReleaseRequest, error) {
	asked := &review.ReleaseRequest{Namespace: next.GetNamespace(), Object: &review.HelmRelease{}}
	err := convert(next.Object, asked.Object)
	if old != nil {
		asked.Old = &review.HelmRelease{}
		err = errors.Join(err, convert(old.Object, asked.Old))
	}
	return asked, err
}

func convert(from, into any) error {
	text, err := json.Marshal(from)
	return errors.Join(err, json.Unmarshal(text, into))
}

// applyPatch applies a JSON patch whose paths address only object members.
func applyPatch(release *unstructured.Unstructured, patch []review.PatchOp) error {
	var ops []struct {
		Op    string `json:"op"`
		Path  string `json:"path"`
		Value any    `json:"value"`
	}
	if err := convert(patch, &ops); err != nil {
		return err
	}
	for _, op := range ops {
		at := release.Object
		steps := strings.Split(op.Path[1:], "/")
		for i, step := range steps {
			step = strings.NewReplacer("~1", "/", "~0", "~").Replace(step)
			if i < len(steps)-1 {
				at = at[step].(map[string]any)
				continue
			}
			if delete(at, step); op.Op != "remove" {
				at[step] = op.Value
			}
		}
	}
	return nil
}

// syncChildReleases imitates the leader: it triggers an update of each child release whose class
// differs from its parent's.
func (m *fakeCluster) syncChildReleases(ctx context.Context, space string) error {
	whole, part := m.releases[client.ObjectKey{Namespace: space, Name: "whole"}], m.releases[client.ObjectKey{Namespace: space, Name: "part"}]
	if whole == nil || part == nil {
		return nil
	}
	wanted, has := whole.GetLabels()[policy.ClassLabel], part.GetLabels()[policy.ClassLabel]
	if wanted == has || wanted == "" && part.GetAnnotations()[policy.SourceAnnotation] != string(policy.Parent) {
		return nil
	}
	m.touches++
	touch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"%d"}}}`, policy.ResolveAnnotation, m.touches)
	return m.Patch(ctx, part, client.RawPatch(types.MergePatchType, touch))
}
