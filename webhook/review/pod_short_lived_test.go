package review_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The owners are stand-ins, which have only the metadata of those that cert-manager, CloudNativePG and Helm create.
func TestAdvice_SaysWhereToEditShortLivedPod(t *testing.T) {
	hook := object(schema.GroupKind{Group: "batch", Kind: "Job"}, "migrate")
	hook.Annotations = lineage.OwnerAnnotations(map[string]string{"helm.sh/hook": "pre-upgrade"})

	for name, tt := range map[string]struct {
		owner *lineage.Object
		want  string
	}{
		"the template is in an Issuer": {
			object(schema.GroupKind{Group: "cert-manager.io", Kind: "Certificate"}, "www"),
			"remove pool from spec.nodeSelector in the Pod settings of Certificate www or of an object that it refers to; " +
				"or set the annotation affinity.cozystack.io/class=edge on Certificate www",
		},
		"the owner is known to have the settings": {
			object(schema.GroupKind{Group: "postgresql.cnpg.io", Kind: "Cluster"}, "db"),
			"remove pool from spec.nodeSelector for the Pods of Cluster db; or set the annotation affinity.cozystack.io/class=edge on Cluster db",
		},
		"Helm creates the hook again": {
			hook,
			"remove pool from spec.template.spec.nodeSelector, through its Helm chart; " +
				"or set the annotation affinity.cozystack.io/class=edge on Job migrate, through its Helm chart",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := shop()
			w.live[tt.owner.Kind+"/"+tt.owner.Name] = tt.owner
			w.classes = policy.New(
				classFromJSON(t, "general", `{"nodeSelector":{"pool":"general"}}`),
				classFromJSON(t, "edge", `{"nodeSelector":{"pool":"edge"}}`),
			).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: true, DefaultClass: "general"})
			w.liveClasses = w.classes
			req := podOwnedBy(tt.owner)
			req.Pod.Spec.NodeSelector = map[string]string{"pool": "edge"}

			if v := evaluatePod(w, req); v.Kind != review.Denied || !strings.HasSuffix(v.Message, tt.want) {
				t.Errorf("got %s: %s\nwant a denial that ends with: %s", v.Kind, v.Message, tt.want)
			}
		})
	}
}
