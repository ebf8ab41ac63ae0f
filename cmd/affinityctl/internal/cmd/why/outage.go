package why

import (
	"encoding/json"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/probe"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file reports an outage of the admission server. The scan assumes a working server, so during an outage its fixes do
// harm: a restart replaces a running Pod with one that is rejected, or that gets no class.

// findOutage returns the outage that affects the loaded namespaces of a cluster, or nil if there is no sign of one.
func (e *explainer) findOutage() *advise.Advice {
	writer, err := e.inventory.Cluster.DryRunClient(rest.NoWarnings{})
	if err != nil {
		return nil
	}

	isGoverned := false
	for _, name := range slices.Sorted(maps.Keys(e.loaded)) {
		namespace := describe.NewNamespace(e.inventory.State(), name)
		if namespace.Mode == describe.NotGoverned {
			continue
		}

		isGoverned = true
		switch outcome, err := probe.Send(e.ctx, writer, name); outcome {
		case probe.Answered:
			if server := e.inventory.Settings(); server != nil && server.LacksOwnerRole() {
				return newOutage(probe.DescribeLostRole(server))
			}
			return nil
		case probe.Unreachable, probe.TokenRejected:
			return newOutage(probe.Cause(err))
		}
	}

	// The user may not create Pods, or an admin has deleted the webhook configurations.
	if isGoverned && e.lacksReplicas() {
		return newOutage("none of its replicas is available")
	}
	return nil
}

// lacksReplicas reports whether the server's Deployment is known to have no available replica.
func (e *explainer) lacksReplicas() bool {
	server := e.inventory.Settings()
	if server == nil {
		return false
	}

	stored, _ := e.inventory.Cluster.Objects().Get(e.ctx, inventory.Deployment, server.Namespace, server.Name) // most users may not read it
	var deployment appsv1.Deployment
	return stored != nil && json.Unmarshal(stored.JSON, &deployment) == nil && deployment.Status.AvailableReplicas == 0
}

func newOutage(cause string) *advise.Advice {
	return &advise.Advice{Problem: cause, Fixes: []fix.Fix{{
		Kind: fix.RepairInstallation, Actor: fix.Admin, Command: "affinityctl status",
		Text: "repair the server; if Pods cannot wait, follow docs/operations/outages.md",
	}}}
}

// withholdFixes removes the fixes for workloads, and the messages that repeat them. Call it when the report is complete.
func (r *Report) withholdFixes() {
	r.ByHand = nil
	for i := range r.Conclusions {
		r.Conclusions[i].Fixes = nil
	}
	for i := range r.Problems {
		p := &r.Problems[i]
		p.Message, p.Fixes = p.Problem, nil
	}
	for i := range r.Items {
		item := &r.Items[i]
		item.Fixes = nil
		if item.Message != "" {
			item.Message = item.Problem
		}
	}
}
