package class

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// warnIfExclusionFails warns if, with this class, injection cannot keep some Pods off reserved nodes. It uses the
// cached policy. class is the compiled object.
func (r *Reviewer) warnIfExclusionFails(ctx context.Context, object *AffinityClass, class *affinityclass.Class) []string {
	reserves := len(class.ExclusiveTaints()) > 0
	if r.Policies == nil || (!reserves && !multipliesExclusion(class)) {
		return nil
	}
	cached, err := sources.Watched(ctx, r.Policies, "")
	if err != nil {
		return []string{fmt.Sprintf("AffinityClass %s: could not check that other Pods can still be kept off reserved nodes; run: affinityctl status", class.Name())}
	}
	policies := cached.With(object)

	// Another class that cannot be excluded got its own warning.
	reserved := slices.DeleteFunc(slices.Clone(policies.Exclusive()), func(other *affinityclass.Class) bool {
		return !other.Excludable() && other.Name() != class.Name()
	})
	warn := func(pods string, limit error) []string {
		return []string{message.Clip(fmt.Sprintf("AffinityClass %s: %s that tolerate reserved nodes can be denied, because %s; %s",
			class.Name(), pods, limit, policy.ExclusionAdvice))}
	}

	affected := []string{class.Name()}
	if reserves {
		toleratesAll := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}}}
		if limit := policies.CheckExclusionLimits(reserved, toleratesAll); limit != nil {
			return warn("unrelated Pods", limit)
		}
		affected = policies.Names()
	}

	for _, name := range affected {
		other, err := policies.Class(name)
		if err != nil || !multipliesExclusion(other) {
			continue
		}

		pod := &corev1.Pod{}
		injection, _ := affinityclass.Inject(pod, other) // nil if the class can have no node
		injection.Apply(pod)
		ofOthers := slices.DeleteFunc(slices.Clone(reserved), func(c *affinityclass.Class) bool { return c == other })
		if limit := policies.CheckExclusionLimits(ofOthers, pod); limit != nil {
			return warn("Pods of class "+name, limit)
		}
	}
	return nil
}

// multipliesExclusion reports whether the Pods of a class may need the exclusion in each of several terms.
func multipliesExclusion(class *affinityclass.Class) bool {
	scheduling := class.Scheduling()
	return len(scheduling.Tolerations) > 0 && len(scheduling.NodeAffinity.Required.NodeSelectorTerms) > 1
}
