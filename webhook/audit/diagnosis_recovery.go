package audit

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// addBlocksRecovery reports a node agent or cert-manager in a namespace that is in deny mode, or is being adopted.
// The API server creates no Pod there while the server is down. An exemption does not change that, because the
// server evaluates exemptions.
func (s *scan) addBlocksRecovery(record *WorkloadRecord) {
	namespace := record.Object.Namespace
	settings, _ := s.scanner.state.Policy().Namespace(namespace)
	if settings.Mode != policy.Deny && !s.scanner.Adopting {
		return
	}
	var problem string
	switch {
	case slices.ContainsFunc(record.Standings, (*Standing).isNodeAgent):
		problem = "in deny mode, a new node does not get this node agent while the admission server is down. If nodes need the agent to run Pods, the server may be unable to start again"
	case slices.ContainsFunc(record.Standings, (*Standing).isCertManager):
		problem = "in deny mode, cert-manager gets no new Pod while the admission server is down. If it issues the server's certificate and that expires, neither can recover"
	default:
		return
	}
	// There is no command, because leaving deny mode lifts the fence of the whole namespace.
	advice := advise(problem, fix.Fix{Kind: fix.Correct, Actor: fix.Admin,
		Text: "run it in a namespace that is in warn mode or in the chart value excludedNamespaces; an AffinityExemption does not help during an outage"})
	first := record.Standings[0]
	s.diagnosis.add(groupOf(namespace, &first.evaluation.verdict), BlocksRecovery, advice, first.Object)
}

// isNodeAgent reports whether a Pod or template is a host Pod of a DaemonSet, and is sent to the server.
func (s *Standing) isNodeAgent() bool {
	return podrequest.IsNodeAgent(s.subject.request) && s.Reason != ""
}

// isCertManager reports whether a Pod or template has the name label of cert-manager's controller. Its webhook
// and its CA injector run in the same namespace.
func (s *Standing) isCertManager() bool {
	return s.subject.request.Pod.Metadata.Labels["app.kubernetes.io/name"] == "cert-manager"
}
