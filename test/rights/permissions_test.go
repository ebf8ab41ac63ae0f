// Package rights_test checks RBAC. Every permission in the chart's roles must have a stated
// purpose, be documented, and be used by a running server, and the server must need no other. It
// also runs every affinityctl command with a tenant's permissions.
//
// The roles come from config/rbac, which is the chart rendered with its defaults. The server's
// requests come from the API server's audit log.
package rights_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/test/platform"
)

// permission is a verb on a resource, such as "pods" or "jobs.batch", optionally limited to one
// name.
type permission struct{ verb, resource, name string }

func (r permission) String() string {
	if r.name != "" {
		return fmt.Sprintf("%s %s/%s", r.verb, r.resource, r.name)
	}
	return r.verb + " " + r.resource
}

const (
	leases = "leases.coordination.k8s.io"
	lease  = "affinity-webhook.cozystack.io"
	// owners stands for all owner kinds that the chart grants.
	owners = "ownerKinds"
)

// requirement is a permission and the reason that the server needs it.
type requirement struct {
	permission
	call string
}

// requirements lists every permission of the server.
var requirements = []requirement{
	{permission{"list", "affinityclasses.cozystack.io", ""}, "the classes, read live before a denial; the policy snapshot, where the API server does not stream its lists"},
	{permission{"watch", "affinityclasses.cozystack.io", ""}, "the policy snapshot"},
	{permission{"patch", "affinityclasses.cozystack.io", ""}, "the finalizer of a class in use"},
	{permission{"patch", "affinityclasses/status.cozystack.io", ""}, "what the elected replica observed of a class"},
	{permission{"list", "affinityexemptions.cozystack.io", ""}, "the exemptions, read live before a denial; the policy snapshot, where the API server does not stream its lists"},
	{permission{"watch", "affinityexemptions.cozystack.io", ""}, "the policy snapshot"},
	{permission{"patch", "affinityexemptions/status.cozystack.io", ""}, "whether an exemption is in force, by the elected replica"},
	{permission{"create", "namespaceaffinities.cozystack.io", ""}, "what holds in a namespace, told to its people by the elected replica"},
	{permission{"delete", "namespaceaffinities.cozystack.io", ""}, "the same, of a namespace that is governed no more"},
	{permission{"list", "namespaceaffinities.cozystack.io", ""}, "the same, as the replica elected before left it"},
	{permission{"patch", "namespaceaffinities.cozystack.io", ""}, "the same, once another class, Tenant, exemption or mode holds"},
	{permission{"get", "tenants.apps.cozystack.io", ""}, "the Tenants on the path to a namespace, read live before a denial"},
	{permission{"list", "tenants.apps.cozystack.io", ""}, "the policy snapshot, where the API server does not stream its lists; who refers to a class, or is below a Tenant, that is to be deleted"},
	{permission{"watch", "tenants.apps.cozystack.io", ""}, "the policy snapshot"},
	{permission{"get", "namespaces", ""}, "the labels of a namespace, read live before a denial"},
	{permission{"list", "namespaces", ""}, "which namespaces are governed, where the API server does not stream its lists"},
	{permission{"watch", "namespaces", ""}, "which namespaces are governed"},
	{permission{"list", "nodes", ""}, "the nodes of a class, counted by the elected replica, and what is placed where, on each, where the API server does not stream its lists; the nodes, listed live before a Pod is denied for its neighbours"},
	{permission{"watch", "nodes", ""}, "the nodes of a class, counted by the elected replica, and what is placed where, on each"},
	{permission{"list", "pods", ""}, "what is placed where, where the API server does not stream its lists; the bearers of tags, listed live before a Pod is denied for its neighbours"},
	{permission{"watch", "pods", ""}, "what is placed where"},
	{permission{"list", "persistentvolumeclaims", ""}, "the claims of a Pod that is previewed, where the API server does not stream its lists"},
	{permission{"watch", "persistentvolumeclaims", ""}, "the claims of a Pod that is previewed"},
	{permission{"list", "persistentvolumes", ""}, "where volumes are, where the API server does not stream its lists"},
	{permission{"watch", "persistentvolumes", ""}, "where volumes are"},
	{permission{"list", "csidrivers.storage.k8s.io", ""}, "which drivers tell how much room they have, where the API server does not stream its lists"},
	{permission{"watch", "csidrivers.storage.k8s.io", ""}, "which drivers tell how much room they have"},
	{permission{"list", "csinodes.storage.k8s.io", ""}, "how many volumes a node can attach, where the API server does not stream its lists"},
	{permission{"watch", "csinodes.storage.k8s.io", ""}, "how many volumes a node can attach"},
	{permission{"list", "csistoragecapacities.storage.k8s.io", ""}, "where there is room for a new volume, where the API server does not stream its lists"},
	{permission{"watch", "csistoragecapacities.storage.k8s.io", ""}, "where there is room for a new volume"},
	{permission{"list", "storageclasses.storage.k8s.io", ""}, "where a class makes volumes, where the API server does not stream its lists"},
	{permission{"watch", "storageclasses.storage.k8s.io", ""}, "where a class makes volumes"},
	{permission{"list", "volumeattachments.storage.k8s.io", ""}, "how many volumes are attached to a node, where the API server does not stream its lists"},
	{permission{"watch", "volumeattachments.storage.k8s.io", ""}, "how many volumes are attached to a node"},
	{permission{"get", "helmreleases.helm.toolkit.fluxcd.io", ""}, "the release, read live before a denial or when the cache is behind"},
	{permission{"list", "helmreleases.helm.toolkit.fluxcd.io", ""}, "the cache of releases, where the API server does not stream its lists"},
	{permission{"watch", "helmreleases.helm.toolkit.fluxcd.io", ""}, "the cache of releases"},
	{permission{"patch", "helmreleases.helm.toolkit.fluxcd.io", ""}, "releases that are to be derived anew, touched by the elected replica: the parts of an application whose class changed, and what was stored while no webhook was asked"},
	{permission{"get", "configmaps", ""}, "the class of a release that names none by itself, in what it takes values from"},
	{permission{"get", owners, ""}, "a hop of a lineage; metadata alone is asked for"},
	{permission{"create", "events", ""}, "a refusal, told to the release and the top owner; a change of a class's condition"},
	{permission{"patch", "events", ""}, "the same refusal again: its Event is counted up"},
	{permission{"create", "subjectaccessreviews.authorization.k8s.io", ""}, "how much of a preview the user of a dry run is shown; at most two a minute and user"},
	{permission{"create", leases, ""}, "the first election; a create cannot be confined to a name"},
	{permission{"get", leases, lease}, "an election"},
	{permission{"update", leases, lease}, "the elected replica renews, and gives back, its lease"},
}

