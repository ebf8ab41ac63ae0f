package review_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

const takesCommon = `{"metadata":{"name":"web"},"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"common"}]}}`

// written returns a release after mutation, and its verdict.
func written(t *testing.T, w *world, values *kept, before, object string) (string, review.Verdict) {
	t.Helper()
	reviewer := review.New(w.begin, w, review.Options{Values: values, Deliveries: delivery.Config{ValuesFrom: []string{"ConfigMap", "Secret"}}})
	request := func() *review.ReleaseRequest {
		req := &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, object)}
		if before != "" {
			req.Old = decodeRelease(t, before)
		}
		return req
	}
	object = apply(t, object, reviewer.CompleteRelease(t.Context(), request()))
	return object, reviewer.Release(t.Context(), request())
}

// asStored returns the release as the owner walk finds it.
func asStored(t *testing.T, object string) *lineage.Object {
	t.Helper()
	h := decodeRelease(t, object)
	found := release("web", "")
	found.Labels, found.Annotations = h.Metadata.Labels, h.Metadata.Annotations
	return found
}

// GitOps tools write a release and its ConfigMap in any order, and dry-run the release before
// either.
func TestRelease_CreatedBeforeValuesFrom(t *testing.T) {
	w, values := tenantWorld(), &kept{texts: map[string]string{}}
	early, v := written(t, w, values, "", takesCommon)
	if !v.Admits() || len(v.Warnings) != 1 || !strings.Contains(v.Warnings[0], "ConfigMap shop/common does not exist, and may name the AffinityClass") {
		t.Fatalf("%s %s, warnings %q", v.Kind, v.Message, v.Warnings)
	}
	if !strings.Contains(v.Warnings[0], "rejects the release's Pods") {
		t.Errorf("the warning does not say that its Pods are rejected: %s", v.Warnings[0])
	}
	// The class is unknown, which is not the same as having none.
	shop, req := shop()
	shop.classes, shop.liveClasses = w.classes, w.classes
	shop.cached["HelmRelease/web"] = asStored(t, early)
	shop.live["HelmRelease/web"] = shop.cached["HelmRelease/web"]
	for mode, want := range map[policy.Mode]review.Kind{policy.Deny: review.Unknown, policy.Warn: review.Warned, policy.Audit: review.Warned} {
		req.Mode = mode
		if v := evaluatePod(shop, req); v.Kind != want || v.Reason != review.ClassAwaited {
			t.Errorf("in %s a Pod is answered with %s %s: %s", mode, v.Kind, v.Reason, v.Message)
		}
	}
	// Once the ConfigMap exists the class is derived. That is not a class change, so Pods without
	// the class are denied.
	for text, want := range map[string]string{"affinityClass: dc1": "dc1/valuesFrom/ injected", "replicas: 2": "//"} {
		values.texts["ConfigMap common values.yaml"] = text
		if late, v := written(t, w, values, early, early); !v.Admits() || derivedFields(t, late) != want {
			t.Errorf("%s: %s, the release has %s, want %s", text, v.Message, derivedFields(t, late), want)
		}
	}
}

func TestRelease_KeepsClassWhileValuesAreMissing(t *testing.T) {
	w, values := tenantWorld(), &kept{texts: map[string]string{"ConfigMap common values.yaml": "affinityClass: dc1"}}
	stored, _ := written(t, w, values, "", takesCommon)
	renamed, v := written(t, w, values, stored, strings.Replace(stored, `"name":"common"`, `"name":"common-2"`, 1))
	if got := derivedFields(t, renamed); !v.Admits() || got != "dc1/valuesFrom/ injected" || len(v.Warnings) != 1 {
		t.Errorf("%s, it has %s, warnings %q", v.Message, got, v.Warnings)
	}
	values.texts["ConfigMap common-2 values.yaml"] = "affinityClass: dc2"
	if changed, v := written(t, w, values, renamed, renamed); !v.Admits() || derivedFields(t, changed) != "dc2/valuesFrom/dc1 injected" {
		t.Errorf("%s, it has %s", v.Message, derivedFields(t, changed))
	}
}

func TestRelease_UnreadableValuesOutsideDenyMode(t *testing.T) {
	for mode, code := range map[policy.Mode]int32{policy.Deny: 503, policy.Warn: 0, policy.Audit: 0} {
		w := tenantWorld()
		w.classes = w.classes.WithNamespace(elsewhere, policy.Namespace{Mode: mode})
		if _, v := written(t, w, &kept{err: errors.New("away")}, "", takesCommon); v.Code != code || len(v.Warnings) > 0 != (code == 0) {
			t.Errorf("%s: %d %s, warnings %q", mode, v.Code, v.Message, v.Warnings)
		}
	}
}

// The cache may still have the mode that the namespace has just left.
func TestRelease_ModeOfTheRequestDecidesOnUnreadableValues(t *testing.T) {
	w := tenantWorld()
	req := &review.ReleaseRequest{Namespace: elsewhere, Mode: policy.Warn, Object: decodeRelease(t, takesCommon)}
	patch := review.New(w.begin, w, review.Options{Values: &kept{err: errors.New("timeout")}}).CompleteRelease(t.Context(), req)
	if got := derivedFields(t, apply(t, takesCommon, patch)); got != "/valuesFrom/" {
		t.Errorf("got %q, want a class that is not known yet", got)
	}
}

// asked records which classes are read live.
type asked struct {
	*world
	names []string
}

func (a *asked) Live(ctx context.Context, namespace string, names []string) (*policy.Snapshot, error) {
	a.names = append(a.names, names...)
	return a.world.Live(ctx, namespace, names)
}

func TestRelease_NeverShowsSecretContent(t *testing.T) {
	for text, from := range map[string]string{
		"hunter2":                `"valuesKey":"password","targetPath":"affinityClass"`,
		"Hunter2!":               `"valuesKey":"password","targetPath":"affinityClass"`,
		"affinityClass: hunter2": `"valuesKey":"password"`,
		"a: *hunter2":            `"valuesKey":"password"`,
	} {
		w, values := &asked{world: tenantWorld()}, &kept{texts: map[string]string{"Secret hidden password": text}}
		reviewer := review.New(w.begin, w, review.Options{Values: values, Deliveries: delivery.Config{ValuesFrom: []string{"Secret"}}})
		v := reviewer.Release(t.Context(), &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t,
			`{"metadata":{"name":"web"},"spec":{"valuesFrom":[{"kind":"Secret","name":"hidden",`+from+`}]}}`)})
		said := v.Message + strings.Join(v.Warnings, "") + v.Facts.Class() + strings.Join(w.names, "")
		for _, cause := range v.Causes {
			said += cause.Message
		}
		if v.Facts.Err != nil {
			said += v.Facts.Err.Error()
		}
		if v.Admits() || !strings.Contains(said, "Secret shop/hidden") || strings.Contains(strings.ToLower(said), "hunter2") {
			t.Errorf("%s: %s %s", text, v.Kind, said)
		}
	}
}

func TestPod_ExemptWhileClassIsAwaited(t *testing.T) {
	w, req := queued(t, false)
	awaits := release("web", "")
	awaits.Annotations = map[string]string{policy.SourceAnnotation: string(policy.FromValuesFrom)}
	w.cached["HelmRelease/web"] = awaits
	for user, want := range map[string]review.Reason{queue: review.Exempt, "jane": review.ClassAwaited} {
		req.Creator.Username = user
		if v := evaluatePod(w, req); v.Reason != want {
			t.Errorf("%s: %s %s", user, v.Kind, v.Reason)
		}
	}
}
