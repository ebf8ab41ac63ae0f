package change

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/lineage"
)

// This file merges a change with the stored objects, and passes each possible result to the Scanner. There
// are several results if it is unclear whether applying a file removes a field that the file omits.

// merged is one possible result of a change.
type merged struct {
	// policies are the changed classes, exemptions, Namespaces, Nodes and Tenants. addChange appends other new
	// objects that the scan models, such as claims.
	policies     []scan.Change
	applications []*manifest.Document // HelmReleases and workloads, merged with their stored versions
	unclear      []apply.Unclear      // the objects that have several possible results
	rejected     []string             // why the API server would reject the policies
	warnings     []string
	caveats      []string    // set only by addChange
	rejections   []rejection // likewise; the workloads whose Pods the API server would reject
}

// addChange returns the most likely result of a change. It also records in the Inventory what the scan after the
// change needs: the merged HelmReleases and workloads, and each less likely result as an alternative. The caller
// must pass the policies of the returned result to that scan.
func (c *Change) addChange(ctx context.Context, in *source.Inventory) (*merged, error) {
	c.listWorkloads = in.ListWorkloads()
	c.autoscalers.Stored = in.Evaluator.Objects()
	if c.options.Delete {
		c.noteDeletedPods(ctx, in)
	} else {
		c.addOwners(ctx, in)
		c.addScaledTargets(ctx, in)
	}

	// Read the stored objects once. Every variant is merged with the same ones.
	stored := make([]*manifest.Document, len(c.applications))
	for i, d := range c.applications {
		var err error
		stored[i], err = getStored(ctx, in, &d)
		if err != nil {
			return nil, exit.Unavailable(err)
		}
	}

	const likelyVariant = 0
	likely, err := c.merge(ctx, in.State(), stored, likelyVariant)
	if err != nil {
		return nil, err
	}

	for _, why := range likely.rejected {
		in.Reject(why)
	}
	if !c.options.Delete {
		likely.warnings = append(likely.warnings, rejectUnreadableKinds(ctx, in, c, likely.policies)...)
	}

	likely.rejections = findRejections(ctx, in, c, likely, stored)
	c.addOthers(ctx, in, likely)
	likely.warnings = append(c.describeMisspelled(in.State()), likely.warnings...)

	for i, applied := range likely.applications {
		if err := in.LoadTarget(ctx, applied.Object.Release); err != nil {
			return nil, exit.Unavailable(err)
		}
		if err := in.Apply(stored[i], applied); err != nil {
			return nil, c.applications[i].WrapError(err)
		}
		noteOperatorFields(in, stored[i], applied)
	}

	// Add the other possible results as alternatives.
	if err := c.addRestoredReplicas(ctx, in, likely, stored); err != nil {
		return nil, err
	}
	variants := 1
	for _, unclear := range likely.unclear {
		variants = max(variants, unclear.Variants)
	}
	// Variant n takes the nth result of every unclear object, or its last one. Other combinations are not tried.
	for variant := 1; variant < variants; variant++ {
		why := describeUnclear(likely.unclear, in.Snapshot != nil)
		other, err := c.merge(ctx, in.State(), stored, variant)
		if err == nil {
			err = in.AddAlternative(why, other.policies, other.applications)
		}
		if err != nil {
			in.Note(fmt.Sprintf("%s; in the worse case, the result is invalid: %v", why, err))
		} else if len(other.rejected) > 0 && len(likely.rejected) == 0 {
			in.Note(why + "; in the worse case, the API server rejects " + other.rejected[0])
		}
	}
	return likely, nil
}

// getStored returns the object that applying a document changes, or nil if there is none.
//
// The document is an element of Change.applications: a HelmRelease, a workload or a Cozystack application.
// check.IsApplication is true only for a Cozystack application, which is stored as a HelmRelease.
func getStored(ctx context.Context, in *source.Inventory, d *manifest.Document) (*manifest.Document, error) {
	if check.IsApplication(d.Object.GroupKind) {
		return storedRelease(ctx, in, d)
	}
	return in.Evaluator.Objects().Get(ctx, d.Object.GroupKind, d.Object.Namespace, d.Object.Name)
}

