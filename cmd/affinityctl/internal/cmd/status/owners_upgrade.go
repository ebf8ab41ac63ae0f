package status

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file reports what an upgrade changes for the kinds that the server may not read. The chart of this version
// may let the server read a kind, whose classes then start to apply. Its admission policy readable-owner may also check
// a kind that the installed one skips.
//
// The checks compare lists of kinds, and no versions. They therefore also cover an installation that has kept an older
// ownerKinds, as helm upgrade --reuse-values does.

// forbiddenResource returns the resource of a kind, if the server's RBAC permissions are known not to cover it.
func forbiddenResource(in *source.Inventory, kind schema.GroupKind) (_ schema.GroupResource, isForbidden bool) {
	checkKind := in.Evaluator.Options.CheckOwnerKind
	if checkKind == nil || kind.Kind == "" {
		return schema.GroupResource{}, false
	}
	forbidden, isForbidden := errors.AsType[owners.ForbiddenKindError](checkKind(kind))
	return forbidden.Resource, isForbidden
}

// permitKind returns the fix that lets the server read a resource.
func permitKind(resource schema.GroupResource) fix.Fix {
	ending := fix.WithOtherOwnerKinds
	if settings.DefaultKinds().ReadableKinds.Has(resource) {
		ending = "or upgrade without --reuse-values to get the default ownerKinds, which has this kind"
	}
	return fix.AddOwnerKinds([]schema.GroupResource{resource}, ending)
}

// addFailuresOnceReadable reports the workloads that would be denied or Pending if the server could read their owners.
// It covers those that an upgrade, or the fix for an ignored class, makes readable.
func (r *Report) addFailuresOnceReadable(ctx context.Context, c *Check, src *source.Source, shared *source.SharedScan) {
	becomesReadable := func(kind schema.GroupKind) bool {
		resource, isForbidden := forbiddenResource(shared.Inventory, kind)
		return isForbidden && settings.DefaultKinds().ReadableKinds.Has(resource)
	}

	// A workload can get a higher owner, so only its Pods and templates identify it in both scans.
	before := map[inventory.Object]scan.Conclusion{}
	for _, s := range shared.Scan.Results {
		if s.HasIgnoredClass() || becomesReadable(schema.ParseGroupKind(s.RefusedOwner())) || becomesReadable(inventory.KeyOf(s.Workload.Object).GroupKind) {
			before[s.Object] = s.Workload.Conclusion
		}
	}
	if len(before) == 0 {
		return
	}

	after, err := scanWithAllOwners(ctx, src, r.Namespace)
	if err != nil {
		c.add(Finding{Result: Unknown, Reason: reasonUnread, Message: "could not predict the Pods of owners that the server may not read yet: " + err.Error()})
		return
	}

	for _, w := range after.Workloads {
		isNew := slices.ContainsFunc(w.Results, func(s *scan.ObjectResult) bool {
			was, isAffected := before[s.Object]
			return isAffected && (was.Result != w.Conclusion.Result || was.Reason != w.Conclusion.Reason)
		})
		result, isReported := resultsOnceReadable[w.Conclusion.Result]
		if !isNew || !isReported {
			continue
		}

		subject := fmt.Sprintf("%s: once the server may read its owners, %s: ", conclusion.Name(w.Object), conclusion.Phrase(w.Conclusion))
		f := advisedFinding(result, string(w.Conclusion.Reason), subject, w.Conclusion.Advice)
		f.Object = &w.Object
		c.add(f)
	}
}

// resultsOnceReadable has the conclusions that addFailuresOnceReadable reports.
var resultsOnceReadable = map[diagnose.Result]Result{
	diagnose.ResultDenied:         Problem,
	diagnose.ResultPending:        Problem,
	diagnose.ResultMayStayPending: Warning,
	diagnose.ResultUnknown:        Warning,
}

// scanWithAllOwners scans a namespace, or all, as if the server could read every owner that the user can. It loads its
// own Inventory, because other callers may be using that of a SharedScan.
func scanWithAllOwners(ctx context.Context, src *source.Source, namespace string) (*scan.Scan, error) {
	in, err := src.LoadInventory(ctx, source.InventoryOptions{Namespace: &namespace, Neighbours: true, SkipEvents: true, ReportsCaveats: true})
	if err != nil {
		return nil, err
	}
	in.AssumedSettings = true // a restart helps only after the server has the permission

	options := in.Evaluator.Options
	options.CheckOwnerKind = nil
	return in.Scan(ctx, evaluate.New(in.State(), in.Reads, in.Evaluator.Kinds, options))
}

