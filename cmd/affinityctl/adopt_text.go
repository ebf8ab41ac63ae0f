package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// exemptible are Pods that an AffinityExemption could let through.
type exemptible struct {
	// Controller is the kind.group of what controls them; empty where nothing does.
	Controller string `json:"controller"`
	// Creator is the account that creates them; empty where that does not follow from the kind.
	Creator string   `json:"creator"`
	Pods    []string `json:"pods"`
}

// exemptibles are the Pods that are refused, by what controls them.
func exemptibles(report *audit.Report) (found []exemptible) {
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			if f.Verdict != review.Denied {
				continue
			}
			at := slices.IndexFunc(found, func(e exemptible) bool { return e.Controller == f.Controller })
			if at < 0 {
				at, found = len(found), append(found, exemptible{Controller: f.Controller})
				if accounts := review.Creators(schema.ParseGroupKind(f.Controller)); len(accounts) > 0 {
					found[at].Creator = accounts[0]
				}
			}
			found[at].Pods = append(found[at].Pods, f.Pod)
		}
	}
	return found
}

func (e *exemptible) String() string {
	by := cmp.Or(e.Creator, "whoever creates them")
	if e.Controller != "" {
		by = cmp.Or(e.Creator, "the account of its operator")
	}
	return fmt.Sprintf("%s (%s): %s", by, cmp.Or(e.Controller, "no controller"), output.Some(e.Pods, 5))
}

// Text is the answer for people.
func (a *adoption) Text(width int) string {
	var b strings.Builder
	b.WriteString(auditText{Report: a.Audit}.Text(width))
	now := "not governed"
	if a.Mode != "" {
		now = "in mode " + string(a.Mode)
	}
	b.WriteString(output.Wrap(fmt.Sprintf("Namespace %s is %s. %s", a.Audit.Namespace, now, a.todo()), width, 2))
	if len(a.Awaited) == 0 && len(a.Exempt) > 0 {
		b.WriteString(output.Wrap("What cannot be mended takes an AffinityExemption, narrowed by ownerKind or podSelector, for who creates it:", width, 2))
		for i := range a.Exempt {
			b.WriteString(output.Wrap("  "+a.Exempt[i].String(), width, 4))
		}
	}
	return b.String()
}

// todo is what comes next.
func (a *adoption) todo() string {
	switch lost := a.lost(); {
	case a.Next != "":
		return fmt.Sprintf("Next: kubectl label namespace %s %s=%s --overwrite, or this command with --apply", a.Audit.Namespace, policy.EnforceLabel, a.Next)
	case len(lost) > 0:
		return "Mend first, since their Pods would be refused in every mode: " + output.Some(lost, 5)
	case len(a.Ends) > 0:
		return "Once it is governed its accounts are exempt nowhere; take them out of AffinityExemption " + output.Some(a.Ends, 5) + " first, and see by affinityctl impact whom that hits"
	case a.Mode == "":
		return "Mend first what is refused in every mode, or could not be told: affinityctl audit --mode audit lists it"
	case len(a.Awaited) > 0:
		return "Releases are being given their class, or are upgraded with it; ask again when they are ready: " + output.Some(a.Awaited, 5)
	case a.blocked():
		return "Mend what is listed first"
	default:
		return "Nothing is left to do"
	}
}

// setMode sets the mode of the namespace.
func setMode(ctx context.Context, src *source, namespace string, mode policy.Mode) error {
	cluster, err := src.connect()
	if err != nil {
		return err
	}
	writer, err := client.New(cluster.config, client.Options{})
	if err != nil {
		return unread(err)
	}
	object := &corev1.Namespace{}
	object.Name = namespace
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, policy.EnforceLabel, mode)
	if err := writer.Patch(ctx, object, client.RawPatch("application/merge-patch+json", patch)); err != nil {
		return unread(fmt.Errorf("set mode %s of namespace %s: %w", mode, namespace, err))
	}
	fmt.Fprintf(src.stderr, "namespace %s is in mode %s\n", namespace, mode)
	return nil
}

// await waits until every release has its class and was upgraded with it. It is patient as
// long as they get on; false when they did not for the time of --timeout.
func (o *adoptOptions) await(ctx context.Context, src *source, namespace string) (bool, error) {
	cluster, err := src.connect()
	if err != nil {
		return false, err
	}
	line := output.NewProgress(src.stderr)
	defer line.End()
	patient, least, since := true, -1, time.Now()
	err = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		read, err := src.policies(ctx, cluster, namespace)
		if err != nil {
			return false, err
		}
		names, steps := awaited(read, namespace)
		switch {
		case least < 0 && steps > 0:
			fmt.Fprintf(src.stderr, "waiting until %d releases have their class and are upgraded with it\n", len(names))
			fallthrough
		case steps < least:
			least, since = steps, time.Now()
		}
		line.Say("waiting for %d releases: %s", len(names), output.Some(names, 3))
		patient = time.Since(since) < o.timeout
		return steps == 0 || !patient, nil
	})
	return patient, err
}

// awaited are the releases of a governed namespace that are being given their class, or are
// upgraded with it, and how many steps that is for all of them.
func awaited(read *state.State, namespace string) (names []string, steps int) {
	for _, release := range read.Releases().Releases([]string{namespace}) {
		r, marks, left := release.Release, policy.OfRelease(release), 0
		// After an upgrade that failed Pods still pass by the class of before, and so tell nothing.
		upgrading := r.ObservedGeneration < r.Generation || !r.Ready && len(marks.Previous) > 0
		switch {
		case read.Policy().Awaits(release):
			left = 2
		case marks.Class != "" && 0 < r.ObservedGeneration && upgrading && !r.Remote && !r.Terminating:
			left = 1 // one that no controller ever looked at is not
		default:
			continue
		}
		names, steps = append(names, release.Name), steps+left
	}
	return names, steps
}
