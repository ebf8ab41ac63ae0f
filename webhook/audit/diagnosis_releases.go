package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// AddRelease looks for the problems of a release. complete is true if all Pods and workloads of its
// target namespace were added before.
func (d *Diagnosis) AddRelease(ctx context.Context, release *lineage.Object, complete bool) {
	delete(d.changing, releaseName(release))
	derived := policy.OfRelease(release)
	group := groupKey{namespace: release.Namespace, release: releaseName(release), class: derived.Class}
	for _, m := range review.KeyMistakes(release) {
		d.add(group, m.Reason, advise(m.Problem, m.Fix), releaseObject(release))
	}
	if derived.Class == "" || release.Release.Remote || release.Release.Terminating {
		return
	}
	target := targetNamespace(release)
	switch {
	case !d.isGoverned(release.Namespace) && !d.isGoverned(target):
		if release.Annotations[policy.ClassAnnotation] != "" && !d.namespacesUnread {
			d.add(group, ClassIgnored, notGovernedAdvice("annotation "+policy.ClassAnnotation+" of HelmRelease "+release.Name, target, false), releaseObject(release))
		}
	case isChangingClass(release):
		d.addClassChange(ctx, group, release, complete)
	case len(release.Release.RejectedValues) > 0:
		d.addClosedSchema(group, release)
	case complete && !d.partial && !d.reached[group.release] && !policy.Underived(release):
		d.addUnreached(ctx, group, release)
	}
}

// changingRelease is a release that is changing its class, and the namespace of an object that leads to it.
type changingRelease struct {
	release   *lineage.Object
	namespace string
}

// recordClassChange records the release of a verdict if it is changing its class.
func (d *Diagnosis) recordClassChange(namespace string, v *review.Verdict) {
	release := v.Facts.Release
	if release != nil && isChangingClass(release) && policy.OfRelease(release).Class != "" && !release.Release.Terminating && d.isGoverned(namespace) {
		d.changing[releaseName(release)] = changingRelease{release, namespace}
	}
}

// addUnlistedReleases reports the class changes of releases that Pods or workloads lead to, but that
// were not passed to AddRelease, usually because they are stored in another namespace.
func (d *Diagnosis) addUnlistedReleases(ctx context.Context) {
	for _, name := range slices.Sorted(maps.Keys(d.changing)) {
		release, namespace := d.changing[name].release, d.changing[name].namespace
		group := groupKey{namespace: namespace, release: name, class: policy.OfRelease(release).Class}
		d.addClassChange(ctx, group, release, namespace == targetNamespace(release)).private = namespace != release.Namespace
	}
}

func targetNamespace(release *lineage.Object) string {
	return cmp.Or(release.Release.TargetNamespace, release.Namespace)
}

func releaseObject(release *lineage.Object) Object {
	return Object{state.Lookup(state.HelmRelease).GroupVersion().String(), state.HelmRelease.Kind, release.Namespace, release.Name}
}

// isChangingClass reports whether a release has had another class since it was last ready.
func isChangingClass(release *lineage.Object) bool {
	return !release.Release.Settled() && release.Annotations[policy.PreviousAnnotation] != "" && len(policy.OfRelease(release).Previous) > 0
}

