package audit

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file applies a change to the input of a scan, so that Foretell (impact.go) can scan the result. Foretell
// calls applyChanges, which modifies the State, and then applyWorkloads, which returns a new Inventory. A HelmRelease
// or workload of the change first passes through the same webhooks as it would in a cluster.

// appliedObject is a HelmRelease or workload that a change writes.
type appliedObject struct {
	stored    *manifest.Document    // the current object; nil if the change creates it
	applied   *manifest.Document    // the object as the change writes it
	templates *inventory.Controller // of the applied object; nil for a release
}

func (a *appliedObject) isRelease() bool { return a.templates == nil }

// Apply adds a HelmRelease or workload to the change that Foretell evaluates. stored is the current
// object, or nil if there is none. applied is the whole object as it would be sent to admission.
func (sc *Scanner) Apply(stored, applied *manifest.Document) error {
	object, err := newAppliedObject(sc.inventory.Kinds, stored, applied)
	if err == nil {
		sc.applied = append(sc.applied, object)
	}
	return err
}

func newAppliedObject(kinds inventory.Kinds, stored, applied *manifest.Document) (appliedObject, error) {
	if applied.Object.GroupKind == state.HelmRelease {
		return appliedObject{stored: stored, applied: applied}, nil
	}
	templates := kinds.Reduce(applied)
	return appliedObject{stored: stored, applied: applied, templates: templates}, templates.Err
}

// applyWorkloads returns the Inventory in which the applied templates replace the current ones and their Pods.
func (sc *Scanner) applyWorkloads(ctx context.Context, evaluator *Evaluator, in *inventory.Inventory, objects []appliedObject) (*inventory.Inventory, error) {
	for _, a := range objects {
		if a.isRelease() {
			continue // applyChanges has stored it already
		}

		t, err := sc.admittedTemplates(ctx, evaluator, a)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", a.applied.Object, err)
		}

		belongsToWorkload := func(pod *inventory.Subject) bool {
			return passesThrough(evaluator.Lineage(ctx, pod.Request.Subject()), t.Owner)
		}
		in = in.WithApplied(*t, belongsToWorkload)
		if in.Workloads[t.Key()].Mutated {
			sc.caveats = append(sc.caveats, fmt.Sprintf("the Pods of %s have constraints that its template lacks; another admission plugin is assumed to add them again", t.Owner))
		}
	}
	return in, nil
}

// admittedTemplates returns the templates of an applied workload after the mutating webhook, which
// injects the class of some DaemonSets and Jobs.
func (sc *Scanner) admittedTemplates(ctx context.Context, evaluator *Evaluator, a appliedObject) (*inventory.Controller, error) {
	object := a.applied.Object
	_, governed := evaluator.Mode(object.Namespace)
	isBuiltIn := workload.Path(object.GroupKind) != ""
	if !governed || !isBuiltIn {
		return a.templates, nil // the webhook does not mutate it
	}

	var old []byte
	if a.stored != nil {
		old = a.stored.JSON
	}
	reviewer := evaluator.core.ReviewerFor(object.Namespace)
	mutation, err := reviewer.MutateTemplate(ctx, object.Namespace, object.Group, a.applied.JSON, old, evaluator.options.Now)
	if err != nil || len(mutation.Patch) == 0 {
		return a.templates, err
	}

	mutated := *a.applied
	mutated.JSON, err = Patched(mutated.JSON, mutation.Patch)
	if err != nil {
		return nil, err
	}
	t := sc.inventory.Kinds.Reduce(&mutated)
	return t, t.Err
}

// passesThrough reports whether an owner walk includes an object.
func passesThrough(outcome lineage.Outcome, object *lineage.Object) bool {
	chain := walk.Chain(outcome)
	if ambiguous, ok := outcome.(lineage.Ambiguous); ok {
		for _, branch := range ambiguous.Branches[1:] { // walk.Chain has returned the first branch
			chain = slices.Concat(chain, branch.Chain)
		}
	}
	return slices.ContainsFunc(chain, func(hop lineage.Hop) bool {
		return hop.Object != nil && owners.KeyOf(hop.Object) == owners.KeyOf(object)
	})
}

// applyChanges applies the policy changes and then the applied objects. It returns an Evaluator that
// sees all of them.
func (sc *Scanner) applyChanges(ctx context.Context, evaluator *Evaluator, changes []Change, objects []appliedObject) (*Evaluator, error) {
	for _, change := range changes {
		if err := sc.applyChange(ctx, change); err != nil {
			return nil, err
		}
	}

	// The new Evaluator reads this map, so each applied object is visible to the review of the next.
	applied := appliedOwners{}
	changed := NewEvaluator(sc.state, owners.Intercept(evaluator.begin, applied.get), evaluator.Kinds, evaluator.options)
	changed.volumes = evaluator.volumes

	for _, a := range objects {
		object := a.applied.Object
		// Here, a workload only has to become visible to owner walks. applyWorkloads replaces its templates.
		if !a.isRelease() {
			applied[owners.KeyOf(object)] = a.templates.Owner
			continue
		}

		if err := sc.applyRelease(ctx, changed, a); err != nil {
			return nil, fmt.Errorf("%s: %w", object, err)
		}
		// The State lacks a new release that admission has denied.
		if release, stored := sc.state.Releases().Release(object.Namespace, object.Name); stored {
			applied[owners.KeyOf(object)] = release
		}
	}
	return changed, nil
}

