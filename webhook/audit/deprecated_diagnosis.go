package audit

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Diagnosis collects the Problems of Pods, workloads and releases whose verdicts the caller has. Add Pods first,
// then workloads, then releases. It is not safe for concurrent use.
//
// Deprecated: Use Scanner.Scan, which also predicts restarts.
type Diagnosis struct {
	// Adopting treats namespaces as governed, so that their annotations count as effective.
	Adopting bool
	// Releases lists releases that deploy into the diagnosed namespaces, if the State does not hold them.
	Releases []*lineage.Object

	evaluator *Evaluator
	found     *diagnose.Diagnosis
}

// NewDiagnosis returns an empty Diagnosis.
//
// Deprecated: Use Scanner.Scan.
func (e *Evaluator) NewDiagnosis() *Diagnosis {
	everyClassApplies := e.core.WithScenario(inventory.Scenario{Mode: policy.Deny})
	empty := &admit.Admission{Cluster: everyClassApplies.Cluster, Inventory: &inventory.Inventory{}}
	return &Diagnosis{evaluator: e, found: diagnose.New(diagnose.Evidence{Admission: empty})}
}

// prepare copies the exported fields, which the caller may have changed, into the underlying diagnosis, and returns
// that diagnosis. Its reads then use ctx.
func (d *Diagnosis) prepare(ctx context.Context) *diagnose.Diagnosis {
	d.found.Cluster.Adoption = d.Adopting
	d.found.ExtraReleases = d.Releases
	d.found.Lookups = &lookups{ctx: ctx, scanner: &Scanner{}, evaluator: d.evaluator}
	return d.found
}

// AddPod looks for the problems of an existing Pod. It reports whether one of its volumes is outside its class.
func (d *Diagnosis) AddPod(ctx context.Context, pod *Pod, v *review.Verdict) (stranded bool) {
	it := admit.NewItem(inventory.PodSubject(new(pod.forInventory())), new(*v))
	diagnose.CheckPod(d.prepare(ctx), it)
	return d.found.IsStranded(it)
}

// AddTemplate looks for the problems of a workload, given the verdict on one of its templates.
func (d *Diagnosis) AddTemplate(ctx context.Context, t *Templates, v *review.Verdict) {
	subject := inventory.TemplateSubject(t.compact, nil) // the caller passes only the verdict, not its request
	diagnose.CheckTemplate(d.prepare(ctx), admit.NewItem(subject, new(*v)))
}

// AddControlled checks the volumes of a workload for which Requests returns nothing because its
// controller stands for it. It ignores other workloads.
func (d *Diagnosis) AddControlled(ctx context.Context, t *Templates) {
	request := t.compact.Storage // set only for such a workload
	if request == nil {
		return
	}
	isExcluded := d.evaluator.Never(request.Namespace)
	if isExcluded {
		return
	}

	v := d.evaluator.Verdict(ctx, new(*request))
	diagnose.CheckUnmountedClaims(d.prepare(ctx), admit.NewItem(inventory.TemplateSubject(t.compact, request), &v))
}

// AddIgnored reports the class annotations and labels that have no effect. AddPod and AddTemplate include this.
func (d *Diagnosis) AddIgnored(object Object, v *review.Verdict, annotations map[string]string) {
	diagnose.CheckIgnored(d.prepare(context.Background()), admit.NewItem(&inventory.Subject{Object: object}, new(*v)), annotations)
}

// AddRelease looks for the problems of a release. complete is true if all Pods and workloads of its
// target namespace were added before.
func (d *Diagnosis) AddRelease(ctx context.Context, release *lineage.Object, complete bool) {
	diagnose.CheckRelease(d.prepare(ctx), release, complete)
}

// Problems returns the problems that were found, sorted by reason and message. Objects with the same message
// share one Problem.
func (d *Diagnosis) Problems() []Problem {
	type key struct {
		group   diagnose.Group
		message string
	}
	positions := map[key]int{} // in problems

	problems := []Problem{}
	// Run needs no Trials, because it tries out no fix for an Item without a Workload, and these Items have none.
	for _, f := range advise.Run(d.found, nil).Entries {
		p := newProblem(f)
		k := key{f.Group, p.Message}
		if at, listed := positions[k]; listed {
			problems[at].Objects = append(problems[at].Objects, p.Objects...)
			continue
		}

		p.Workload = Object{}               // the Problem may come to cover several workloads
		p.Objects = slices.Clone(p.Objects) // later findings append to it
		positions[k] = len(problems)
		problems = append(problems, p)
	}
	return problems
}

// Unread describes what could not be read, so that a problem may have been missed.
func (d *Diagnosis) Unread() (notes []string) {
	for _, gap := range d.found.Gaps {
		notes = append(notes, advise.GapError(gap).Error())
	}
	return notes
}
