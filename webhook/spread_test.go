package webhook_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// spreadingReviewer injects a class that spreads over zones. Claims that start with "zonal" are bound
// to a volume in one zone, and the claim "unreadable" cannot be read.
func spreadingReviewer() *review.Reviewer {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "eu", map[string]string{"region": "eu"}
	class.Spec.TopologySpread = []v1alpha1.TopologySpread{{TopologyKey: corev1.LabelTopologyZone, MinDomains: 3}}
	policies := policy.New(class).WithNamespace("tenant-a", policy.Namespace{Mode: policy.Deny, Inject: true, DefaultClass: "eu"})
	return review.New(review.Files(chains.Draw("Pod unrelated")), fixed.Policies{Policy: policies}, review.Options{
		State: review.NotAsked{},
		BoundVolumes: func(_ context.Context, _ string, claims []string) ([]*corev1.PersistentVolume, error) {
			switch {
			case slices.Contains(claims, "unreadable"):
				return nil, errors.New("timeout")
			case slices.Contains(claims, "zonal") || slices.Contains(claims, "zonal-db-2"):
				return []*corev1.PersistentVolume{{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{corev1.LabelTopologyZone: "a"}}}}, nil
			}
			return nil, nil
		},
	})
}

func TestMutatePod_RelaxesSpreadForBoundOrUnreadClaims(t *testing.T) {
	claim := func(name string) string { return fmt.Sprintf(`{"persistentVolumeClaim":{"claimName":%q}}`, name) }
	config := newServer(releaseInDC1).config
	config.Reviewer = spreadingReviewer()
	for name, tt := range map[string]struct {
		volumes string
		hard    bool
	}{
		"no claim":         {`{"emptyDir":{}}`, true},
		"unbound":          {claim("new"), true},
		"bound":            {`{"emptyDir":{}},` + claim("new") + "," + claim("zonal"), false},
		"unreadable":       {claim("unreadable"), false},
		"too many claims":  {strings.Repeat(claim("new")+",", 200) + claim("new"), false},
		"too many volumes": {strings.Repeat("{},", bounded.Elements) + claim("new"), false},
	} {
		body := admissionReview("", "v1", "pods", `"CREATE","object":{"metadata":{"name":"a","labels":{"affinity.cozystack.io/workload":"db"}},"spec":{"volumes":[`+tt.volumes+`]}}`)
		got := decodeResponse(t, post(t, webhook.MutatePod(config), body))
		patch := string(got.Patch)
		if !got.Allowed || !strings.Contains(patch, corev1.LabelTopologyZone) ||
			strings.Contains(patch, "DoNotSchedule") != tt.hard || strings.Contains(patch, "minDomains") != tt.hard {
			t.Errorf("%s: allowed=%t with patch %s", name, got.Allowed, patch)
		}
	}
}

func TestTemplate_GetsTheSpreadOfTheFirstPod(t *testing.T) {
	for start, want := range map[int]corev1.UnsatisfiableConstraintAction{0: corev1.DoNotSchedule, 2: corev1.ScheduleAnyway} {
		request, err := review.NewTemplate("tenant-a", "apps", fmt.Appendf(nil, `{"kind":"StatefulSet","metadata":{"name":"db"},
			"spec":{"ordinals":{"start":%d},"template":{"spec":{}},"volumeClaimTemplates":[{"metadata":{"name":"zonal"}}]}}`, start))
		if err != nil {
			t.Fatal(err)
		}
		injection := spreadingReviewer().Template(t.Context(), request).Facts.Injection
		if injection == nil || injection.TopologySpread[0].WhenUnsatisfiable != want {
			t.Errorf("first ordinal %d: injected %+v, want %s", start, injection, want)
		}
	}
}
