package ui

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file finds the namespaces that a user may read, and explains missing RBAC permissions.

// access describes which namespaces a user may read, and which classes exist. It only guides navigation: the API
// server authorizes every read.
type access struct {
	Namespaces []string // sorted; empty if Limited is set
	Classes    []string // sorted; nil if they could not be read
	Limited    bool     // the user may not read all namespaces
	Home       string   // if Limited is set, a namespace that the user may read; empty if none was found
	Default    string   // the namespace that a command uses if none is selected
}

// Text implements output.Report.
func (a *access) Text(int) string { return strings.Join(a.Namespaces, "\n") }

type accessOptions struct {
	Preferred string // the first candidate for access.Home; optional
}

func (s *server) accessQuery() query {
	return query{Request: newRequest("access", readAccess, accessOptions{Preferred: s.Namespace}), live: true}
}

// readAccess lists all classes and namespaces. For a user who may not read them all, it looks for one that the user may read.
func readAccess(ctx context.Context, src *source.Source, o accessOptions) (*access, error) {
	st, err := src.LoadPartial(ctx, state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.Namespace, state.AffinityClass}}, state.Namespace, state.AffinityClass)
	if err != nil {
		return nil, err
	}
	all := &access{Default: metav1.NamespaceDefault, Namespaces: output.MapSlice(state.Objects[*corev1.Namespace](st, state.Namespace), (*corev1.Namespace).GetName)}
	readsFiles := len(src.Files) > 0
	if readsFiles || source.UnreadError(st, state.AffinityClass) == nil {
		classes := state.Objects[*v1alpha1.AffinityClass](st, state.AffinityClass)
		all.Classes = output.NonNil(output.MapSlice(classes, (*v1alpha1.AffinityClass).GetName))
	}
	if readsFiles {
		return all, nil // RBAC does not apply to files
	}

	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	all.Default = cluster.Namespace
	listPods := func(namespace string) error { return cluster.TryList(ctx, state.Pod, namespace) }
	// A user who may list the Namespaces, and the Pods of all namespaces, is assumed to have access to everything.
	mayListNamespaces := !apierrors.IsForbidden(source.UnreadError(st, state.Namespace))
	if mayListNamespaces && !apierrors.IsForbidden(listPods(metav1.NamespaceAll)) {
		return all, nil
	}

	// Try the namespaces that the flags, the kubeconfig and the user's identity suggest.
	candidates := []string{o.Preferred}
	hasUserKubeconfig := *src.KubeConfig != os.DevNull // behind a proxy, no kubeconfig belongs to the user
	if hasUserKubeconfig {
		candidates = append(candidates, cluster.Namespace)
	}
	// The identity only adds candidates, so an error is ignored. If none is readable, the user is asked for a namespace.
	if user, err := identify(ctx, cluster); err == nil {
		candidates = append(candidates, namespacesOf(&user)...)
	}
	for _, name := range candidates[:min(len(candidates), maxHomeCandidates)] {
		if name != "" && listPods(name) == nil {
			return &access{Classes: all.Classes, Default: all.Default, Limited: true, Home: name}, nil
		}
	}
	return &access{Classes: all.Classes, Default: all.Default, Limited: true}, nil
}

// maxHomeCandidates limits the requests that are made to find a user's namespace.
const maxHomeCandidates = 8

// identify asks the API server who the user is.
func identify(ctx context.Context, cluster *source.Cluster) (authenticationv1.UserInfo, error) {
	authClient, err := authentication.NewForConfig(cluster.Config)
	if err != nil {
		return authenticationv1.UserInfo{}, err
	}
	self, err := authClient.SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	if err != nil {
		return authenticationv1.UserInfo{}, err
	}
	return self.Status.UserInfo, nil
}

// tenantGroupPattern matches a group that is named after a tenant's namespace, with an optional role.
var tenantGroupPattern = regexp.MustCompile(`^(.+?)(-view|-use|-admin|-super-admin)?$`)

// namespacesOf returns the namespaces that an identity suggests: that of a ServiceAccount, and those
// of the tenants that its groups are named after.
func namespacesOf(user *authenticationv1.UserInfo) (found []string) {
	if namespace, _, isServiceAccount := affinityclass.ServiceAccount(user.Username); isServiceAccount {
		found = append(found, namespace)
	}
	for _, group := range user.Groups {
		match := tenantGroupPattern.FindStringSubmatch(group) // for tenant-shop-admin, match[1] is tenant-shop
		namesTenant := match != nil && tenantv1.Path(match[1]) != nil
		if namesTenant {
			found = append(found, match[1])
		}
	}
	slices.Sort(found) // a parent tenant comes before its children
	return slices.Compact(found)
}

// forbiddenPattern finds the resource in the API server's message about missing RBAC permissions.
// A pattern is needed because the notes of a report are plain strings that quote that message. It only decides
// which notes the page collapses. A command that fails reports the resource in Result.Forbidden instead.
var forbiddenPattern = regexp.MustCompile(`is forbidden: .*? cannot \w+ resource "([^"]+)"(?: in API group "([^"]*)")?`)

// explainForbidden names the resources in the API server's messages about missing RBAC permissions.
// It returns "" if text has no such message.
func explainForbidden(text string) string {
	resources := output.MapSlice(forbiddenPattern.FindAllStringSubmatch(text, -1), func(match []string) string { return source.NameResource(match[1], match[2]) })
	if len(resources) == 0 {
		return ""
	}
	return explainResources(resources...)
}

// explainResources says that the user may not read the resources.
func explainResources(resources ...string) string {
	slices.Sort(resources)
	return "Your permissions do not allow reading " + output.JoinShort(slices.Compact(resources)) + "."
}

// noteList is the notes of a report, with those about missing RBAC permissions set apart.
type noteList struct {
	Plain, Forbidden []string
	Explanation      string // one sentence that summarizes Forbidden
}

func splitNotes(notes []string) (list noteList) {
	for _, note := range notes {
		if forbiddenPattern.MatchString(note) {
			list.Forbidden = append(list.Forbidden, note)
		} else {
			list.Plain = append(list.Plain, note)
		}
	}
	list.Explanation = explainForbidden(strings.Join(list.Forbidden, "\n"))
	return list
}
