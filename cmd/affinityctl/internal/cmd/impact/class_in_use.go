package impact

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// rejectDeletions explains why the webhook would deny the deletion of classes. The State must include the changes,
// so that objects which are deleted together with a class do not count.
func rejectDeletions(s *state.State, changes []scan.Change) (rejected []string) {
	for _, change := range changes {
		if !change.Gone || change.Kind != state.AffinityClass {
			continue
		}
		class := change.Object.GetName()
		if users := findReferrers(s, class); users != nil {
			rejected = append(rejected, "AffinityClass "+class+": it is in use by "+output.JoinShort(users)+"; change them to another class first")
		}
	}
	return rejected
}

// findReferrers returns the HelmReleases, Tenants and Namespaces that name a class.
func findReferrers(s *state.State, class string) (names []string) {
	for _, release := range s.Releases().All() {
		if policy.OfRelease(release).Class == class {
			names = append(names, release.String())
		}
	}

	for _, namespace := range s.Policy().TenantNamespaces() {
		tenant, _ := s.Policy().TenantOf(namespace)
		if tenant.Default == class || slices.Contains(tenant.Allowed, class) {
			names = append(names, "Tenant "+tenant.Namespace+"/"+tenant.Name)
		}
	}

	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		// Read only the annotations, because a namespace refers to a class whether or not it is governed.
		settings, _ := policy.Scope{}.ReadMetadata(namespace.Name, nil, namespace.Annotations)
		if slices.Contains(settings.Classes(), class) {
			names = append(names, "Namespace "+namespace.Name)
		}
	}

	slices.Sort(names)
	return names
}
