package change

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file sorts the documents of a change by how they are evaluated.

// Options say how the documents of a change are used.
type Options struct {
	Delete bool // the objects are deleted instead of applied
	Patch  bool // the objects are patches, as for apply.Merger.Patch
	// Namespace is the value of -n. If it is set, every workload and release of the change must be in it.
	Namespace string
	Tenants   state.TenantSource // which objects are Tenants
}

// Change holds the documents of a change.
type Change struct {
	options Options

	policies     []manifest.Document // classes, exemptions, Namespaces, Nodes, and Tenants or their releases
	applications []manifest.Document // HelmReleases, Cozystack applications, workloads and the resources of operators
	others       []manifest.Document // see addOthers
	autoscalers  Autoscalers         // those of the change are among the others too

	listWorkloads source.WorkloadLister // set by addChange
}

var policyKinds = []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Namespace, state.Node}

// New sorts and checks the documents.
func New(documents []manifest.Document, o Options) (*Change, error) {
	c := &Change{options: o}
	// Loading an object into this throwaway State validates the object.
	validator := files.NewLoader(state.New(state.Options{}))
	for _, d := range documents {
		kind := d.Object.GroupKind
		isHelmHook := d.Object.Annotations["helm.sh/hook"] != ""
		isTenant := kind == state.Tenant || o.Tenants.Is(d.Object)

		switch {
		// Two kinds mean that two objects were written as one document.
		case slices.Contains(d.DuplicateFields, "kind"):
			return nil, d.WrapError(fmt.Errorf("%s follows another object; put a line with --- between them", d.Object))
		case isTenant && d.Defaulted: // kubectl would use the namespace of its current context
			return nil, d.WrapError(fmt.Errorf("%s %s has no namespace; set metadata.namespace", kind.Kind, d.Object.Name))
		case kind == state.Pod && !isHelmHook: // a rendered chart may include a hook Pod, which must not fail the change
			return nil, d.WrapError(fmt.Errorf("%s cannot affect other objects; evaluate it with affinityctl why -f FILE", d.Object))

		case isTenant || slices.Contains(policyKinds, kind):
			c.policies = append(c.policies, d)
		case isApplicationKind(kind):
			if err := c.checkApplication(&d); err != nil {
				return nil, err
			}
			c.applications = append(c.applications, d)
		default:
			if err := validator.Add(&d); err != nil {
				return nil, err
			}
			if err := c.addAutoscaler(&d); err != nil {
				return nil, err
			}
			c.others = append(c.others, d)
		}
	}
	return c, nil
}

// PolicyKinds returns the kind of each class, exemption, Namespace, Node and Tenant of the change.
func (c *Change) PolicyKinds() []schema.GroupKind {
	return output.MapSlice(c.policies, func(d manifest.Document) schema.GroupKind { return d.Object.GroupKind })
}

// addAutoscaler adds a document to c.autoscalers, if it is one and is applied.
func (c *Change) addAutoscaler(d *manifest.Document) error {
	if c.options.Delete {
		return nil
	}
	if isAutoscaler, err := c.autoscalers.Add(d); !isAutoscaler {
		return err
	}
	return c.checkApplication(d) // its target must be in a namespace that is read
}

// namesOf returns the names of the documents and of the objects that they scale. A snapshot must keep the stored
// versions of those, so that the change can be merged with them.
func namesOf(documents []manifest.Document) sets.Set[string] {
	names := sets.New[string]()
	for i := range documents {
		names.Insert(documents[i].Object.Name)
		if a, _ := readAutoscaler(&documents[i]); a != nil { // New reports the error
			names.Insert(a.target.Name)
		}
	}
	return names
}

// isApplicationKind reports whether the objects of a kind belong in Change.applications.
func isApplicationKind(kind schema.GroupKind) bool {
	isBuiltInWorkload := workload.Path(kind) != ""
	return kind == state.HelmRelease || check.IsApplication(kind) || isBuiltInWorkload || workload.Operators().Has(kind)
}

func namespaceNames(documents []manifest.Document) (names []string) {
	for i := range documents {
		if object := documents[i].Object; object.GroupKind == state.Namespace {
			names = append(names, object.Name)
		}
	}
	return names
}
