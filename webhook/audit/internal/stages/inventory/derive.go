package inventory

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file derives the Inventory of a hypothetical scan. The original stays as it is.

// Filter returns an Inventory that has only some of the subjects.
func (in *Inventory) Filter(keep func(*Subject) bool) *Inventory {
	filtered := *in
	filtered.Subjects = slices.DeleteFunc(slices.Clone(in.Subjects), func(s *Subject) bool { return !keep(s) })
	return &filtered
}

// WithOnly returns an Inventory whose only subjects are one Pod, or one applied workload and its existing Pods.
func (in *Inventory) WithOnly(d *manifest.Document, requests []*review.Request) (*Inventory, error) {
	object := ObjectOf(d)
	alone := *in
	alone.Storage, alone.Unread = nil, nil

	if d.Object.GroupKind == state.Pod {
		pod, _, err := ReadPod(d.JSON)
		if err != nil {
			return nil, err
		}
		subject := &Subject{Object: object, UID: d.Object.UID, Request: requests[0]}
		subject.Claims, subject.Needs, subject.Generation = pod.Claims, pod.Needs, pod.Generation
		alone.Subjects = []*Subject{subject}
		return &alone, nil
	}

	t := in.Kinds.Templates(d)
	t.Controlled = false
	t.Status.Missing = 0

	stored := in.Filter(func(s *Subject) bool { return !s.IsPod() && s.Templates.Key() == t.Key() })
	alone.Subjects = append(stored.Subjects, in.PodsOf(object)...)
	return alone.WithApplied(*t, func(*Subject) bool { return true }), nil
}

// WithApplied returns the Inventory after a workload is applied. If its template changes, that also replaces
// the Pods for which owns returns true.
func (in *Inventory) WithApplied(applied Templates, owns func(*Subject) bool) *Inventory {
	t, after := &applied, *in
	after.Subjects, after.Workloads = slices.Clone(in.Subjects), maps.Clone(in.Workloads)
	after.Workloads[t.Key()] = t
	for _, request := range t.Requests {
		next := TemplateSubject(t, request)
		at := slices.IndexFunc(after.Subjects, func(s *Subject) bool { return !s.IsPod() && s.Templates.Key() == t.Key() && s.Path() == next.Path() })
		if at < 0 {
			after.Subjects = append(after.Subjects, next)
			continue
		}
		current := after.Subjects[at]
		next.Before, after.Subjects[at] = cmp.Or(current.Before, current), next
		isUnchanged := reflect.DeepEqual(current.Request.Pod, request.Pod) && reflect.DeepEqual(current.Needs, t.Needs)
		t.applied = len(t.Requests) == 1 && !isUnchanged // with several roles, it is not known which Pods are replaced
	}
	if !t.applied {
		if stored := in.Workloads[t.Key()]; stored != nil {
			t.Status.Digest = stored.Status.Digest
		}
		return &after
	}
	keepMutations(in, t)
	for i, s := range after.Subjects {
		if s.Templates == t {
			s.Request, s.Needs = t.Requests[0], t.Needs
		}
		if s.IsPod() && s.Object.Namespace == t.Owner.Namespace && owns(s) {
			pod := *s
			pod.Before, pod.Request, pod.Needs, pod.Unschedulable = cmp.Or(s.Before, s), t.Requests[0], cmp.Or(t.Needs, s.Needs), ""
			after.Subjects[i] = &pod
		}
	}
	return &after
}
