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
	"github.com/cozystack/affinityclass/webhook/review"
)

// workloadCounts holds the fields of a workload that determine how many Pods it is missing.
type workloadCounts struct {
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

// countedWorkloads lists the kinds that report their desired and current number of Pods.
var countedWorkloads = []struct {
	group, kind, resource string
	missing               func(*workloadCounts) int
}{
	{"apps", "Deployment", "deployments", func(w *workloadCounts) int {
		return valueOrOne(w.Spec.Replicas) - min(w.Status.Replicas, w.Status.UpdatedReplicas)
	}},
	{"apps", "StatefulSet", "statefulsets", (*workloadCounts).missingReplicas},
	{"apps", "DaemonSet", "daemonsets", func(w *workloadCounts) int { return w.Status.DesiredNumberScheduled - w.Status.CurrentNumberScheduled }},
	{"apps", "ReplicaSet", "replicasets", (*workloadCounts).missingReplicas},
	{"", "ReplicationController", "replicationcontrollers", (*workloadCounts).missingReplicas},
	{"batch", "Job", "jobs", (*workloadCounts).missingJobPods},
}

func (w *workloadCounts) missingReplicas() int {
	return valueOrOne(w.Spec.Replicas) - w.Status.Replicas
}

// rolloutHalted reports whether the current template is not being rolled out, so that a deleted Pod
// may be recreated from an older template.
func (w *workloadCounts) rolloutHalted() bool {
	return w.Spec.Paused || w.Spec.UpdateStrategy.RollingUpdate.Partition > 0 || slices.Contains(w.Status.Conditions, condition{"Progressing", "False"})
}

type condition struct{ Type, Status string }

func valueOrOne(number *int) int {
	if number == nil {
		return 1
	}
	return *number
}

// missingJobPods returns how many Pods a Job is missing. A finished or suspended Job misses none.
func (w *workloadCounts) missingJobPods() int {
	for _, c := range w.Status.Conditions {
		if (c.Type == "Complete" || c.Type == "Failed") && c.Status == "True" {
			return 0
		}
	}
	if w.Spec.Suspend {
		return 0
	}
	wanted := valueOrOne(w.Spec.Parallelism)
	if w.Spec.Completions != nil {
		wanted = min(wanted, *w.Spec.Completions-w.Status.Succeeded)
	}
	return wanted - w.Status.Active
}

// evaluateWorkloads evaluates the deferred Pods, then the templates of workloads that are missing
// Pods. A denied Pod is never stored, so only its template shows the problem. For CronJobs and
// operator resources, it evaluates the Pods that they would create next.
func (a *Audit) evaluateWorkloads(ctx context.Context, config *rest.Config, operatorResources []feed.Resource, namespace string) error {
	if err := a.evaluatePods(ctx, a.deferred); err != nil { // all neighbours are known by now
		return err
	}
	a.deferred = nil
	for _, each := range countedWorkloads {
		of := feed.Resource{GroupVersionKind: schema.GroupVersionKind{Group: each.group, Version: "v1", Kind: each.kind}, Resource: each.resource}
		if each.kind == "ReplicaSet" && !a.evaluator.options.Owners.mayHaveStandalone(of.GroupKind()) {
			continue // all belong to Deployments, and listing them is expensive
		}
		err := a.forEachWorkload(ctx, config, of, namespace, func(d *manifest.Document, w *workloadCounts) error {
			missing := each.missing(w)
			if missing <= 0 || each.kind == "ReplicaSet" && a.evaluator.hasWorkloadController(d.Object) { // evaluated through its controller, usually a Deployment
				return nil
			}
			return a.evaluateMissingPods(ctx, d, missing)
		})
		if err != nil {
			return err
		}
	}
	cronJobs := feed.Resource{GroupVersionKind: schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "CronJob"}, Resource: "cronjobs"}
	for _, of := range append(slices.Clip(operatorResources), cronJobs) {
		err := a.forEachWorkload(ctx, config, of, namespace, func(d *manifest.Document, w *workloadCounts) error {
			if w.Spec.Suspend || a.deniedOwners[ownerKey{d.Object.GroupKind, d.Object.Namespace, d.Object.Name}] {
				return nil
			}
			return a.evaluateMissingPods(ctx, d, 0)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// forEachWorkload calls visit for each object of a kind. If listing is forbidden, it adds a note
// instead of failing.
func (a *Audit) forEachWorkload(ctx context.Context, config *rest.Config, of feed.Resource, namespace string, visit func(*manifest.Document, *workloadCounts) error) error {
	err := feed.Documents(ctx, config, of, namespace, func(d *manifest.Document) error {
		var w workloadCounts
		if err := json.Unmarshal(d.JSON, &w, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true)); err != nil && of.Group != "batch" && of.Group != "apps" {
			w = workloadCounts{} // an operator may use these field names with other types
		} else if err != nil {
			return err
		}
		if !w.rolloutHalted() {
			a.checkTemplateFixed(ctx, d)
		}
		return visit(d, &w)
	})
	if apierrors.IsForbidden(err) {
		a.NoteUnread(namespace, fmt.Sprintf("cannot determine which %s are missing Pods because of denials: %v", of.Resource, err))
		return nil
	}
	return err
}

// evaluateMissingPods evaluates a workload's templates and reports those that would not be admitted.
// missing is 0 for future Pods. Pods that are missing for other reasons are not reported.
func (a *Audit) evaluateMissingPods(ctx context.Context, d *manifest.Document, missing int) error {
	if a.evaluator.Never(d.Object.Namespace) {
		return nil
	}
	requests, err := a.evaluator.Requests(d)
	if err != nil {
		a.NoteUnread(d.Object.Namespace, fmt.Sprintf("cannot determine whether the Pods of %s would be denied: %v", d.Object, err))
		return nil
	}
	for _, request := range requests {
		if err := a.reserveMemory(&request.Pod); err != nil {
			return err
		}
		v := a.evaluator.Verdict(ctx, request)
		if v.Admits() {
			continue
		}
		a.summary.Missing += max(1, missing)
		group := a.groupFor(d.Object.Namespace, &v)
		group.Workloads = append(group.Workloads, Workload{
			Kind: d.Object.Kind, Name: d.Object.Name, Missing: missing, Verdict: v.Kind, Reason: v.Reason, Code: v.Code,
			Message: v.Message, Violations: append([]affinityclass.Violation{}, v.Violations...),
		})
	}
	return nil
}

// checkTemplateFixed records whether a workload with denied Pods now has a template that would be
// admitted. If so, those Pods are merely outdated and nothing blocks their replacements.
func (a *Audit) checkTemplateFixed(ctx context.Context, d *manifest.Document) {
	of := ownerKey{d.Object.GroupKind, d.Object.Namespace, d.Object.Name}
	if !a.deniedOwners[of] {
		return
	}
	requests, err := a.evaluator.Requests(d)
	a.fixedOwners[of] = err == nil && len(requests) > 0 && !slices.ContainsFunc(requests, func(r *review.Request) bool {
		v := a.evaluator.Verdict(ctx, r)
		return !v.Admits()
	})
}

// dropOutdatedFindings counts the outdated Pods as allowed and removes their findings. It keeps the
// finding for a Pod that runs outside its class. It leaves an unscheduled Pod denied, because that
// Pod can still be scheduled outside its class.
func (a *Audit) dropOutdatedFindings() {
	count := 0
	for _, group := range a.groups {
		for i := range group.Findings {
			f := &group.Findings[i]
			if !a.fixedOwners[f.owner] || f.Node == "" || f.Verdict != review.Denied || f.Reason != review.ContractBroken && f.Reason != review.FenceBroken {
				continue
			}
			f.Verdict, f.Reason, f.Code, f.Message, f.Violations = review.Allowed, review.ContractKept, 0, "", f.Violations[:0]
			count++
		}
		group.Findings = slices.DeleteFunc(group.Findings, func(f Finding) bool { return a.fixedOwners[f.owner] && f.Message == "" && !f.Outside })
	}
	if count > 0 {
		a.summary.Denied, a.summary.Allowed = a.summary.Denied-count, a.summary.Allowed+count
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", count))
	}
}
