package state_test

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

func TestRuntimeClass_MissingOnlyOnceTheKindIsRead(t *testing.T) {
	s := state.New(state.Options{Extent: state.PoliciesOnly})
	if err := s.Set(state.RuntimeClass, &nodev1.RuntimeClass{ObjectMeta: metav1.ObjectMeta{Name: "kata"}}); err != nil {
		t.Fatal(err)
	}
	if class, err := s.Fork().RuntimeClass("kata"); class == nil || err != nil {
		t.Errorf("a known class: got %v, %v", class, err)
	}
	if _, err := s.RuntimeClass("other"); err == nil {
		t.Error("a class counts as missing although the kind was not listed")
	}
	s.MarkRead(state.RuntimeClass, "")
	s.Gone(state.RuntimeClass, types.NamespacedName{Name: "kata"})
	if class, err := s.RuntimeClass("kata"); class != nil || err != nil {
		t.Errorf("a deleted class: got %v, %v", class, err)
	}
}

func TestLimitRanges_UnreadUnlessAbsentFromFiles(t *testing.T) {
	s := state.New(state.Options{})
	for reason, unread := range map[error]bool{errors.New("forbidden"): true, state.ErrNotInFiles: false, nil: false} {
		s.RecordRead(state.LimitRange, "", reason)
		if _, err := s.LimitRanges("shop"); (err != nil) != unread {
			t.Errorf("after %v: got the error %v", reason, err)
		}
	}
	huge := &corev1.LimitRange{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "huge"}}
	huge.Spec.Limits = make([]corev1.LimitRangeItem, 5000)
	state.Lookup(state.LimitRange).Strip(s.Options(), huge)
	s.MarkRead(state.LimitRange, "")
	if err := s.Set(state.LimitRange, huge); err != nil {
		t.Fatal(err)
	}
	if _, err := s.LimitRanges("shop"); err == nil || len(huge.Spec.Limits) > 0 {
		t.Errorf("a LimitRange that is too large to cache keeps %d items, with the error %v", len(huge.Spec.Limits), err)
	}
}

func TestNamespaceNodeSelector_SurvivesStripping(t *testing.T) {
	s := state.New(state.Options{})
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Annotations: map[string]string{podmodel.NodeSelectorAnnotation: "pool=a"}}}
	state.Lookup(state.Namespace).Strip(s.Options(), namespace)
	if err := s.Set(state.Namespace, namespace); err != nil || s.NamespaceNodeSelector("shop") != "pool=a" {
		t.Errorf("got %q, %v", s.NamespaceNodeSelector("shop"), err)
	}
}