// addRejectedObjects reports the custom resources with a class that the policy readable-owner of this version would not
// admit again. It lists only the kinds that this version treats differently from the installation, because a cluster can
// have a thousand others.
func (r *Report) addRejectedObjects(ctx context.Context, c *Check, in *source.Inventory) {
	installed, defaults := in.Settings(), settings.DefaultKinds()
	if in.Cluster == nil || installed == nil || installed.UncheckedKinds == nil {
		return
	}

	lists, err := discoverResources(in.Cluster)
	if err != nil {
		c.add(Finding{Result: Unknown, Reason: reasonUnread, Message: "could not look for classes on kinds that the server may not read: " + err.Error()})
		return
	}

	var unlisted []string
	for _, list := range lists {
		for _, served := range list.APIResources {
			kind := schema.FromAPIVersionAndKind(list.GroupVersion, served.Kind)
			resource := schema.GroupResource{Group: kind.Group, Resource: served.Name}
			isNewlyChecked := installed.UncheckedKinds.Has(resource) && !defaults.UncheckedKinds.Has(resource)
			isInScope := served.Namespaced || r.coversAllNamespaces()
			if !isInScope || !isNewlyChecked && !defaults.ReadableKinds.Has(resource) {
				continue
			}
			if _, isForbidden := forbiddenResource(in, kind.GroupKind()); !isForbidden {
				continue
			}

			err := in.Cluster.Each(ctx, feed.Metadata(kind), func(object client.Object) error {
				if isRejectedAgain(in.State(), object) {
					c.add(rejectedObjectFinding(kind, resource, object))
				}
				return nil
			}, client.InNamespace(r.Namespace))
			if apierrors.IsForbidden(err) {
				unlisted = append(unlisted, resource.String())
			} else if err != nil {
				c.add(Finding{Result: Unknown, Reason: reasonUnread, Message: fmt.Sprintf("could not list %s: %v", resource, err)})
			}
		}
	}

	if len(unlisted) > 0 {
		slices.Sort(unlisted)
		c.add(Finding{Result: NotChecked, Reason: reasonUnread, Message: "the classes on " + output.JoinShort(unlisted)})
	}
}

// discoverResources returns the served resources. It ignores an extension API server that does not answer, because
// the API server itself serves the custom resources.
func discoverResources(cluster *source.Cluster) ([]*metav1.APIResourceList, error) {
	api, err := discovery.NewDiscoveryClientForConfig(cluster.Config)
	if err != nil {
		return nil, err
	}
	lists, err := api.ServerPreferredResources()
	if err != nil && !discovery.IsGroupDiscoveryFailedError(err) {
		return nil, err
	}
	slices.SortFunc(lists, func(a, b *metav1.APIResourceList) int { return strings.Compare(a.GroupVersion, b.GroupVersion) })
	return lists, nil
}

// isRejectedAgain reports whether the policy readable-owner would reject the creation of an object of an unreadable kind.
func isRejectedAgain(st *state.State, object client.Object) bool {
	if object.GetAnnotations()[policy.ClassAnnotation] == "" || len(object.GetOwnerReferences()) > 0 {
		return false
	}

	scope := st.Options().Scope
	mode := scope.AllMode
	if namespace, found := state.Object[*corev1.Namespace](st, state.Namespace, client.ObjectKey{Name: object.GetNamespace()}); found {
		mode, _ = scope.ModeOf(namespace.Name, namespace.Labels)
	}
	return mode.EnforcesClasses()
}

func rejectedObjectFinding(kind schema.GroupVersionKind, resource schema.GroupResource, object client.Object) Finding {
	const (
		cause     = "it names a class, and the server may not read its kind"
		rejection = "this version rejects a write that creates it again or changes its class"
	)
	permission := permitKind(resource)
	result, problem := Warning, cause+"; unless it gets that permission, "+rejection
	if isPermittedByDefault := settings.DefaultKinds().ReadableKinds.Has(resource); !isPermittedByDefault {
		result, problem = Problem, cause+", so "+rejection
		permission.Remark = "or, " + fix.RemoveUnreadableClass.Line()
	}

	named := inventory.Object{APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Namespace: object.GetNamespace(), Name: object.GetName()}
	f := advisedFinding(result, string(check.KindUnreadable), conclusion.Name(named)+": ", advise.Advice{Problem: problem, Fixes: []fix.Fix{permission}})
	f.Object = &named
	return f
}