// applyChange stores one change in the State.
func (sc *Scanner) applyChange(ctx context.Context, change Change) error {
	switch {
	case change.Gone: // the change deletes the object
		sc.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
	case change.Kind == state.PersistentVolumeClaim:
		// A new claim may get the default StorageClass, so the classes must be read first.
		_ = sc.loadPlacement(ctx) // the restart stage reports the error
		sc.state.Placement().Expect(change.Object)
	default:
		return sc.state.Set(change.Kind, change.Object)
	}
	return nil
}

// applyRelease sends a release through admission, if its namespace is governed, and stores the result
// in the State. A release that admission denies is recorded as rejected instead.
func (sc *Scanner) applyRelease(ctx context.Context, evaluator *Evaluator, a appliedObject) error {
	text := a.applied.JSON
	mode, governed := evaluator.Mode(a.applied.Object.Namespace)
	if governed {
		mutated, v, err := a.admitRelease(ctx, evaluator, mode)
		if err != nil {
			return err
		}

		switch v.Kind {
		case review.Denied:
			sc.Reject(v.Message)
			return nil
		case review.Unknown:
			sc.Note(fmt.Sprintf("cannot determine whether %s is admitted: %s", a.applied.Object, v.Message))
		}
		text = mutated
	}

	release := &unstructured.Unstructured{}
	if err := release.UnmarshalJSON(text); err != nil {
		return err
	}
	stored := &unstructured.Unstructured{}
	if a.stored != nil {
		if err := stored.UnmarshalJSON(a.stored.JSON); err != nil {
			return err
		}
	}

	// Like the API server, keep the status, and increment the generation if the spec changes.
	release.SetNamespace(a.applied.Object.Namespace)
	release.Object["status"] = stored.Object["status"]
	release.SetGeneration(stored.GetGeneration())
	if !reflect.DeepEqual(release.Object["spec"], stored.Object["spec"]) {
		release.SetGeneration(stored.GetGeneration() + 1)
		sc.caveats = append(sc.caveats, fmt.Sprintf("Flux will install or upgrade %s. Its chart was not rendered; run affinityctl check --chart DIR --classes FILE --class CLASS to see whether its Pods satisfy the class", a.applied.Object))
	}
	return sc.state.Set(state.HelmRelease, release)
}

// admitRelease runs the mutating and then the validating review of a release. It returns the mutated release in JSON,
// and the verdict.
func (a *appliedObject) admitRelease(ctx context.Context, evaluator *Evaluator, mode policy.Mode) ([]byte, review.Verdict, error) {
	text := a.applied.JSON
	request, err := a.releaseRequest(text, mode)
	if err != nil {
		return nil, review.Verdict{}, err
	}

	patch := evaluator.core.ReviewerFor(request.Namespace).CompleteRelease(ctx, request)
	if len(patch) > 0 {
		text, err = Patched(text, patch)
		if err != nil {
			return nil, review.Verdict{}, err
		}
	}

	// The validating review sees the mutated release.
	request, err = a.releaseRequest(text, mode)
	if err != nil {
		return nil, review.Verdict{}, err
	}
	v := evaluator.core.RunReview(request.Namespace, func(r *review.Reviewer) review.Verdict { return r.Release(ctx, request) })
	return text, v, nil
}

// releaseRequest returns the request that creates or updates the release with the JSON in text.
func (a *appliedObject) releaseRequest(text []byte, mode policy.Mode) (*review.ReleaseRequest, error) {
	request := &review.ReleaseRequest{Namespace: a.applied.Object.Namespace, Mode: mode, Object: &review.HelmRelease{}}
	if a.stored != nil {
		request.InstalledChart = a.stored.Object.Release.InstalledChart
		request.Old = &review.HelmRelease{}
		if err := json.Unmarshal(a.stored.JSON, request.Old); err != nil {
			return nil, err
		}
	}
	return request, json.Unmarshal(text, request.Object)
}

type appliedOwners map[owners.Key]*lineage.Object

// get returns the applied version of an owner, and passes other reads through.
func (a appliedOwners) get(ctx context.Context, ref lineage.Ref, next lineage.Getter) (*lineage.Object, error) {
	// A ref identifies its object either by name, or by the labels of a Cozystack application.
	isByName := ref.Application == lineage.Application{}
	key := owners.Key{GroupKind: ref.GroupKind, Namespace: ref.Namespace, Name: ref.Name}
	if applied := a[key]; applied != nil && isByName {
		return applied, nil
	}

	// Application labels do not give the release's name, so only the stored release shows which one is meant.
	stored, err := next.Get(ctx, ref)
	if err != nil {
		return stored, err
	}
	return cmp.Or(a[owners.KeyOf(stored)], stored), nil
}
