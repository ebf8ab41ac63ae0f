package status

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file reports what changes when the server may read a kind of owner, whose classes then start to apply. That
// happens when an admin follows our fix, or returns to the default ownerKinds.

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
