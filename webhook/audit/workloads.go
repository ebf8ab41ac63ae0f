package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// counted is what is read of a workload to tell how many of its Pods are missing.
type counted struct {
	Spec struct {
		Replicas    *int `json:"replicas"`
		Parallelism *int `json:"parallelism"`
		Completions *int `json:"completions"`
		Suspend     bool `json:"suspend"`

		Paused         bool
		UpdateStrategy struct{ RollingUpdate struct{ Partition int } }
	} `json:"spec"`
	Status struct {
		Replicas, UpdatedReplicas                      int
		DesiredNumberScheduled, CurrentNumberScheduled int
		Active, Succeeded                              int
		CompletionTime                                 string
		Conditions                                     []condition
	} `json:"status"`
}

// counts are the workloads that say how many Pods they want and have.
var counts = []struct {
	group, kind, resource string
	missing               func(*counted) int
}{
	{"apps", "Deployment", "deployments", func(w *counted) int {
		return or1(w.Spec.Replicas) - min(w.Status.Replicas, w.Status.UpdatedReplicas)
	}},
	{"apps", "StatefulSet", "statefulsets", (*counted).ofReplicas},
	{"apps", "DaemonSet", "daemonsets", func(w *counted) int { return w.Status.DesiredNumberScheduled - w.Status.CurrentNumberScheduled }},
	{"apps", "ReplicaSet", "replicasets", (*counted).ofReplicas},
	{"", "ReplicationController", "replicationcontrollers", (*counted).ofReplicas},
	{"batch", "Job", "jobs", (*counted).ofJob},
}

func (w *counted) ofReplicas() int { return or1(w.Spec.Replicas) - w.Status.Replicas }

// halted says that its template is not being rolled out: a Pod that goes may be made of one before.
func (w *counted) halted() bool {
	return w.Spec.Paused || w.Spec.UpdateStrategy.RollingUpdate.Partition > 0 || slices.Contains(w.Status.Conditions, condition{"Progressing", "False"})
}

type condition struct{ Type, Status string }

func or1(number *int) int {
	if number == nil {
		return 1
	}
	return *number
}

// ofJob is how many Pods a Job lacks that is neither over nor suspended.
func (w *counted) ofJob() int {
	for _, c := range w.Status.Conditions {
		if (c.Type == "Complete" || c.Type == "Failed") && c.Status == "True" {
			return 0
		}
	}
	if w.Spec.Suspend {
		return 0
	}
	wanted := or1(w.Spec.Parallelism)
	if w.Spec.Completions != nil {
		wanted = min(wanted, *w.Spec.Completions-w.Status.Succeeded)
	}
	return wanted - w.Status.Active
}

// workloads judges the templates of workloads that lack Pods, in a namespace or in all: what
// is refused never becomes a Pod that could be looked at. Of a CronJob and of operators'
// resources it judges the next Pods.
func (a *Audit) workloads(ctx context.Context, config *rest.Config, operated []feed.Resource, namespace string) error {
	if err := a.judge(ctx, a.later); err != nil { // every Pod is known by now
		return err
	}
	a.later = nil
	for _, each := range counts {
		of := feed.Resource{GroupVersionKind: schema.GroupVersionKind{Group: each.group, Version: "v1", Kind: each.kind}, Resource: each.resource}
		if each.kind == "ReplicaSet" && !a.decision.options.Owners.alone(of.GroupKind()) {
			continue // each is a Deployment's, and there are many
		}
		err := a.objects(ctx, config, of, namespace, func(d *manifest.Document, w *counted) error {
			missing := each.missing(w)
			if missing <= 0 || each.kind == "ReplicaSet" && a.decision.made(d.Object) { // by a Deployment, as good as always
				return nil
			}
			return a.lacking(ctx, d, missing)
		})
		if err != nil {
			return err
		}
	}
	cronJobs := feed.Resource{GroupVersionKind: schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "CronJob"}, Resource: "cronjobs"}
	for _, of := range append(slices.Clip(operated), cronJobs) {
		err := a.objects(ctx, config, of, namespace, func(d *manifest.Document, w *counted) error {
			if w.Spec.Suspend || a.down[owner{d.Object.GroupKind, d.Object.Namespace, d.Object.Name}] {
				return nil
			}
			return a.lacking(ctx, d, 0)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// objects visits those of a kind. What may not be listed is noted.
func (a *Audit) objects(ctx context.Context, config *rest.Config, of feed.Resource, namespace string, visit func(*manifest.Document, *counted) error) error {
	err := feed.Documents(ctx, config, of, namespace, func(d *manifest.Document) error {
		var w counted
		if err := json.Unmarshal(d.JSON, &w, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true)); err != nil && of.Group != "batch" && of.Group != "apps" {
			w = counted{} // an operator has fields of its own by these names
		} else if err != nil {
			return err
		}
		if !w.halted() {
			a.mend(ctx, d)
		}
		return visit(d, &w)
	})
	if apierrors.IsForbidden(err) {
		a.NoteUnread(namespace, fmt.Sprintf("cannot determine which %s are missing Pods because of denials: %v", of.Resource, err))
		return nil
	}
	return err
}

// lacking judges a workload without some of its Pods, or with 0 the next that it will make,
// and lists it where they would be refused: what else keeps them away is not ours to tell.
func (a *Audit) lacking(ctx context.Context, d *manifest.Document, missing int) error {
	if a.decision.Never(d.Object.Namespace) {
		return nil
	}
	requests, err := a.decision.Requests(d)
	if err != nil {
		a.NoteUnread(d.Object.Namespace, fmt.Sprintf("cannot determine whether the Pods of %s would be denied: %v", d.Object, err))
		return nil
	}
	for _, request := range requests {
		if err := a.hold(&request.Pod); err != nil {
			return err
		}
		v := a.decision.Verdict(ctx, request)
		if v.Admits() {
			continue
		}
		a.summary.Missing += max(1, missing)
		group := a.group(d.Object.Namespace, &v)
		group.Workloads = append(group.Workloads, Workload{
			Kind: d.Object.Kind, Name: d.Object.Name, Missing: missing, Verdict: v.Kind, Reason: v.Reason, Code: v.Code,
			Message: v.Message, Violations: append([]affinityclass.Violation{}, v.Violations...),
		})
	}
	return nil
}
