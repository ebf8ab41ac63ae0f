package source_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

func TestObjectRef_Matches(t *testing.T) {
	object := &lineage.Object{GroupKind: schema.GroupKind{Group: "apps", Kind: "Deployment"}, Name: "web"}
	for kind, want := range map[string]bool{
		"Deployment": true, "deployments.apps": true, "deploy": true, "deploy.apps": true,
		"sts": false, "deploy.batch": false, "dep": false,
	} {
		if got := (source.ObjectRef{Kind: kind, Name: "web"}).Matches(object); got != want {
			t.Errorf("%s/web: got %t, want %t", kind, got, want)
		}
	}
}
