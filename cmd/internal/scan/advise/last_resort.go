package advise

import (
	"cmp"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file has the general fixes for a planned change or drain, whose author needs a next step even if no trial has found
// one. None is simulated, so none has a patch or a command.

func addNode(text string) fix.Fix { return fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text} }

var (
	reachVolume  = addNode("first add a node that can reach its volume; if the volume is local, move its data")
	addDomain    = addNode("first add a node that it can use in another topology domain, or make that rule a preference")
	runNeighbour = correct("first run the Pods that its affinity selects on a node that it can use, or make that affinity a preference")
)

// fixByStage has the fix for each filter of the scheduler that a plain new node does not satisfy.
var fixByStage = map[string]fix.Fix{
	placement.StageAdmission:     correct("change its Pods so that they meet the rule that rejects them"),
	placement.StageQuota:         {Kind: fix.Correct, Actor: fix.Admin, Text: "first raise the quota"},
	placement.StageNodeName:      correct("remove spec.nodeName from its template"),
	placement.StageNodeSelector:  addNode("first add a node that matches its node constraints"),
	placement.StageUnschedulable: addNode("first add a node that it can use"),
	placement.StageTaints:        addNode("first add a node that it can use, without that taint"),
	placement.StageResources:     addNode("first add a node that it can use and that has room, or lower its requests"),
	placement.StageHostPorts:     addNode("first add a node that it can use, because each of its Pods needs one on which its host port is free"),
	placement.StageVolumeBinding: reachVolume,
	placement.StageVolumeZone:    reachVolume,
	placement.StageSpread:        addDomain,
	placement.StageAntiAffinity:  addDomain,
	placement.StageAffinity:      runNeighbour,
	placement.StageTags:          runNeighbour,
}

// FixForStage returns the general fix for a Pod that a filter of the scheduler rejects on its most suitable node.
func FixForStage(stage string) fix.Fix {
	return cmp.Or(fixByStage[stage], addNode("first add a node that it can use, and that meets this requirement"))
}

// LastResort returns the general fix for a result of Diagnosis.Obstacle.
func LastResort(f *diagnose.Fact) fix.Fix {
	failure := f.Restart.Failure
	switch {
	case f.Kind == diagnose.VolumeUnreachable:
		return reachVolume
	case failure == nil || failure.Reason == nil:
		return FixForStage("")
	case failure.NoDaemonNodes:
		return correct("first adapt its class, node constraints or tolerations to the nodes on which it should run")
	}

	stage := failure.Reason.Stage
	isDaemon := f.Item.IsDaemonPod() || f.Item.DaemonNodes != nil
	switch {
	case isDaemon && stage == placement.StageResources: // a new node would only get another of its Pods
		return correct("lower its requests until they fit beside the Pods of each node, or exclude the full nodes in its node affinity")
	case isDaemon && stage == placement.StageHostPorts:
		return correct("use a host port that is free on all its nodes")
	case stage == placement.StageVolumeBinding && !f.HasPinnedVolume:
		return correct("create its claim in the same change, with a StorageClass that serves its nodes")
	}
	return FixForStage(stage)
}

// MakeRoom returns the general fix for a kind of Diagnosis.CapacityWarning.
func MakeRoom(kind diagnose.Kind) fix.Fix {
	if kind == diagnose.AwaitsAutoscaler {
		return addNode("first have the autoscaler start a node that suits it, and check the change again")
	}
	return addNode("first add a node that it can use or, if a quota is the limit, raise that")
}

// RestartFix returns the fix that replaces the running Pods of the workload of a Pod or template, with its cost.
func RestartFix(d *diagnose.Diagnosis, trials Trials, it *admit.Item) fix.Fix {
	cost := newAdviser(d, trials).costOfRestart(it.Workload)
	return restarts{it.Workload: cost}.fixFor(targetOf(d.Cluster, it))
}
