package webhook_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The Pod of StatefulSet db mounts a volume in zone dc2, whose node has a taint.
func TestVolumeWarnings_LostToleration(t *testing.T) {
	node := func(zone, pool string, taints ...corev1.Taint) *corev1.Node {
		labels := map[string]string{corev1.LabelTopologyZone: zone, "pool": pool}
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: zone + pool, Labels: labels}, Spec: corev1.NodeSpec{Taints: taints}}
	}
	taint := func(key string) corev1.Taint { return corev1.Taint{Key: key, Effect: corev1.TaintEffectNoSchedule} }
	class := func(name string, spec v1alpha1.AffinityClassSpec) *v1alpha1.AffinityClass {
		spec.NodeSelector = map[string]string{"pool": "db"}
		return &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}
	}
	tolerant := v1alpha1.AffinityClassSpec{Tolerations: []v1alpha1.Toleration{{Key: "fast", Operator: "Exists"}}}
	policies := policy.New(class("fast", tolerant), class("twin", tolerant), class("plain", v1alpha1.AffinityClassSpec{}),
		class("grows", v1alpha1.AffinityClassSpec{ScalesFromZero: true}))
	get := getter(func(ref lineage.Ref) (*lineage.Object, error) {
		return &lineage.Object{GroupKind: ref.GroupKind, Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID}, nil
	})

	const (
		mounts    = `"volumes":[{"persistentVolumeClaim":{"claimName":"dc2"}}]`
		tolerates = `"tolerations":[{"key":"fast","operator":"Exists"}],`
		conflict  = "claim dc2 is bound to volume pv-dc2 in topology.kubernetes.io/zone=dc2, where its Pod no longer tolerates the taint fast:NoSchedule"
	)
	set := func(class, spec string) string {
		annotations := ""
		if class != "" {
			annotations = fmt.Sprintf("%q:%q", policy.ClassAnnotation, class)
		}
		return fmt.Sprintf(`{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db","annotations":{%s}},"spec":{"template":{"spec":{%s}}}}`, annotations, spec)
	}
	withClass, withToleration, withNeither := set("fast", mounts), set("", tolerates+mounts), set("", mounts)

	for name, tt := range map[string]struct {
		before, after string
		volumeNode    *corev1.Node // the default has the taint fast
		otherNode     *corev1.Node // the default has no taint, and is in another zone
		warns         bool
		reads         int
	}{
		"class removed":                 {before: withClass, after: withNeither, warns: true, reads: 2},
		"new class lacks it":            {before: withClass, after: set("plain", mounts), warns: true, reads: 2},
		"removed without a class":       {before: withToleration, after: withNeither, warns: true, reads: 2},
		"removed in a class":            {before: set("plain", tolerates+mounts), after: set("plain", mounts), warns: true, reads: 2},
		"open node outside its class":   {before: withClass, after: set("plain", mounts), otherNode: node("dc2", "web"), warns: true, reads: 2},
		"open node reaches the volume":  {before: withClass, after: withNeither, otherNode: node("dc2", "web"), reads: 2},
		"new class has it":              {before: withClass, after: set("twin", mounts), reads: 2},
		"new class may get other nodes": {before: withClass, after: set("grows", mounts), reads: 2},
		"node is only cordoned":         {before: withClass, after: withNeither, volumeNode: node("dc2", "db", taint(corev1.TaintNodeUnschedulable)), reads: 2},
		"never tolerated":               {before: withClass, after: withNeither, volumeNode: node("dc2", "db", taint("other")), reads: 2},
		"claim replaced too":            {before: withClass, after: set("", strings.Replace(mounts, "dc2", "dc1", 1)), reads: 1},
		"a queue may add it":            {before: withToleration, after: set("", `"schedulingGates":[{"name":"queue"}],`+mounts), reads: 2},
		"moved to the template":         {before: withClass, after: withToleration},
		"its class adds it":             {before: set("fast", tolerates+mounts), after: withClass},
		"toleration added":              {before: withNeither, after: withToleration},
		"other edit":                    {before: withToleration, after: set("", `"hostname":"a",`+tolerates+mounts)},
		"no claims":                     {before: set("", tolerates+`"volumes":[]`), after: set("", "")},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := []*corev1.Node{cmp.Or(tt.volumeNode, node("dc2", "db", taint("fast"))), cmp.Or(tt.otherNode, node("dc1", "db"))}
			options := review.Options{State: review.NotAsked{}, Inject: true, Nodes: func() []*corev1.Node { return nodes }}
			s, volumes := newServer(get), &zonalVolumes{}
			s.config.Volumes = volumes
			s.config.Reviewer = review.New(review.Files(get), fixed.Policies{Policy: policies}, options)

			update := admissionReview("apps", "v1", "statefulsets", `"UPDATE","oldObject":`+tt.before+`,"object":`+tt.after)
			got := decodeResponse(t, post(t, webhook.ValidateWorkload(s.config, policy.Deny), update))

			warnings, events := strings.Join(got.Warnings, "\n"), strings.Join(s.recorder.targets, ",")
			warned := strings.Contains(warnings, conflict) && events == "StatefulSet tenant-a/db VolumeOutsideClass"
			silent := !strings.Contains(warnings, "volume") && events == ""
			if !got.Allowed || tt.warns && !warned || !tt.warns && !silent || volumes.reads != tt.reads {
				t.Errorf("allowed %t after %d reads, warnings %q, Events %q", got.Allowed, volumes.reads, got.Warnings, events)
			}
		})
	}
}