// addClassChange reports an unfinished class change. Pods that satisfy a previous class are admitted
// meanwhile, so their verdicts do not show it.
func (d *Diagnosis) addClassChange(ctx context.Context, group groupKey, release *lineage.Object, complete bool) *Problem {
	previous := policy.OfRelease(release).Previous
	names := slices.Clone(previous)
	if at := slices.Index(names, policy.NoneBefore); at >= 0 {
		names[at] = "no class"
	}
	change := fmt.Sprintf("the change from %s to %s", strings.Join(names, ", "), group.class)
	outside := d.unchanged[group.release]
	pods := fmt.Sprintf("Pods outside %s: %d", group.class, len(outside))
	switch {
	case !complete:
		pods = fmt.Sprintf("To list the Pods outside %s, run affinityctl audit -n %s", group.class, targetNamespace(release))
	case d.partial || d.state.Unread("", state.Node) != nil:
		pods = fmt.Sprintf("Pods outside %s: could not be determined", group.class)
	}
	reason, advice := ClassChangeRunning, advise(fmt.Sprintf("%s is in progress until the release is Ready. %s", change, pods))
	if failure, todo := d.upgradeFailure(ctx, release); failure != "" {
		reason, advice = ClassChangeStuck, advise(fmt.Sprintf("%s is stuck, and Pods of the previous class are still admitted. %s. %s", change, pods, failure),
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: todo, Object: releaseObject(release).fixObject()})
	}
	problem := d.add(group, reason, advice, append([]Object{releaseObject(release)}, outside...)...)
	problem.PreviousClasses = previous
	return problem
}

// upgradeFailure returns why a release that is not ready makes no progress and what to do, or "". The
// State keeps neither the conditions of a release nor spec.suspend, so it reads the whole object.
func (d *Diagnosis) upgradeFailure(ctx context.Context, release *lineage.Object) (failure, todo string) {
	const repair = "repair the upgrade, or restore the previous class"
	var whole struct {
		Spec   struct{ Suspend bool }
		Status struct {
			Conditions []struct{ Type, Status, Reason, Message string }
		}
	}
	document, err := d.evaluator.Objects().Get(ctx, state.HelmRelease, release.Namespace, release.Name)
	if document == nil || err != nil || json.Unmarshal(document.JSON, &whole, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true)) != nil {
		if r := release.Release; !r.Ready && r.ObservedGeneration == r.Generation {
			return "The release is not Ready", repair
		}
		return "", ""
	}
	if whole.Spec.Suspend {
		return "The release is suspended", "resume the release"
	}
	for _, c := range whole.Status.Conditions {
		if (c.Type == "Ready" || c.Type == "Released") && c.Status == "False" {
			return bounded.Shorten(fmt.Sprintf("Flux reports %s: %s", c.Reason, strings.Join(strings.Fields(c.Message), " ")), 400), repair
		}
	}
	return "", ""
}

// addUnreached reports a release to which no Pod leads. Many charts have no Pods, so a release that
// merely took a default class is reported only if its namespace has Pods that might be its own.
func (d *Diagnosis) addUnreached(ctx context.Context, group groupKey, release *lineage.Object) {
	strays := d.straysOf(targetNamespace(release))
	if strays.unknown || !release.Release.Ready {
		return
	}
	if len(strays.classless) == 0 && (strays.classes[group.class] || policy.OfRelease(release).Source == policy.Default) {
		return
	}
	if found, ok := d.evaluator.Lineage(ctx, release).(lineage.Resolved); ok && releaseName(found.Release) != group.release {
		return // its Pods count for its parent release
	}
	advice := advise(fmt.Sprintf("no Pod leads to this release, so class %q places nothing", group.class),
		fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "if the chart has no Pods, remove the class"})
	if len(strays.classless) > 0 {
		advice.Fixes[0].Text = fmt.Sprintf("if its operator creates these Pods without owner references, have it annotate them with %s=%s", policy.ClassAnnotation, group.class)
		advice.Fixes = append(advice.Fixes, fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: fmt.Sprintf(
			"put all Pods of the namespace that name no class into it, with the annotation %s=%s and the label %s=true", policy.DefaultClassAnnotation, group.class, policy.InjectLabel)})
		var names []string
		for _, pod := range strays.classless[:min(len(strays.classless), Shown)] {
			names = append(names, pod.Name)
		}
		advice.Problem += ". Pods without a release or class: " + bounded.JoinTruncated(names, Shown, len(strays.classless))
	}
	d.add(group, NoPodInRelease, advice, releaseObject(release)).private = targetNamespace(release) != release.Namespace
}
