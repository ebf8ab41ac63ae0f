package audit

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// A watch can deliver an unrelated Pod between two similar ones. Only adjacent Pods are evaluated together.
func TestAddHeld_OnlyAdjacentPodsShareARequest(t *testing.T) {
	impact, kin := NewScanner(state.New(state.Options{}), KnownKinds()), new(feed.Kin)
	held := func(name, generated string, kin *feed.Kin) *feed.CachedObject {
		return &feed.CachedObject{Kind: state.Pod, Kin: kin, Object: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, GenerateName: generated}}}
	}
	for _, pod := range []*feed.CachedObject{held("web-a", "web-", kin), held("web-b", "web-", kin), held("web-c", "", new(feed.Kin)), held("web-d", "web-", kin)} {
		if err := impact.AddHeld(pod); err != nil {
			t.Fatal(err)
		}
	}
	if s := impact.subjects; s[1].request != s[0].request || s[3].request == s[0].request {
		t.Errorf("the requests are %p, %p, %p and %p", s[0].request, s[1].request, s[2].request, s[3].request)
	}
}
