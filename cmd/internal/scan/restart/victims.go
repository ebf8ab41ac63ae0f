package restart

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// victims builds the replacements of the Pods that a restart preempts.
type victims struct {
	simulator    Simulator
	pods         map[types.NamespacedName]*admit.Item // built for the first victim
	replacements map[*admit.Item]*placement.Request   // a cache
}

// find returns a Pod, or nil if the scan does not have its workload.
func (v *victims) find(key types.NamespacedName) *admit.Item {
	if v.pods == nil {
		v.pods = map[types.NamespacedName]*admit.Item{}
		v.replacements = map[*admit.Item]*placement.Request{}
		for _, w := range v.simulator.Admitted.Workloads {
			for _, it := range w.Pods() {
				v.pods[types.NamespacedName{Namespace: it.Object.Namespace, Name: it.Object.Name}] = it
			}
		}
	}
	return v.pods[key]
}

// mayBeRecreated reports whether a Pod may get a replacement that reaches the scheduler.
func (v *victims) mayBeRecreated(key types.NamespacedName) bool {
	it := v.find(key)
	if it == nil { // its workload is unknown
		return true
	}
	hasController := podrequest.ControllerKind(it.Request) != nil
	return hasController && v.simulator.Admitted.ReachesScheduler(it)
}

// recreate returns the replacement of a Pod, or nil if none is known.
func (v *victims) recreate(key types.NamespacedName) *placement.Request {
	it := v.find(key)
	if it == nil || it.IsStatic() || !v.mayBeRecreated(key) {
		return nil
	}

	if v.replacements[it] == nil {
		next := step{newPod: admit.Replica{Source: it, Name: key.Name}}
		v.replacements[it], _ = v.simulator.newRequest(next, admit.WithPolicy) // nil after an error
	}
	return v.replacements[it]
}

// harmOf returns what happens to the victims of a restart.
func (v *victims) harmOf(result *placement.RestartResult) Harm {
	switch {
	case !result.StrandsVictims:
		return VictimsMayRun
	case slices.ContainsFunc(result.Victims, func(key types.NamespacedName) bool { return !v.mayBeRecreated(key) }):
		return VictimsAreLost
	}
	return VictimsLackRoom
}
