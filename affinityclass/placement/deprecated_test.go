package placement

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

func TestDeprecatedNames_ForwardToReplacements(t *testing.T) {
	if large := (&v1.PodSpec{Tolerations: make([]v1.Toleration, 3000)}); !Outsized(large) || Outsized(&v1.PodSpec{}) {
		t.Error("Outsized must be true for the large PodSpec only")
	}
	if !Vast(new(resource.MustParse("1e31"))) || Vast(new(resource.MustParse("1Ti"))) {
		t.Error("Vast must be true for 1e31 only")
	}
	claim := &v1.Volume{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{}}}
	if !Ties(claim) || Ties(&v1.Volume{}) {
		t.Error("Ties must be true for the claim only")
	}
}
