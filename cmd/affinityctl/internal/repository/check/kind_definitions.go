package check

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// The kinds that KindDefinitions records.
var (
	DefinitionKind  = schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}
	clusterRoleKind = schema.GroupKind{Group: rbacv1.GroupName, Kind: "ClusterRole"}
)

// KindDefinitions records the kinds that some manifests define, and those that their ClusterRoles let the server read. An
// operator's chart can bring both together with its resources. The zero value is empty. It is safe for concurrent use.
type KindDefinitions struct {
	mu       sync.Mutex
	defined  map[schema.GroupKind]servedResource
	readable settings.Resources
}

// Add records a CustomResourceDefinition, or a ClusterRole with settings.OwnerKindsLabel. It ignores any other object,
// and an invalid one.
func (in *KindDefinitions) Add(d *manifest.Document) {
	switch object := d.Object; {
	case object.GroupKind == DefinitionKind:
		in.addDefinition(d.JSON)
	case object.GroupKind == clusterRoleKind && object.Labels[settings.OwnerKindsLabel] == "true":
		in.addRole(d.JSON)
	}
}

func (in *KindDefinitions) addDefinition(text []byte) {
	var definition struct {
		Spec struct {
			Group, Scope string
			Names        struct{ Kind, Plural string }
		}
	}
	if json.Unmarshal(text, &definition) != nil {
		return
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	if in.defined == nil {
		in.defined = map[schema.GroupKind]servedResource{}
	}
	spec := definition.Spec
	in.defined[schema.GroupKind{Group: spec.Group, Kind: spec.Names.Kind}] = servedResource{
		GroupResource: schema.GroupResource{Group: spec.Group, Resource: spec.Names.Plural},
		clusterScoped: spec.Scope == "Cluster",
	}
}

func (in *KindDefinitions) addRole(text []byte) {
	var role rbacv1.ClusterRole
	if json.Unmarshal(text, &role) != nil {
		return
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	if in.readable == nil {
		in.readable = settings.Resources{}
	}
	for _, rule := range role.Rules {
		allowsGet := slices.Contains(rule.Verbs, "get") || slices.Contains(rule.Verbs, rbacv1.VerbAll)
		if !allowsGet || len(rule.ResourceNames) > 0 {
			continue
		}
		for _, group := range rule.APIGroups {
			in.readable[group] = slices.Concat(in.readable[group], rule.Resources)
		}
	}
}

func (in *KindDefinitions) resourceOf(kind schema.GroupKind) (servedResource, bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	defined, ok := in.defined[kind]
	return defined, ok
}

func (in *KindDefinitions) granted() settings.Resources {
	in.mu.Lock()
	defer in.mu.Unlock()
	return maps.Clone(in.readable)
}
