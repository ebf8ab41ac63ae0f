package change

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file advises on a ResourceQuota or LimitRange whose effect is unknown. The advice covers only the Pods that exist,
// and not rollouts, Jobs or autoscalers, so it never makes a change pass.

// LimitFixes returns one fix for each such object. Call it before Evaluate, which modifies the Inventory.
func (c *Change) LimitFixes(ctx context.Context, in *source.Inventory) (fixes []fix.Fix) {
	for i := range c.others {
		d := &c.others[i]
		if kind := d.Object.GroupKind; c.options.Delete || kind != state.ResourceQuota && kind != state.LimitRange {
			continue
		}
		if effect, _ := c.effectOf(ctx, in, d); effect != unknownEffect {
			continue
		}

		text := "check that every container in namespace " + d.Object.Namespace + " meets LimitRange " + d.Object.Name + ", and still fits with its defaults"
		if quota, isQuota := asCreated(d).(*corev1.ResourceQuota); isQuota {
			text = adviseOnQuota(ctx, in.ListWorkloads(), quota)
		} else if d.Object.GroupKind == state.ResourceQuota { // it cannot be decoded
			continue
		}
		fixes = append(fixes, fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: text + "; then apply it on its own"})
	}
	return fixes
}

// adviseOnQuota says what the present Pods need from a quota, with room for one more of the largest, as in a rollout.
func adviseOnQuota(ctx context.Context, list source.WorkloadLister, quota *corev1.ResourceQuota) string {
	used, largest := map[string]int64{}, map[string]int64{}
	omitted := map[string]string{} // a Pod for each resource that some container does not state
	err := list(ctx, state.Pod, quota.Namespace, func(d *manifest.Document) error {
		request, err := quotaRequestOf(d)
		if err != nil || request == nil || !request.InScopes(&quota.Spec) {
			return err
		}
		for name, amount := range request.QuotaUsage() {
			used[name] += amount
			largest[name] = max(largest[name], amount)
		}
		for name := range quota.Spec.Hard {
			if request.UnstatedFor(string(name)) != "" && omitted[string(name)] == "" {
				omitted[string(name)] = d.Object.Name
			}
		}
		return nil
	})
	if err != nil || len(used) == 0 { // a snapshot may lack the Pods
		return fmt.Sprintf("check that ResourceQuota %s leaves room for the Pods of namespace %s, and for their rollouts", quota.Name, quota.Namespace)
	}

	var steps []string
	for _, resource := range slices.Sorted(maps.Keys(quota.Spec.Hard)) {
		name, hard := string(resource), quota.Spec.Hard[resource]
		if needed := placement.Quantity(resource, used[name]+largest[name]); needed.AsApproximateFloat64() > hard.AsApproximateFloat64() {
			steps = append(steps, fmt.Sprintf("set %s in ResourceQuota %s to at least %s", name, quota.Name, needed.String()))
		}
		if pod := omitted[name]; pod != "" {
			steps = append(steps, fmt.Sprintf("give every container a value for %s, which Pod %s lacks", name, pod))
		}
	}
	if steps == nil {
		return fmt.Sprintf("check that ResourceQuota %s, which has room for the present Pods and one more, also covers Jobs, scale-ups and other objects", quota.Name)
	}
	return strings.Join(steps, ", and ") + ", so that the present Pods can be replaced one at a time"
}

// quotaRequestOf returns what a stored Pod counts against a quota, or nil if it has finished.
func quotaRequestOf(d *manifest.Document) (*placement.Request, error) {
	var pod corev1.Pod
	if _, isFinished, err := inventory.ReadPodDocument(d); err != nil || isFinished {
		return nil, err
	}
	if err := bounded.Unmarshal(d.JSON, &pod, bounded.WholeText); err != nil {
		return nil, err
	}
	request, err := placement.FromPodBounded(&pod)
	if err != nil {
		return nil, err
	}
	request.Admitted = true // a stored Pod has the defaults of its LimitRanges
	return request, nil
}
