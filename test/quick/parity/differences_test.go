package parity_test

import "slices"

// difference is a case in which a command has other input than the server, or answers another
// question. Any other disagreement is a bug. The test fails on one that no row covers, and on a route
// in a row that no case needs.
type difference struct {
	// matches testCase.about
	about  string
	routes []string // the commands that may differ
	server []string // the server's "verdict reason" pairs; nil matches any
	// the command's "verdict reason" pairs
	command []string
	why     string
}

func (d *difference) allows(j *evaluation, route string, got *outcome) bool {
	if j.testCase.passCreator && route != routeAudit && (d.about == "exemption" || d.about == "mode") {
		return false // the command knows the creator
	}
	return d.about == j.testCase.about && slices.Contains(d.routes, route) && slices.Contains(d.command, got.short()) &&
		(d.server == nil || slices.Contains(d.server, j.server.short())) && (j.server.short() != notStored || got.Code == j.server.Code)
}

const (
	routeCheck     = "check"
	routeWhyFile   = "why -f"
	routeWhyStored = "why"
	routeAudit     = "audit"
	routeStatus    = "status"
	// routeWorkloadWebhook is not a command. It is the server's review of the workload itself.
	routeWorkloadWebhook = "workload webhook"
)

// notListed is the outcome when audit omits a Pod in which the server finds a problem.
const notListed = "not listed"

// noResult is the outcome when a command exits because it could not read the cluster.
const noResult = "no result"

// notStored replaces the server's outcome when the API server rejects an object before any webhook.
const notStored = "not stored"

func differences() []*difference {
	return slices.Concat(creatorDifferences(), lifecycleDifferences(), readFailureDifferences())
}

// creatorDifferences arise because commands do not know who creates a Pod.
func creatorDifferences() []*difference {
	const unknown = "Unknown CreatorUnknown"
	return []*difference{
		{"exemption", []string{routeCheck, routeWhyFile, routeWhyStored}, []string{"Allowed Exempt", "Denied ContractBroken", "Denied FenceBroken"}, []string{unknown},
			"the creator is unknown without --creator, and an exemption might name it"},
		{"exemption", []string{routeAudit}, []string{"Allowed Exempt", "Denied ContractBroken", "Denied FenceBroken"}, []string{notListed},
			"audit does not know the creator; it assumes an exempt one if the exemption selects the Pod by ownerKind or podSelector"},
		{"exemption", []string{routeCheck, routeWhyFile}, []string{"Allowed Gated"}, []string{"Allowed Gated"},
			"only an exempt creator is warned that exemptions do not cover gated Pods, and the creator is unknown"},
		{"mirror", []string{routeCheck, routeWhyFile, routeWhyStored}, []string{"NotGoverned MirrorPod"}, []string{unknown},
			"only the creator's groups identify a mirror Pod, and an exemption might cover another creator"},
		{"mode", []string{routeCheck, routeWhyFile, routeWhyStored}, []string{"Allowed Exempt"}, []string{"Warned ContractBroken"},
			"the creator is unknown; warn mode admits the Pod anyway, so the command shows the warning for a creator that is not exempt"},
		{"mode", []string{routeAudit}, []string{"Allowed Exempt", "Warned ContractBroken"}, []string{notListed},
			"audit assumes an exempt creator if an exemption selects the Pod"},
	}
}

// lifecycleDifferences arise from what happened to an object before it is evaluated.
func lifecycleDifferences() []*difference {
	neighbours := []string{"Denied RequireUnsatisfied", "Unknown NeighboursForbidden", "Unknown NeighboursUnreadable"}
	free := []string{"NotGoverned NoRelease"}
	return []*difference{
		{"neighbours of templates", []string{routeWorkloadWebhook}, neighbours, free, "the server does not check the neighbours of a template, because its Pods do not exist yet"},
		{"reservedNodes", []string{routeWorkloadWebhook}, []string{"Denied ClassReserved"}, []string{"Warned ClassReserved"},
			"the server evaluates a template only in the mode of its namespace, and applies reservedNodes when the Pods are created"},
		{"system namespace", []string{routeAudit}, nil, []string{notListed}, "audit skips namespaces that cannot be governed; why shows the hypothetical verdict"},
		{"system namespace", []string{routeCheck}, nil, []string{"NotGoverned NoClass"}, "this test calls the server directly, but the API server never does so for an excluded namespace"},
		{"bare", []string{routeCheck, routeWhyFile, routeWhyStored}, []string{"Unknown BinaryLost"}, free, "commands apply the Pod mutation themselves"},
		{"bare", []string{routeAudit}, []string{"Unknown BinaryLost"}, []string{notListed}, "commands apply the Pod mutation themselves"},
		{"bare", []string{routeCheck}, []string{"Unknown ClassUnderived"}, []string{"Allowed ClassDerived"}, "check applies the release mutation itself"},
		{"former class", []string{routeCheck}, []string{"Allowed ClassChanging"}, []string{"Denied ContractBroken"}, "a release in a file is evaluated as new, so it has no previous class"},
		{"previous delivery", []string{routeCheck}, []string{"Allowed ClassChanging"}, []string{"Allowed ContractKept"}, "a release in a file is evaluated as new, so its Pods get its class"},
		{"class", []string{routeCheck}, []string{notStored}, []string{"Denied ClassMalformed"}, "CRD validation rejects the class before any webhook; check reports that rejection"},
		{"Tenant", []string{routeCheck}, []string{notStored}, []string{"Denied TenantMalformed"}, "CRD validation rejects the Tenant before any webhook; check reports that rejection"},
	}
}

