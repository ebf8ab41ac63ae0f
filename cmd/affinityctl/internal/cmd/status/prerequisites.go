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

// minKubernetesVersion is the kubeVersion of the chart.
const minKubernetesVersion = "1.32"

func checkPrerequisites(ctx context.Context, cluster *source.Cluster) []Check {
	clients, err := kubernetes.NewForConfig(cluster.Config)
	if err != nil {
		return []Check{failedCheck("kubernetes", Unknown, "Unread", err.Error(), "check the kubeconfig")}
	}
	return []Check{
		checkKubernetesVersion(clients),
		checkServed(cluster, "cert-manager", schema.GroupKind{Group: "cert-manager.io", Kind: "Certificate"},
			failedCheck("cert-manager", Warning, "NoCertManager", "not installed; the chart uses it by default", "install cert-manager, or set the chart value certificates.provider")),
		checkServed(cluster, "flux", state.HelmRelease, newCheck("flux", OK, "not installed; only classes for HelmReleases need it")),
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
		return failedCheck(name, Unknown, "Unread", "read its version: "+err.Error(), "check that it is "+minKubernetesVersion+" or later")
	case found.LessThan(version.MustParseGeneric(minKubernetesVersion)):
		return failedCheck(name, Problem, "KubernetesTooOld", info.GitVersion+" is too old", "upgrade to "+minKubernetesVersion+" or later")
	}
	return newCheck(name, OK, "%s", info.GitVersion)
}

// checkServed returns missing if the cluster does not serve a kind.
func checkServed(cluster *source.Cluster, name string, kind schema.GroupKind, missing Check) Check {
	switch served, err := feed.Served(cluster.Kinds, kind); {
	case err != nil:
		return failedCheck(name, Unknown, "Unread", err.Error(), "try again")
	case len(served) == 0:
		return missing
	}
	return newCheck(name, OK, "its CRDs are installed")
}

// checkPermissions checks that the user may create the chart's cluster-scoped objects.
func checkPermissions(ctx context.Context, clients kubernetes.Interface) Check {
	const name = "permissions"
	var missing []string
	for _, text := range []string{
		"customresourcedefinitions.apiextensions.k8s.io", "clusterroles.rbac.authorization.k8s.io", "clusterrolebindings.rbac.authorization.k8s.io",
		"validatingwebhookconfigurations.admissionregistration.k8s.io", "mutatingwebhookconfigurations.admissionregistration.k8s.io",
		"validatingadmissionpolicies.admissionregistration.k8s.io", "validatingadmissionpolicybindings.admissionregistration.k8s.io",
	} {
		resource := schema.ParseGroupResource(text)
		review := &authorizationv1.SelfSubjectAccessReview{}
		review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{Verb: "create", Group: resource.Group, Resource: resource.Resource}
		review, err := clients.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		if err != nil {
			return failedCheck(name, Unknown, "Unread", "review your permissions: "+err.Error(), "try again")
		}
		if !review.Status.Allowed {
			missing = append(missing, resource.Resource)
		}
	}
	if len(missing) > 0 {
		return failedCheck(name, Problem, "NotAdmin", "you may not create "+strings.Join(missing, ", "), "install as a cluster admin")
	}
	return newCheck(name, OK, "you may create the chart's cluster-scoped objects")
}