// merge returns one possible result of a change. stored[i] is the result of getStored for c.applications[i].
func (c *Change) merge(ctx context.Context, s *state.State, stored []*manifest.Document, variant int) (*merged, error) {
	merger := &apply.Merger{Variant: variant, Patch: c.options.Patch}
	policies, warnings, err := mergePolicies(ctx, s, c.policies, c.options.Delete, merger)
	if err != nil {
		return nil, err
	}
	rejected, err := validatePolicies(ctx, s, policies)
	if err != nil {
		return nil, err
	}

	var applications []*manifest.Document
	for i, d := range c.applications {
		mergeDocument := mergeStored
		if check.IsApplication(d.Object.GroupKind) { // a Cozystack application is stored as a HelmRelease
			mergeDocument = mergeIntoRelease
		}
		applied, err := mergeDocument(merger, stored[i], &d)
		if err != nil {
			return nil, d.WrapError(err)
		}

		c.scaleUp(ctx, applied)
		applications = append(applications, applied)
	}
	return &merged{policies: policies, applications: applications, unclear: merger.Unclear, rejected: rejected, warnings: warnings}, nil
}

// describeMisspelled warns about each new class, Namespace and Node whose name is almost that of an existing one.
func (c *Change) describeMisspelled(s *state.State) (warnings []string) {
	for _, d := range c.policies {
		kind := d.Object.GroupKind
		isStored := existingObject(s, &d) != nil
		if isStored || kind == state.AffinityExemption { // an exemption takes effect whatever its name is
			continue
		}

		existing := output.MapSlice(state.Objects[client.Object](s, kind), client.Object.GetName)
		if hint := output.DidYouMeanClass(d.Object.Name, existing); hint != "" {
			warnings = append(warnings, kind.Kind+" "+d.Object.Name+" does not exist and is treated as new"+hint)
		}
	}
	return slices.Compact(warnings)
}

// keyWarnings returns the warnings about labels and annotations that have no effect, as "affinityctl check" gives them.
func (c *Change) keyWarnings(ctx context.Context, evaluator *evaluate.Evaluator, m *merged) (warnings []string) {
	for _, change := range m.policies {
		if !change.Gone {
			warnings = append(warnings, check.KeyWarnings(lineage.FromMeta(change.Kind, change.Object))...)
		}
	}
	for _, d := range m.applications {
		warnings = append(warnings, check.DocumentKeyWarnings(ctx, evaluator, d)...)
	}
	for _, d := range c.others {
		warnings = append(warnings, check.KeyWarnings(d.Object)...)
	}

	slices.Sort(warnings)
	return slices.Compact(warnings)
}

// describeUnclear says which omitted fields may or may not be removed, and how to settle that.
func describeUnclear(all []apply.Unclear, isSnapshot bool) string {
	const maxShown = 3
	objects := output.MapSlice(all, func(u apply.Unclear) string {
		// The API server defaults many other fields, so those about nodes come first.
		first := slices.DeleteFunc(slices.Clone(u.Fields), func(path string) bool { return !selectsNodes.MatchString(path) })
		rest := slices.DeleteFunc(slices.Clone(u.Fields), selectsNodes.MatchString)
		return output.Some(append(first, rest...), maxShown) + " of " + u.Object.String()
	})
	remedy := "write each field, or set it to null"
	if isSnapshot {
		remedy += ", or take the snapshot with --show-managed-fields"
	}
	return fmt.Sprintf("it is unclear whether applying the file removes %s, which it omits (%s)", output.Some(objects, maxShown), remedy)
}

var selectsNodes = regexp.MustCompile(`affinity|nodeSelector|tolerations|topologySpread`)
