package podinfo

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestDefaultSpreadSelector_IgnoresLabelsFromNode(t *testing.T) {
	pod := &v1.Pod{ObjectMeta: metav1.ObjectMeta{
		Labels:          map[string]string{"app": "db", v1.LabelTopologyZone: "z1", v1.LabelTopologyRegion: "r1"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "db", Controller: new(true)}},
	}}
	if got := defaultSpreadSelector(pod).String(); got != "app=db" {
		t.Errorf("got selector %s, want app=db", got)
	}
}