// readFailureDifferences arise when something cannot be read.
func readFailureDifferences() []*difference {
	const files = "check reads files, so API errors do not affect it"
	const empty = "a command has no cache and cannot run without the policy; the server admits from its cache"
	forbidden := []string{"Unknown ClassForbidden"}
	return []*difference{
		{"values", []string{routeCheck}, []string{"Allowed ClassDerived"}, []string{"Unknown ValuesUnreadable"}, "an object that is missing from the files may still exist in the cluster"},
		{"unread values", []string{routeCheck}, []string{"Unknown ValuesUnreadable"}, []string{"Allowed ClassDerived", "NotGoverned NoClass", "Unknown ValuesUnreadable"}, files},
		{"unread classes", []string{routeWhyFile, routeWhyStored, routeAudit}, nil, []string{noResult}, empty},
		{"unread classes", []string{routeCheck}, []string{"Unknown ClassForbidden", "Unknown ClassUnreadable"}, []string{"Denied ContractBroken", "Denied ClassNotFound"}, files},
		{"unread exemptions", []string{routeCheck}, forbidden, []string{"Denied ContractBroken", "Denied ClassNotFound"}, files},
		{"unread exemptions", []string{routeWhyFile, routeWhyStored, routeAudit}, forbidden, []string{"Unknown CreatorUnknown"}, "the command reports specifically that exemptions could not be read"},
		{"unread exemptions", []string{routeWhyFile, routeWhyStored, routeAudit}, forbidden, []string{"Denied ClassNotFound"},
			"the server rereads all policy before a denial and stops at a failed read; the command sees that no exemption could apply"},
		{"unread neighbours", []string{routeCheck}, []string{"Unknown NeighboursForbidden", "Unknown NeighboursUnreadable"}, []string{"Denied RequireUnsatisfied"}, files},
		{"unread neighbours", []string{routeAudit}, []string{"Unknown NeighboursUnreadable", "Denied BinaryMalformed"}, []string{noResult},
			"audit needs the nodes to find Pods outside their class, so it fails if listing nodes fails"},
		{"unresolved owner", []string{routeCheck}, []string{"Warned OwnerBroken", "Denied OwnerBroken", "Warned OwnerForbidden", "Unknown OwnerForbidden"}, []string{"Unknown OwnerUnreadable"},
			"an owner that is not in the files may still exist in the cluster, so check cannot evaluate the Pod"},
		{"unread owner", []string{routeCheck}, []string{"Unknown OwnerForbidden", "Unknown OwnerUnreadable"}, []string{"Denied ContractBroken", "Denied OwnerBroken"}, files},
		{"unread owner", []string{routeWhyFile, routeWhyStored, routeAudit}, []string{"Allowed ContractKept"}, []string{"Unknown OwnerForbidden"}, "the server admits from its owner cache, which a command does not have"},
	}
}

// uncoveredReasons lists the reasons that no case produces, and why. The commands evaluate only
// creations.
func uncoveredReasons() map[string]string {
	return map[string]string{
		"Unchanged":     "an update that changes no evaluated field",
		"BinaryChanged": "an update of a Pod's binary value",
		"ClassUnused":   "a deletion",
		"ClassInUse":    "a deletion",
		"TenantInUse":   "a deletion",

		"NodeAgent":            "the server never receives such a Pod; test/integration/admission/clusterwide compares the commands with the API server",
		"PolicyChanged":        "it needs an edit between the two webhooks, and a command evaluates one state",
		"RuntimeClassUnread":   "the server never returns it for a Pod, which already has its RuntimeClass applied",
		"RuntimeClassRejected": "the API server rejects such a Pod before it calls the server",
	}
}
