package advise

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file explains what a restored Pod waits for. No fix here replaces the Pod, because Velero fills a volume only
// through the Pod that it has created.

const orNameClass = "; if that is gone for good, name another class in the Pod's own annotation " + policy.ClassAnnotation

var (
	nameClassOnPod = fix.Fix{Kind: fix.ChooseClass, Actor: fix.User, LeavesClass: true,
		Text: "name a class that the Pod may use in the Pod's own annotation " + policy.ClassAnnotation}
	restoreAgain = fix.Fix{Kind: fix.Correct, Actor: fix.Admin,
		Text: "do not just delete the Pod; follow docs/operations/backup.md#restore-a-workload-again"}
)

// OnWait explains why a restored Pod has its gate. o is the outcome for the Pod with its classes, and without the gate.
func OnWait(o *Outcome, wait decide.Wait) verdict.Verdict {
	w := newWriter(o)
	// The classes of an admitted Pod become a metric label, so leave out the names of those that do not exist.
	w.classes = nil
	for _, class := range w.Compiled {
		w.classes = append(w.classes, class.Name())
	}

	cause, fixes := describeWait(o, wait)
	if len(w.Pod.Spec.Claims) > 0 && fixes[0] != restoreAgain {
		fixes[0].Remark = "keep the Pod, because a replacement would start on an empty volume"
	}
	v := w.deny(&verdict.Denial{Problem: "the restored Pod waits because " + cause, Fixes: fixes})
	if wait.Cause == decide.ReadFailed {
		v.Facts.Err = wait.Err
	}
	w.repeatInWarnings(&v, "")
	return v
}

func describeWait(o *Outcome, wait decide.Wait) (cause string, fixes []fix.Fix) {
	class := fmt.Sprintf("class %q", message.Quoted(wait.Class))
	byAdmin := func(kind fix.Kind, text string) fix.Fix { return fix.Fix{Kind: kind, Actor: fix.Admin, Text: text} }

	switch wait.Cause {
	case decide.ReadFailed:
		return "its owners, its volumes or the policy could not be read", []fix.Fix{byAdmin(fix.Inspect, "if that lasts, read the server's log")}
	case decide.TenantMissing:
		return "the Tenant of its namespace, or a parent of that Tenant, does not exist", verdict.ByAdmin("let the restore finish, or create the Tenant")
	case decide.ReleaseClassUnset:
		return "the class of its release is not known yet", verdict.ByUser("let the restore finish, or create the objects in the release's spec.valuesFrom")
	case decide.ClassMissing:
		otherwise := orNameClass
		if o.Pod.Classes.Origins[wait.Class] == gather.FromRelease {
			otherwise = "; if that is gone for good, name another class on the Pod's HelmRelease"
		}
		return class + " does not exist", []fix.Fix{byAdmin(fix.CreateClass, "let the restore finish, or create the class"+otherwise)}
	case decide.ClassEmpty:
		return class + " has no nodes", []fix.Fix{byAdmin(fix.AddNodes, "correct the selector of the class, or add a node that it selects; if an autoscaler adds those nodes, set the class's scalesFromZero")}
	case decide.ClassTainted:
		return "every node of " + class + " has a taint that the Pod does not tolerate", verdict.ByAdmin("add the tolerations to the class")
	case decide.ClassLost:
		return "it had a class, and would now get none", []fix.Fix{byAdmin(fix.CreateClass, "let the restore finish, or set the default class that it had"+orNameClass)}
	case decide.DefaultLost:
		optOut := fix.Fix{Kind: fix.Correct, Actor: fix.User, LeavesClass: true, Text: "to start it on any node, give the Pod an empty annotation " + policy.ClassAnnotation}
		return "it preferred the nodes of a default class, and there is no default and no such node",
			[]fix.Fix{byAdmin(fix.CreateClass, "let the restore finish, or set a default class"), optOut}
	case decide.ClassNotAddable:
		return "its class cannot be added: " + wait.Err.Error(), []fix.Fix{restoreAgain}
	case decide.WouldBeDenied:
		return describePostponedDenial(o)
	}
	return "the server has not removed its gate yet", []fix.Fix{byAdmin(fix.Inspect,
		"if that lasts, read the Pod's Events; if the server is gone, follow docs/operations/backup.md#release-pods-without-the-server")}
}

// describePostponedDenial returns the cause for which validation would deny the Pod, with the fixes that keep the Pod.
func describePostponedDenial(o *Outcome) (cause string, fixes []fix.Fix) {
	denial := OnPod(o, nil)
	grants := slices.DeleteFunc(slices.Clone(denial.Fixes), func(f fix.Fix) bool { return f.Kind != fix.GrantClass && f.Kind != fix.AllowClass })

	first := restoreAgain
	switch {
	case len(o.Pod.Forbidden) > 0, len(o.Pod.Classes.Names) == 0 && o.Decision.Finding.Reason == verdict.FenceBroken:
		first = nameClassOnPod
	case len(o.Decision.Finding.Violations) == 0: // such as a required neighbour or an owner that is yet to come
		first.Text = "let the restore finish; if the Pod still waits, follow docs/operations/backup.md#if-a-restored-pod-waits"
	}
	return denial.Problem, append([]fix.Fix{first}, grants...)
}
