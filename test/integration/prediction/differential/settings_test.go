package differential_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The server's own reports must agree with its admission under settings other than the defaults.
func TestServerReports_FollowTheSettings(t *testing.T) {
	t.Parallel()
	ctx, cp := t.Context(), controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()})
	p, err := platform.Prepare(ctx, cp, platform.Options{
		Values: []string{"server.podLabels=false,server.lineageLabels=false,policyReports=true,placementRecords.enabled=true"},
		Flags:  []string{"--policy-reports=200ms"},
	})
	objects.Must(t, err)
	crds, err := platform.Manifests("test/testdata/published")
	objects.Must(t, err)
	objects.Must(t, p.Apply(ctx, crds...))

	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "a"}}
	class.Spec.NodeSelector = map[string]string{zoneKey: "a"}
	external := map[string]string{lineage.LabelApplicationKind: "Importer"}
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "importers"}}
	exemption.Spec.Usernames, exemption.Spec.Reason, exemption.Spec.PodSelector = []string{"importer"}, "imports", &v1alpha1.PodSelector{MatchLabels: external}
	shop := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: "shop", Labels: map[string]string{policy.EnforceLabel: "deny"}, Annotations: map[string]string{policy.DefaultClassAnnotation: "a"},
	}}
	for _, object := range []client.Object{class, exemption, shop} {
		objects.Must(t, p.Client.Create(ctx, object))
	}
	objects.Must(t, cp.AddNodes(ctx, []controlplane.NodeSpec{{Name: "a", Labels: class.Spec.NodeSelector}}))
	objects.Must(t, p.Start(ctx))
	newPod := func(name string) *corev1.Pod {
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "example.com/app:1"}}}}
	}

	t.Run("a PolicyReport matches exemptions on external application labels", func(t *testing.T) {
		config, err := cp.ConfigFor("importer", "system:masters")
		objects.Must(t, err)
		importer, err := client.New(config, client.Options{})
		objects.Must(t, err)
		exempt := newPod("exempt")
		exempt.Labels = external
		objects.Must(t, importer.Create(ctx, exempt))
		// This Pod is reported once it names a missing class, which shows that the report has seen both Pods.
		later := newPod("later")
		later.Spec.NodeSelector = class.Spec.NodeSelector
		objects.Must(t, p.Client.Create(ctx, later))
		later.Annotations = map[string]string{policy.ClassAnnotation: "missing"}
		objects.Must(t, p.Client.Update(ctx, later))

		report := &unstructured.Unstructured{}
		report.SetAPIVersion("wgpolicyk8s.io/v1alpha2")
		report.SetKind("PolicyReport")
		var failed int64
		harness.Holds(t, "the report lists a Pod", func() bool {
			if p.Client.Get(ctx, client.ObjectKey{Namespace: "shop", Name: "affinity-webhook"}, report) != nil {
				return false
			}
			failed, _, _ = unstructured.NestedInt64(report.Object, "summary", "fail")
			return failed > 0
		})
		if results, _ := json.Marshal(report.Object["results"]); failed != 1 || !bytes.Contains(results, []byte(`"later"`)) {
			t.Errorf("want only the Pod later to fail: %s", results)
		}
	})

	t.Run("a placement record has the class of an unlabelled Pod", func(t *testing.T) {
		var placed v1alpha1.NamespacePlacement
		attempt := 0
		harness.Eventually(t, func() error { // the leader records only the Pods that are bound after its election
			view := &v1alpha1.NamespaceAffinityList{}
			objects.Must(t, p.Client.List(ctx, view, client.InNamespace("shop")))
			if len(view.Items) > 0 && len(view.Items[0].Status.Placements) > 0 {
				placed = view.Items[0].Status.Placements[0]
				return nil
			}
			attempt++
			pod := newPod(fmt.Sprint("placed-", attempt))
			pod.Spec.NodeSelector = class.Spec.NodeSelector
			objects.Must(t, p.Client.Create(ctx, pod))
			objects.Must(t, p.Client.SubResource("binding").Create(ctx, pod, &corev1.Binding{Target: corev1.ObjectReference{Name: "a"}}))
			return errors.New("no placement is recorded")
		})
		if placed.Class != class.Name {
			t.Errorf("got %+v, want the class %s", placed, class.Name)
		}
	})
}
