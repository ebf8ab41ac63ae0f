package review_test

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

func allLabels() review.LabelSet {
	return append(decoded.ApplicationLabels(), decoded.ClassLabels()...)
}

func TestLabels_FromReleaseAndClass(t *testing.T) {
	derived := map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io", lineage.LabelApplicationKind: "Postgres",
		lineage.LabelApplicationName: "web", policy.ClassLabel: "dc1",
	}
	set := func(path, value string) review.PatchOp {
		return review.PatchOp{Op: "add", Path: "/metadata/labels/apps.cozystack.io~1" + path, Value: value, Key: "apps.cozystack.io/" + path}
	}
	remove := func(path string) review.PatchOp {
		return review.PatchOp{Op: "remove", Path: "/metadata/labels/apps.cozystack.io~1" + path, Key: "apps.cozystack.io/" + path}
	}
	tests := []struct {
		name   string
		change func(*world, *review.Request)
		keep   review.LabelSet
		want   []review.PatchOp
	}{
		{"a Pod without labels gets them in one step", func(*world, *review.Request) {}, allLabels(),
			[]review.PatchOp{{Op: "add", Path: "/metadata/labels", Value: derived}}},
		{"other labels stay, ours are added beside them", func(_ *world, r *review.Request) { r.Pod.Metadata.Labels = map[string]string{"app": "web"} }, allLabels(),
			[]review.PatchOp{set("affinity-class", "dc1"), set("application.group", "apps.cozystack.io"), set("application.kind", "Postgres"), set("application.name", "web")}},
		{"a second pass changes nothing", func(_ *world, r *review.Request) { r.Pod.Metadata.Labels = derived }, allLabels(), nil},
		{"a wrong value on a Pod without a controller is replaced", func(_ *world, r *review.Request) {
			r.Pod.Metadata.OwnerReferences[0].Controller = nil
			r.Pod.Metadata.Labels = map[string]string{policy.ClassLabel: "dc2"}
		}, decoded.ClassLabels(), []review.PatchOp{set("affinity-class", "dc1")}},
		{"and removed where nothing can be derived", func(_ *world, r *review.Request) {
			r.Pod.Metadata.OwnerReferences = nil
			r.Pod.Metadata.Labels = map[string]string{policy.ClassLabel: "dc2", lineage.LabelApplicationName: "forged"}
		}, allLabels(), []review.PatchOp{remove("application.name"), remove("affinity-class")}},
		{"an owner that cannot be read sets nothing", func(w *world, r *review.Request) { w.failing["ReplicaSet"] = context.DeadlineExceeded }, allLabels(), nil},
		{"the labels of another lineage webhook are left alone", func(_ *world, r *review.Request) {
			r.Pod.Metadata.Labels = map[string]string{lineage.LabelApplicationName: "theirs"}
		}, decoded.ClassLabels(), []review.PatchOp{set("affinity-class", "dc1")}},
		{"a malformed class is no label of ours", func(w *world, r *review.Request) {
			w.cached["HelmRelease/web"] = release("web", "Dc_1")
			r.Pod.Metadata.Labels = map[string]string{"app": "web"}
		}, decoded.ClassLabels(), nil},
		{"a class that the namespace does not allow gives no label", func(w *world, r *review.Request) {
			w.classes = w.classes.WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: "dc1"})
			r.Pod.Metadata.OwnerReferences, r.Pod.Metadata.Annotations = nil, classAnnotation("dc2")
		}, decoded.ClassLabels(), nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w, req := shop()
			tt.change(w, req)
			got := review.New(w.begin, w, review.Options{}).Labels(context.Background(), req, tt.keep)
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestDeriveLabels_KeepsLabelsOfControlledPod(t *testing.T) {
	for name, tt := range map[string]struct {
		change   func(*world)
		label    string
		adds     int
		warnings int
	}{
		"matching value":   {func(*world) {}, "dc1", 3, 0},
		"other value":      {func(*world) {}, "dc2", 3, 1},
		"no release":       {func(w *world) { delete(w.cached, "HelmRelease/web") }, "dc2", 0, 1},
		"unreadable owner": {func(w *world) { w.failing["ReplicaSet"] = lineage.ErrForbidden }, "dc2", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, req := shop()
			tt.change(w)
			req.Pod.Metadata.Labels = map[string]string{policy.ClassLabel: tt.label}
			ops, warnings := review.New(w.begin, w, review.Options{}).DeriveLabels(t.Context(), req, allLabels())
			for _, op := range ops {
				if op.Op != "add" || op.Key == policy.ClassLabel {
					t.Errorf("the patch changes a label that the Pod arrived with: %+v", op)
				}
			}
			if len(ops) != tt.adds || len(warnings) != tt.warnings {
				t.Errorf("got patch %+v and warnings %q, want %d operations and %d warnings", ops, warnings, tt.adds, tt.warnings)
			}
		})
	}
}

// A controlled Pod keeps forged labels, so exemptions must not believe them.
func TestPod_ExemptionIgnoresForgedApplicationLabel(t *testing.T) {
	for _, tt := range []struct {
		selected string
		external bool
		want     review.Reason
	}{
		{"Importer", false, review.ContractBroken},
		{"Postgres", false, review.Exempt},
		{"Importer", true, review.Exempt},
	} {
		exemption := &v1alpha1.AffinityExemption{}
		exemption.Name, exemption.Spec.Usernames, exemption.Spec.Reason = "e", []string{"operator"}, "test"
		exemption.Spec.PodSelector = &v1alpha1.PodSelector{MatchLabels: map[string]string{lineage.LabelApplicationKind: tt.selected}}
		w, req := shop()
		w.classes = w.classes.WithExemption(exemption)
		w.liveClasses = w.classes
		req.Creator.Username, req.Pod.Spec.NodeSelector = "operator", nil
		req.Pod.Metadata.Labels = map[string]string{lineage.LabelApplicationKind: "Importer"}
		got := review.New(w.begin, w, review.Options{ExternalApplicationLabels: tt.external}).Pod(t.Context(), req)
		if got.Reason != tt.want {
			t.Errorf("%+v: got %s %s", tt, got.Kind, got.Reason)
		}
	}
}

func TestLabels_LongValueIsShortenedStably(t *testing.T) {
	label := func(name string) string {
		w, req := shop()
		w.cached["HelmRelease/web"].Labels[lineage.LabelApplicationName] = name
		ops := review.New(w.begin, w, review.Options{}).Labels(context.Background(), req, decoded.ApplicationLabels())
		return ops[0].Value.(map[string]string)[lineage.LabelApplicationName]
	}
	long := strings.Repeat("a", 53) + "-" + strings.Repeat("b", 40)
	got := label(long)
	if errs := validation.IsValidLabelValue(got); len(errs) > 0 {
		t.Fatalf("%q is no label value: %v", got, errs)
	}
	if got != label(long) {
		t.Error("two shortenings of one value differ")
	}
	if got == label(long+"c") {
		t.Error("two values with one head share a label")
	}
}
