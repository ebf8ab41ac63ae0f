package impact

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// splitChange separates the HelmReleases and workloads of a change from its policy objects. The
// release of a Tenant counts as a policy object.
func splitChange(change []manifest.Document, tenants state.TenantSource) (policies, applications []manifest.Document) {
	for _, d := range change {
		kind := d.Object.GroupKind
		if kind == state.HelmRelease && !tenants.Is(d.Object) || workload.Path(kind) != "" || workload.Operators().Has(kind) {
			applications = append(applications, d)
		} else {
			policies = append(policies, d)
		}
	}
	return policies, applications
}

// checkApplication returns an error if a HelmRelease or workload cannot be part of the change.
// namespace is the value of -n.
func (o *Options) checkApplication(d *manifest.Document, namespace string) error {
	var err error
	switch object := d.Object; {
	case o.Delete:
		err = fmt.Errorf("deleting %s affects only its own Pods; --delete is for classes, exemptions, Tenants, Namespaces and Nodes", object)
	case d.Defaulted && namespace == "": // kubectl would use the namespace of its current context
		err = fmt.Errorf("%s %s has no namespace; set metadata.namespace or use -n", object.Kind, object.Name)
	case namespace != "" && object.Namespace != namespace:
		err = fmt.Errorf("%s is not in namespace %s, which -n selects", object, namespace)
	default:
		return nil
	}
	return d.WrapError(err)
}

// addApplication merges a HelmRelease or workload with its stored version, and adds it to the change.
// It reports whether the object is new.
func addApplication(ctx context.Context, impact *audit.Scanner, objects audit.Objects, d *manifest.Document) (isNew bool, err error) {
	stored, err := objects.Get(ctx, d.Object.GroupKind, d.Object.Namespace, d.Object.Name)
	if err != nil {
		return false, exit.Unavailable(err)
	}
	applied, err := mergeStored(stored, d)
	if err == nil {
		err = impact.Apply(stored, applied)
	}
	if err != nil {
		return false, d.WrapError(err)
	}
	return stored == nil, nil
}

// mergeStored returns the object that applying d to the stored object gives. stored may be nil.
func mergeStored(stored, d *manifest.Document) (*manifest.Document, error) {
	text, object := d.JSON, &unstructured.Unstructured{}
	if stored != nil {
		err := object.UnmarshalJSON(stored.JSON)
		if err == nil {
			text, err = check.MergeApplied(object, d)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := object.UnmarshalJSON(text); err != nil {
		return nil, err
	}
	if object.Object["spec"] == nil {
		return nil, fmt.Errorf("%s has no spec", d.Object)
	}
	object.SetNamespace(d.Object.Namespace)
	if stored != nil {
		object.SetUID(stored.Object.UID)
	}
	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	return manifest.Served(d.File, object.GroupVersionKind(), text)
}
