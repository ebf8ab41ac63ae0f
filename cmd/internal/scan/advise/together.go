package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file tries the commands of a report together. Each has passed a trial alone, but the user may paste them all.

// Edit is what a command does to a workload: its template gets the constraints of Pod.
type Edit struct {
	Template *admit.Item
	Pod      *corev1.Pod

	fixes []*fix.Fix // those that have a command for the workload
}

// maxJointTrials limits the trials of one scan, because each repeats the whole restart stage.
const maxJointTrials = 8

// recordEdit notes that a fix has a command which applies its patch.
func (a *adviser) recordEdit(w target, f *fix.Fix) {
	at := slices.IndexFunc(a.edits, func(e Edit) bool { return e.Template.Workload == w.Workload })
	if at < 0 {
		patch, _ := splitPatch(f.Patch, w.editable().Template) // offerPatch has tried it
		pod, _ := patch.applyTo(ownPod(w.Template()))
		at = len(a.edits)
		a.edits = append(a.edits, Edit{Template: w.Template(), Pod: pod})
	}
	a.edits[at].fixes = append(a.edits[at].fixes, f)
}

// withdrawConflicts leaves only commands that are safe together. It tries all at once, and halves a batch that fails.
func (a *adviser) withdrawConflicts() {
	var accepted []Edit
	trials := 0

	var try func(batch []Edit)
	try = func(batch []Edit) {
		trials++
		switch {
		case len(batch) == 0:
		case trials <= maxJointTrials && a.trials.FitTogether(slices.Concat(accepted, batch)):
			accepted = append(accepted, batch...)
		case len(batch) > 1:
			try(batch[:len(batch)/2])
			try(batch[len(batch)/2:])
		default:
			for _, f := range batch[0].fixes {
				f.Command, f.Patch = "", ""
				*f = f.WithRisk("its new Pods may take the room that other workloads need")
			}
		}
	}
	try(a.edits)
}
