package affinityclass

import (
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// This file injects the tolerations of a class into a Pod, and removes them again.
//
// Most tolerations are appended. The exception concerns the two default tolerations, for the taints not-ready and
// unreachable, which the API server adds before it calls a webhook. If the class tolerates one of those
// taints, injection changes the tolerationSeconds of the default toleration instead.

// defaultTolerationSeconds is the API server's default for --default-not-ready-toleration-seconds and
// --default-unreachable-toleration-seconds. A default toleration is recognized by this value, so nothing is replaced
// if the API server has another default.
const defaultTolerationSeconds = 300

// tolerate adds the class's tolerations that the Pod's own do not cover.
func (in *injector) tolerate(class *Class) {
	for _, t := range class.scheduling.Tolerations {
		wanted := corev1.Toleration{
			Key:               t.Key,
			Operator:          t.Operator,
			Value:             string(t.Value),
			Effect:            t.Effect,
			TolerationSeconds: t.TolerationSeconds,
		}
		in.replaceDefaults(wanted)

		covered := slices.ContainsFunc(in.tolerations, func(own corev1.Toleration) bool { return coversToleration(own, wanted) })
		if !covered {
			in.tolerations = append(in.tolerations, wanted)
			in.added.Tolerations = append(in.added.Tolerations, wanted)
		}
	}
}

// replaceDefaults gives the API server's default tolerations the tolerationSeconds of a class's
// toleration for the same taint. Appending would have no effect, because the first match decides when
// a Pod is evicted. A wildcard without tolerationSeconds replaces nothing, so that its Pods still leave
// a failed node.
func (in *injector) replaceDefaults(wanted corev1.Toleration) {
	isUnlimitedWildcard := wanted.Key == "" && wanted.TolerationSeconds == nil
	if isUnlimitedWildcard {
		return
	}
	if hasDefaultSeconds(wanted) {
		return // the replacement would equal the default toleration
	}

	for i, old := range in.pod.Spec.Tolerations {
		// This is the taint that old tolerates, written as a toleration because coversToleration compares those.
		taint := corev1.Toleration{Key: old.Key, Effect: old.Effect}
		if !isDefaultToleration(in.pod.Spec.Tolerations, i) || !coversToleration(wanted, taint) {
			continue
		}
		if indexOfToleration(in.added.ReplacedTolerations, old) >= 0 {
			continue // an earlier toleration of a class has replaced it
		}

		replacement := old
		replacement.TolerationSeconds = wanted.TolerationSeconds
		in.added.Tolerations = append(in.added.Tolerations, replacement)
		in.added.ReplacedTolerations = append(in.added.ReplacedTolerations, old)
	}
}

// isDefaultToleration reports whether the DefaultTolerationSeconds admission plugin may have added the
// i-th toleration. In Kubernetes 1.37, the plugin's Admit appends one for not-ready and then one for
// unreachable, each unless the Pod has its own. A Pod's own toleration with the same value and position
// looks like the default.
//
// For example, in a list that ends with not-ready and unreachable, both for 300 seconds, both count as
// defaults. If an earlier toleration already covers one of those taints, the plugin would not have added a
// second one, so that one is the author's.
func isDefaultToleration(all []corev1.Toleration, i int) bool {
	const (
		notReady    = corev1.TaintNodeNotReady
		unreachable = corev1.TaintNodeUnreachable
	)
	toleratedEarlier := func(key string) bool {
		return slices.ContainsFunc(all[:i], func(t corev1.Toleration) bool {
			matchesKey := t.Key == key || t.Key == ""
			matchesEffect := t.Effect == corev1.TaintEffectNoExecute || t.Effect == ""
			return matchesKey && matchesEffect
		})
	}

	switch {
	case hasDefaultForm(all[i], unreachable):
		// A toleration for not-ready must come before it: either the Pod's own, or the one that the plugin added first.
		return toleratedEarlier(notReady) && !toleratedEarlier(unreachable)
	case hasDefaultForm(all[i], notReady):
		if toleratedEarlier(notReady) {
			return false
		}
		// The plugin's toleration for unreachable comes next, unless the Pod has its own.
		isLast := i+1 == len(all)
		return toleratedEarlier(unreachable) || isLast || hasDefaultForm(all[i+1], unreachable)
	default:
		return false
	}
}

// hasDefaultForm reports whether t equals the toleration that DefaultTolerationSeconds adds for the taint key.
func hasDefaultForm(t corev1.Toleration, key string) bool {
	return t.Key == key && t.Operator == corev1.TolerationOpExists && t.Effect == corev1.TaintEffectNoExecute && hasDefaultSeconds(t)
}

func hasDefaultSeconds(t corev1.Toleration) bool {
	return t.TolerationSeconds != nil && *t.TolerationSeconds == defaultTolerationSeconds
}

// coversToleration reports whether own tolerates every taint that wanted does. It ignores
// tolerationSeconds, so the Pod's own value wins.
func coversToleration(own, wanted corev1.Toleration) bool {
	if own.Effect != "" && own.Effect != wanted.Effect {
		return false
	}
	if own.Operator == corev1.TolerationOpExists {
		return own.Key == "" || own.Key == wanted.Key
	}

	// An empty operator means Equal.
	bothUseEqual := comparesValue(own.Operator) && comparesValue(wanted.Operator)
	sameOperator := own.Operator == wanted.Operator || bothUseEqual
	return sameOperator && own.Key == wanted.Key && own.Value == wanted.Value
}

// indexOfToleration returns the index of the first toleration that differs from wanted at most in
// tolerationSeconds, or -1.
func indexOfToleration(all []corev1.Toleration, wanted corev1.Toleration) int {
	return slices.IndexFunc(all, func(t corev1.Toleration) bool { return t.MatchToleration(&wanted) })
}

// applyTolerations returns a copy of a Pod's tolerations with the injected ones.
func (i *Injection) applyTolerations(own []corev1.Toleration) []corev1.Toleration {
	all := slices.Clone(own)
	for _, added := range i.Tolerations {
		at := indexOfToleration(all, added)
		replacesDefault := at >= 0 && indexOfToleration(i.ReplacedTolerations, added) >= 0
		if replacesDefault {
			all[at] = added
		} else {
			all = append(all, added)
		}
	}
	return all
}

// revertTolerations returns a copy of a Pod's tolerations without the injected ones. It restores only
// the tolerationSeconds of a default toleration, so a forged record can neither add a toleration nor lift its time limit.
func (i *Injection) revertTolerations(all []corev1.Toleration) []corev1.Toleration {
	var own []corev1.Toleration
	for _, t := range all {
		injected := slices.ContainsFunc(i.Tolerations, func(added corev1.Toleration) bool {
			return added.MatchToleration(&t) && reflect.DeepEqual(added.TolerationSeconds, t.TolerationSeconds)
		})
		if !injected {
			own = append(own, t)
			continue
		}

		// An injected toleration is dropped, unless it replaced a default.
		if replaced := indexOfToleration(i.ReplacedTolerations, t); replaced >= 0 {
			old := i.ReplacedTolerations[replaced]
			if hasDefaultForm(old, corev1.TaintNodeNotReady) || hasDefaultForm(old, corev1.TaintNodeUnreachable) {
				t.TolerationSeconds = old.TolerationSeconds
			}
			own = append(own, t)
		}
	}
	return own
}
