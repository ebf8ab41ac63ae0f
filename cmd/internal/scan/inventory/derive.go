package inventory

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file derives the Inventory of a hypothetical scan. The original stays as it is. A subject is one Pod or
// Pod template that the scan evaluates.

// Filter returns an Inventory that has only some of the subjects.
func (in *Inventory) Filter(keep func(*Subject) bool) *Inventory {
	filtered := *in
	filtered.Subjects = slices.DeleteFunc(slices.Clone(in.Subjects), func(s *Subject) bool { return !keep(s) })
	return &filtered
}

// WithOnly returns an Inventory whose only subjects are one Pod, or one applied workload and its existing Pods.
// requests is used only if d is a Pod, and must then hold the request for that Pod.
func (in *Inventory) WithOnly(d *manifest.Document, requests []*review.Request) (*Inventory, error) {
	object := ObjectOf(d)
	alone := *in
	alone.Storage = nil
	alone.Unread = nil

	if d.Object.GroupKind == state.Pod {
		pod, _, err := ReadPod(d.JSON)
		if err != nil {
			return nil, err
		}
		subject := &Subject{Object: object, UID: d.Object.UID, Request: requests[0]}
		subject.Claims = pod.Claims
		subject.FullSpec = pod.FullSpec
		subject.Generation = pod.Generation
		alone.Subjects = []*Subject{subject}
		return &alone, nil
	}

	// Evaluate the workload on its own, even if it has a controller, and do not count its Pods as missing.
	t := in.Kinds.Reduce(d)
	t.Controlled = false
	t.Status.Missing = 0

	stored := in.Filter(func(s *Subject) bool { return !s.IsPod() && s.TemplateOf.Key() == t.Key() })
	alone.Subjects = append(stored.Subjects, in.PodsOf(object)...)
	const startsRollout = false // the stored JSON is not available, so only the fields of t are compared
	return alone.WithApplied(*t, startsRollout, func(*Subject) bool { return true }), nil
}

// WithApplied returns the Inventory after a workload is created or updated, as by kubectl apply. If its template changes,
// that also replaces the Pods for which owns returns true. Each replaced subject keeps its stored version in Before.
// Pending Pods that the workload no longer wants are left out.
//
// A Controller has only the fields that affect scheduling, so the caller sets startsRollout if another field of the
// template changes, such as an environment variable.
func (in *Inventory) WithApplied(applied Controller, startsRollout bool, owns func(*Subject) bool) *Inventory {
	t := &applied
	if stored := in.Workloads[t.Key()]; stored != nil {
		t.before = stored.AsStored()
	}
	after := *in
	after.Subjects = slices.Clone(in.Subjects)
	after.Workloads = maps.Clone(in.Workloads)
	after.Workloads[t.Key()] = t

	startsRollout = startsRollout || in.releasesRollout(t)

	// 1. Replace the stored templates, and add the new ones.
	changesStoredTemplate := false
	for _, request := range t.Requests {
		next := TemplateSubject(t, request)
		at := slices.IndexFunc(after.Subjects, func(s *Subject) bool {
			return !s.IsPod() && s.TemplateOf.Key() == t.Key() && s.Path() == next.Path()
		})
		if at < 0 {
			after.Subjects = append(after.Subjects, next)
			continue
		}

		current := after.Subjects[at]
		next.Before = cmp.Or(current.Before, current)
		after.Subjects[at] = next

		isUnchanged := reflect.DeepEqual(current.Request.Pod, request.Pod) && reflect.DeepEqual(current.FullSpec, t.FullSpec)
		if !isUnchanged || startsRollout {
			changesStoredTemplate = true
		}
	}

	// A new workload has no Pods to replace. With several templates, it is not known which Pods are replaced.
	t.ReplacesPods = changesStoredTemplate && len(t.Requests) == 1
	surplus := in.surplusPendingPods(t)
	after.Subjects = slices.DeleteFunc(after.Subjects, surplus.Has)
	if !t.ReplacesPods {
		// The existing Pods stay. Keep the stored hash of the Pod spec, so that IsBuiltFrom still matches them with
		// this template.
		t.Status.Digest = t.AsStored().Status.Digest
		return &after
	}

	// 2. Give the only template what other webhooks add. keepMutations may replace the request and the FullSpec of t, so
	// update the subject that step 1 created for t. The original Inventory does not share that subject.
	keepMutations(in, t)
	for _, s := range after.Subjects {
		if s.TemplateOf == t {
			s.Request = t.Requests[0]
			s.FullSpec = t.FullSpec
		}
	}

	// 3. Put the template in the place of each of its Pods. The original Inventory shares their subjects, so copy them.
	stays := func(*Subject) bool { return false }
	if t.RevertsTo != nil {
		t.Status.Revision = t.RevertsTo.Status.Revision // so that its Pods count as current
		stays = func(s *Subject) bool { return s.IsScheduled() && slices.Contains(in.ControllersOf(s), t.RevertsTo) }
	}
	for i, s := range after.Subjects {
		if s.IsPod() && s.Object.Namespace == t.Owner.Namespace && owns(s) && !stays(s) {
			pod := *s
			pod.Before = cmp.Or(s.Before, s)
			pod.Request = t.Requests[0]
			pod.FullSpec = cmp.Or(t.FullSpec, s.FullSpec)
			// A Pod below a partition comes back with its old template. Partition is set only once the rollout has begun.
			mayKeepRevision := t.KeepsRevision(s.Object.Name) || t.Status.Partitioned && t.Status.Partition == 0
			if awaitsDeletion := t.Status.KeepsPendingPods && !mayKeepRevision; !awaitsDeletion {
				pod.Unschedulable = ""
			}
			after.Subjects[i] = &pod
		}
	}
	return &after
}

// surplusPendingPods returns the Pods without a node that the controller of an applied workload deletes and does not replace,
// after a scale-down or for a new template. A StatefulSet deletes its last Pods, and other controllers start with the
// Pending ones.
func (in *Inventory) surplusPendingPods(t *Controller) sets.Set[*Subject] {
	kind, wanted := t.Owner.GroupKind, t.Status.Wanted
	scalesDown := wanted < t.AsStored().Status.Wanted && kind != CronJob // a suspended CronJob leaves its Jobs alone
	endsSurge := t.ReplacesPods && kind == Deployment
	if !scalesDown && !endsSurge {
		return nil
	}

	surplus := sets.New[*Subject]()
	pods := slices.DeleteFunc(in.PodsOf(t.Object), func(pod *Subject) bool { return !pod.Ends.IsZero() })
	for _, pod := range pods {
		isSurplus := len(pods)-surplus.Len() > wanted
		if kind == StatefulSet {
			isSurplus = t.IsBeyond(pod.Object.Name, wanted)
		}
		if isSurplus && !pod.IsScheduled() {
			surplus.Insert(pod)
		}
	}
	return surplus
}

// releasesRollout reports whether an applied workload has Pods of an older template, and is resumed or gets an update
// strategy that stops more of them.
func (in *Inventory) releasesRollout(t *Controller) bool {
	before, after := &t.AsStored().Status, &t.Status
	isResumed := !before.RollsOut && !before.Stuck
	stopsMorePods := before.Wanted == after.Wanted && after.Strategy.MaxUnavailable > before.Strategy.MaxUnavailable
	if !after.RollsOut || !isResumed && !stopsMorePods {
		return false
	}
	return slices.ContainsFunc(in.PodsOf(t.Object), func(pod *Subject) bool { return !in.HasStoredTemplate(pod, t) })
}
