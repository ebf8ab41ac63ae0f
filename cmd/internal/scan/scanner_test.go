package scan

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// A watch can deliver an unrelated Pod between two similar ones. Only adjacent Pods are evaluated together.
func TestAddCached_OnlyAdjacentPodsShareARequest(t *testing.T) {
	impact, kin := NewScanner(state.New(state.Options{}), inventory.KnownKinds()), new(feed.Kin)
	held := func(name, generated string, kin *feed.Kin) *feed.CachedObject {
		return &feed.CachedObject{Kind: state.Pod, Kin: kin, Object: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, GenerateName: generated}}}
	}
	for _, pod := range []*feed.CachedObject{held("web-a", "web-", kin), held("web-b", "web-", kin), held("web-c", "", new(feed.Kin)), held("web-d", "web-", kin)} {
		if err := impact.AddCached(pod); err != nil {
			t.Fatal(err)
		}
	}
	if s := impact.inventory.Subjects; s[1].Request != s[0].Request || s[3].Request == s[0].Request {
		t.Errorf("the requests are %p, %p, %p and %p", s[0].Request, s[1].Request, s[2].Request, s[3].Request)
	}
}

// Arithmetic on such a quantity is very slow, and a tenant can write one.
func TestAdd_CapsHugeQuantities(t *testing.T) {
	const spec = `spec: {containers: [{resources: {requests: {cpu: "1e99"}}}]}`
	documents, err := manifest.Read("", strings.NewReader(
		"{apiVersion: v1, kind: Pod, metadata: {name: a}, "+spec+"}\n---\n{apiVersion: batch/v1, kind: Job, metadata: {name: b}, spec: {template: {"+spec+"}}}"))
	if err != nil {
		t.Fatal(err)
	}
	scanner := NewScanner(state.New(state.Options{}), inventory.KnownKinds())
	for i := range documents {
		if err := scanner.Add(&documents[i]); err != nil {
			t.Fatal(err)
		}
		if s := scanner.inventory.Subjects[i]; podrequest.Pod(s.Request, s.FullSpec).Spec.Containers[0].Resources.Requests.Cpu().AsApproximateFloat64() > 2e30 {
			t.Errorf("the request of the %s is not capped", s.Object.Kind)
		}
	}
}
