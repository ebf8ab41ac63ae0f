package status

import (
	"context"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/kubernetes"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file checks what the chart needs, on a cluster where it is not installed.

func checkPrerequisites(ctx context.Context, cluster *source.Cluster) []Check {
	clients, err := kubernetes.NewForConfig(cluster.Config)
	if err != nil {
		return []Check{failedCheck("kubernetes", Unknown, reasonUnread, err.Error(), "check the kubeconfig")}
	}

	noCertManager := failedCheck("cert-manager", Warning, reasonNoCertManager, "not installed; the chart uses it by default",
		"install cert-manager, or set the chart value certificates.provider")
	noFlux := newCheck("flux", OK, "not installed; only classes for HelmReleases need it")
	return []Check{
		checkKubernetesVersion(clients),
		checkServed(cluster, schema.GroupKind{Group: "cert-manager.io", Kind: "Certificate"}, noCertManager),
		checkServed(cluster, state.HelmRelease, noFlux),
		checkPermissions(ctx, clients),
	}
}

func checkKubernetesVersion(clients kubernetes.Interface) Check {
	const name = "kubernetes"
	info, err := clients.Discovery().ServerVersion()
	var found *version.Version
	if err == nil {
		found, err = version.ParseGeneric(info.GitVersion)
	}

	switch {
	case err != nil:
		return failedCheck(name, Unknown, reasonUnread, "read its version: "+err.Error(), "check that it is "+source.MinKubernetesVersion+" or later")
	case found.LessThan(version.MustParseGeneric(source.MinKubernetesVersion)):
		return failedCheck(name, Problem, reasonKubernetesTooOld, info.GitVersion+" is too old", "upgrade to "+source.MinKubernetesVersion+" or later")
	}
	return newCheck(name, OK, "%s", info.GitVersion)
}

// checkServed checks that the cluster serves a kind, and returns ifMissing if it does not.
func checkServed(cluster *source.Cluster, kind schema.GroupKind, ifMissing Check) Check {
	served, err := feed.Served(cluster.Kinds, kind)
	if err != nil {
		return failedCheck(ifMissing.Name, Unknown, reasonUnread, err.Error(), "try again")
	}
	if len(served) == 0 {
		return ifMissing
	}
	return newCheck(ifMissing.Name, OK, "its CRDs are installed")
}

// checkPermissions checks that the user may create the chart's cluster-scoped objects.
func checkPermissions(ctx context.Context, clients kubernetes.Interface) Check {
	const name = "permissions"
	needed := []string{
		"customresourcedefinitions.apiextensions.k8s.io",
		"clusterroles.rbac.authorization.k8s.io",
		"clusterrolebindings.rbac.authorization.k8s.io",
		"validatingwebhookconfigurations.admissionregistration.k8s.io",
		"mutatingwebhookconfigurations.admissionregistration.k8s.io",
		"validatingadmissionpolicies.admissionregistration.k8s.io",
		"validatingadmissionpolicybindings.admissionregistration.k8s.io",
	}

	var missing []string
	for _, text := range needed {
		resource := schema.ParseGroupResource(text)
		request := &authorizationv1.SelfSubjectAccessReview{}
		request.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{Verb: "create", Group: resource.Group, Resource: resource.Resource}
		review, err := clients.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, request, metav1.CreateOptions{})
		if err != nil {
			return failedCheck(name, Unknown, reasonUnread, "review your permissions: "+err.Error(), "try again")
		}
		if !review.Status.Allowed {
			missing = append(missing, resource.Resource)
		}
	}

	if len(missing) > 0 {
		return failedCheck(name, Problem, reasonNotAdmin, "you may not create "+strings.Join(missing, ", "), "install as a cluster admin")
	}
	return newCheck(name, OK, "you may create the chart's cluster-scoped objects")
}