// chartRoles returns the rules in config/rbac, keyed by the kind and name of their role.
func chartRoles(t *testing.T) map[string][]rbacv1.PolicyRule {
	t.Helper()
	objects, err := platform.Manifests("config/rbac")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]rbacv1.PolicyRule{}
	for _, object := range objects {
		if kind := object.GetKind(); kind == "ClusterRole" || kind == "Role" {
			found[kind+" "+object.GetName()] = rulesOf(t, object)
		}
	}
	return found
}

func rulesOf(t *testing.T, object *unstructured.Unstructured) []rbacv1.PolicyRule {
	t.Helper()
	var role rbacv1.ClusterRole
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &role); err != nil {
		t.Fatalf("read %s %s: %v", object.GetKind(), object.GetName(), err)
	}
	return role.Rules
}

// expandRule returns each single permission that a rule grants.
func expandRule(rule rbacv1.PolicyRule) []permission {
	var all []permission
	names := rule.ResourceNames
	if len(names) == 0 {
		names = []string{""}
	}
	for _, group := range rule.APIGroups {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				for _, name := range names {
					all = append(all, permission{verb, qualified(resource, group), name})
				}
			}
		}
	}
	return all
}

func qualified(resource, group string) string { return strings.TrimSuffix(resource+"."+group, ".") }

// sortedNames returns the permissions as sorted strings without duplicates.
func sortedNames(rights []permission) []string {
	var all []string
	for _, r := range rights {
		all = append(all, r.String())
	}
	slices.Sort(all)
	return slices.Compact(all)
}
