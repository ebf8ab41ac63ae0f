package audit

import (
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
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file predicts the effect of applying a HelmRelease or a workload.

type appliedObject struct {
	stored, applied *manifest.Document
	templates       *Templates // of the applied object; nil for a release
}

// Apply adds a HelmRelease or workload to the change that Foretell evaluates. stored is the current
// object, or nil if there is none. applied is the whole object as it would be sent to admission.
func (i *Impact) Apply(stored, applied *manifest.Document) error {
	object := appliedObject{stored: stored, applied: applied}
	if applied.Object.GroupKind != state.HelmRelease {
		if object.templates = i.kinds.Templates(applied); object.templates.err != nil {
			return object.templates.err
		}
	}
	i.applied = append(i.applied, object)
	return nil
}

// orApplied extends a filter to the subjects that an applied object may affect.
func (i *Impact) orApplied(affected affectedFunc) affectedFunc {
	return func(group []*subject, before *Stand) bool {
		return affected(group, before) || slices.ContainsFunc(i.applied, func(a appliedObject) bool {
			object := a.applied.Object
			return object.Namespace == group[0].object.Namespace || object.Release != nil && object.DeploysInto(group[0].object.Namespace) ||
				before.Release != nil && keyOf(before.Release) == keyOf(object)
		})
	}
}

// addAppliedSubjects adds the subjects that exist only after the change, and records which templates
// replace the current templates and Pods.
func (i *Impact) addAppliedSubjects(ctx context.Context, evaluator *Evaluator) {
	for _, a := range i.applied {
		object := a.applied.Object
		if a.templates == nil {
			if !slices.ContainsFunc(i.subjects, func(s *subject) bool { return s.release != nil && keyOf(s.release) == keyOf(object) }) {
				i.subjects = append(i.subjects, &subject{object: releaseObject(object), release: object, absent: true})
			}
			continue
		}
		requests, _ := a.templates.Requests()
		for _, request := range requests {
			at := slices.IndexFunc(i.subjects, func(s *subject) bool {
				return s.templates != nil && s.templates.key() == keyOf(object) && s.request.Template.Path == request.Template.Path
			})
			if at < 0 {
				added := templateSubject(a.templates, request)
				added.absent, i.subjects = true, append(i.subjects, added)
				continue
			}
			current := i.subjects[at]
			current.next, current.claims = request, a.templates.claims
			if len(requests) == 1 && !reflect.DeepEqual(current.request.Pod, request.Pod) {
				i.replacePods(ctx, evaluator, object, request)
			}
		}
	}
}

// replacePods makes the Pods of a workload use its new template after the change.
func (i *Impact) replacePods(ctx context.Context, evaluator *Evaluator, workload *lineage.Object, template *review.Request) {
	replacements := map[*review.Request]*review.Request{} // Pods that share a request must go on sharing one
	for _, s := range i.subjects {
		if s.request == nil || s.templates != nil || s.object.Namespace != workload.Namespace {
			continue
		}
		if _, known := replacements[s.request]; !known {
			replacements[s.request] = nil
			if passesThrough(evaluator.Lineage(ctx, s.request.Subject()), workload) {
				replacements[s.request] = new(*template)
			}
		}
		if next := replacements[s.request]; next != nil {
			s.next = next
		}
	}
}

// passesThrough reports whether a finished owner walk includes an object.
func passesThrough(outcome lineage.Outcome, object *lineage.Object) bool {
	var chain []lineage.Hop
	switch o := outcome.(type) {
	case lineage.Resolved:
		chain = o.Chain
	case lineage.Unmanaged:
		chain = o.Chain
	case lineage.Ambiguous:
		for _, branch := range o.Branches {
			chain = append(chain, branch.Chain...)
		}
	}
	return slices.ContainsFunc(chain, func(hop lineage.Hop) bool { return hop.Object != nil && keyOf(hop.Object) == keyOf(object) })
}

// applyChanges applies the policy changes and then the applied objects. It returns an Evaluator that
// sees all of them.
func (i *Impact) applyChanges(ctx context.Context, evaluator *Evaluator, changes []Change) (*Evaluator, error) {
	for _, change := range changes {
		if change.Gone {
			i.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
		} else if err := i.state.Set(change.Kind, change.Object); err != nil {
			return nil, err
		}
	}
	owners := map[ownerKey]*lineage.Object{}
	begin := func(namespace string) review.Reads {
		reads := evaluator.begin(namespace)
		return changedReads{reads, reads, owners}
	}
	changed := NewEvaluator(i.state, begin, i.kinds, evaluator.options)
	changed.volumes = evaluator.volumes
	for _, a := range i.applied {
		object := a.applied.Object
		if a.templates != nil {
			owners[keyOf(object)] = a.templates.Owner.Object
			continue
		}
		if err := i.applyRelease(ctx, changed, a); err != nil {
			return nil, fmt.Errorf("%s: %w", object, err)
		}
		if release, stored := i.state.Releases().Release(object.Namespace, object.Name); stored {
			owners[keyOf(object)] = release
		}
	}
	for _, s := range i.subjects {
		if s.absent = false; s.next != nil {
			s.request = s.next
		}
		if s.release != nil && slices.ContainsFunc(i.applied, func(a appliedObject) bool { return keyOf(a.applied.Object) == keyOf(s.release) }) {
			if release := owners[keyOf(s.release)]; release != nil && policy.OfRelease(release).Class != "" {
				s.release = release
			} else {
				s.absent = true
			}
		}
	}
	return changed, nil
}

// applyRelease sends a release through admission, if its namespace is governed, and stores the result
// in the State. A release that admission denies is recorded as rejected instead.
func (i *Impact) applyRelease(ctx context.Context, evaluator *Evaluator, a appliedObject) error {
	text := a.applied.JSON
	if mode, governed := evaluator.Mode(a.applied.Object.Namespace); governed {
		request, err := a.releaseRequest(text, mode)
		if err != nil {
			return err
		}
		if ops := evaluator.Able(request.Namespace).CompleteRelease(ctx, request); len(ops) > 0 {
			if text, err = Patched(text, ops); err != nil {
				return err
			}
		}
		if request, err = a.releaseRequest(text, mode); err != nil {
			return err
		}
		switch v := evaluator.Told(request.Namespace, func(r *review.Reviewer) review.Verdict { return r.Release(ctx, request) }); v.Kind {
		case review.Denied:
			i.Reject(v.Message)
			return nil
		case review.Unknown:
			i.Note(fmt.Sprintf("cannot determine whether %s is admitted: %s", a.applied.Object, v.Message))
		}
	}
	release, stored := &unstructured.Unstructured{}, &unstructured.Unstructured{}
	if err := release.UnmarshalJSON(text); err != nil {
		return err
	}
	if a.stored != nil {
		if err := stored.UnmarshalJSON(a.stored.JSON); err != nil {
			return err
		}
	}
	release.SetNamespace(a.applied.Object.Namespace)
	release.Object["status"] = stored.Object["status"]
	release.SetGeneration(stored.GetGeneration())
	if !reflect.DeepEqual(release.Object["spec"], stored.Object["spec"]) {
		release.SetGeneration(stored.GetGeneration() + 1)
		i.caveats = append(i.caveats, fmt.Sprintf("Flux will install or upgrade %s. Its chart was not rendered; run affinityctl check --chart to see whether its Pods satisfy the class", a.applied.Object))
	}
	return i.state.Set(state.HelmRelease, release)
}

func (a *appliedObject) releaseRequest(text []byte, mode policy.Mode) (*review.ReleaseRequest, error) {
	request := &review.ReleaseRequest{Namespace: a.applied.Object.Namespace, Mode: mode, Object: &review.HelmRelease{}}
	if a.stored != nil {
		request.Old, request.InstalledChart = &review.HelmRelease{}, a.stored.Object.Release.InstalledChart
		if err := json.Unmarshal(a.stored.JSON, request.Old); err != nil {
			return nil, err
		}
	}
	return request, json.Unmarshal(text, request.Object)
}

// changedReads returns the applied version of an owner, and passes other reads through.
type changedReads struct {
	reads  review.Reads
	get    lineage.Getter
	owners map[ownerKey]*lineage.Object
}

func (c changedReads) Live() lineage.Getter { return changedReads{c.reads, c.reads.Live(), c.owners} }

func (c changedReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if object := c.owners[ownerKey{ref.GroupKind, ref.Namespace, ref.Name}]; object != nil && ref.Application == (lineage.Application{}) {
		return object, nil
	}
	object, err := c.get.Get(ctx, ref)
	if err == nil && c.owners[keyOf(object)] != nil { // application labels do not give the release's name
		return c.owners[keyOf(object)], nil
	}
	return object, err
}
