package review_test

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// FuzzPod checks that the evaluated fields decode to the same values as in the typed Pod that the
// API server stores.
func FuzzPod(f *testing.F) {
	for _, seed := range []string{
		`{}`, `{"spec":null}`, `{"metadata":{"labels":null,"name":"a"},"spec":{"nodeSelector":{"zone":"dc1"},"nodeName":"n"}}`,
		`{"spec":{"schedulingGates":[{"name":"a"}],"tolerations":[{"operator":"Exists","tolerationSeconds":7}]}}`,
		`{"spec":{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{},{"matchFields":[{"key":"metadata.name","operator":"In","values":["a"]}]}]}}}}}`,
		`{"spec":{"affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"k","labelSelector":{"matchLabels":{"a":"b"}}}]}}}}`,
		`{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"K","name":"n","uid":"u","controller":true}],"annotations":{"\u0000":"\ud800"}}}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var stored corev1.Pod
		if kjson.UnmarshalCaseSensitivePreserveInts([]byte(text), &stored) != nil {
			return
		}
		sent, err := json.Marshal(&stored)
		if err != nil {
			return
		}
		var read review.Pod
		if err := bounded.Unmarshal(sent, &read, 0); err != nil {
			t.Fatalf("%s: %v", sent, err)
		}
		if diff := cmp.Diff(partOf(t, sent), read, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s is read otherwise (-stored +read):\n%s", sent, diff)
		}
	})
}

// partOf extracts the evaluated fields from a typed Pod.
func partOf(t *testing.T, sent []byte) review.Pod {
	var pod corev1.Pod
	if err := json.Unmarshal(sent, &pod); err != nil {
		t.Fatal(err)
	}
	part := review.Pod{Metadata: review.Metadata{
		Name: pod.Name, GenerateName: pod.GenerateName, UID: pod.UID, Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
	}}
	part.Spec.NodeName, part.Spec.Tolerations, part.Spec.NodeSelector = pod.Spec.NodeName, pod.Spec.Tolerations, pod.Spec.NodeSelector
	for _, gate := range pod.Spec.SchedulingGates {
		part = gatedBy(part, gate.Name)
	}
	part.Spec.Affinity = affinityOf(pod.Spec.Affinity)
	return part
}

func affinityOf(a *corev1.Affinity) *affinityclass.Affinity {
	if a == nil {
		return nil
	}
	part := &affinityclass.Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
	if node := a.NodeAffinity; node != nil {
		part.NodeAffinity = &affinityclass.NodeAffinity{Required: node.RequiredDuringSchedulingIgnoredDuringExecution, Preferred: node.PreferredDuringSchedulingIgnoredDuringExecution}
	}
	return part
}
