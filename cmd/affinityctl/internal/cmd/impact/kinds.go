package impact

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file sorts the documents of a change by how they are evaluated.

// change holds the documents of a change.
type change struct {
	policies     []manifest.Document // classes, exemptions, Namespaces, Nodes, and Tenants or their releases
	applications []manifest.Document // HelmReleases, Cozystack applications and workloads
	others       []manifest.Document // see addOthers
}

var policyKinds = []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Namespace, state.Node}

// splitChange sorts and checks the documents. namespace is the value of -n.
func (o *Options) splitChange(documents []manifest.Document, tenants state.TenantSource, namespace string) (*change, error) {
	c := &change{}
	// Loading an object into this throwaway State validates the object.
	validator := files.NewLoader(state.New(state.Options{}))
	for _, d := range documents {
		kind := d.Object.GroupKind
		isHelmHook := d.Object.Annotations["helm.sh/hook"] != ""
		isTenant := kind == state.Tenant || tenants.Is(d.Object)

		switch {
		// Twice lists the duplicate keys. Two kinds mean that two objects were written as one document.
		case slices.Contains(d.Twice, "kind"):
			return nil, d.WrapError(fmt.Errorf("%s follows another object; put a line with --- between them", d.Object))
		case isTenant && d.Defaulted: // kubectl would use the namespace of its current context
			return nil, d.WrapError(fmt.Errorf("%s %s has no namespace; set metadata.namespace", kind.Kind, d.Object.Name))
		case kind == state.Pod && !isHelmHook: // a rendered chart may include a hook Pod, which must not fail the change
			return nil, d.WrapError(fmt.Errorf("%s cannot affect other objects; evaluate it with affinityctl why -f FILE", d.Object))

		case isTenant || slices.Contains(policyKinds, kind):
			c.policies = append(c.policies, d)
		case isApplicationKind(kind):
			if err := o.checkApplication(&d, namespace); err != nil {
				return nil, err
			}
			c.applications = append(c.applications, d)
		default:
			if err := validator.Add(&d); err != nil {
				return nil, err
			}
			c.others = append(c.others, d)
		}
	}
	return c, nil
}

// isApplicationKind reports whether the objects of a kind belong in change.applications.
func isApplicationKind(kind schema.GroupKind) bool {
	isBuiltInWorkload := workload.Path(kind) != ""
	return kind == state.HelmRelease || check.IsApplication(kind) || isBuiltInWorkload || workload.Operators().Has(kind)
}
