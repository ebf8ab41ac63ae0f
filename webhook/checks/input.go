package checks

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// Input describes the cluster around the objects that are checked. A caller sets only what its checks use.
//
// The server makes a read when a function here is first called, so a check calls one only when it needs the result. If
// the function returns false, the check reports nothing, and the caller reports the failed read.
type Input struct {
	Caller Caller
	// HideNames makes a finding count the namespaces that the checked object does not name itself.
	HideNames bool

	// Policy returns a policy that has the checked object.
	Policy func() (*policy.Snapshot, bool)
	// NamespaceNames returns the names of all namespaces.
	NamespaceNames func() (sets.Set[string], bool)
	// Suggestions returns the classes that may be suggested for a misspelled name.
	Suggestions func() []string
	// Covers reports whether a finding about a class may be based on the policy of a namespace.
	Covers func(namespace string) bool

	Nodes []*corev1.Node // empty if they were not read
	// StartedNodes are the Nodes without the startup taints that the caller knows of.
	StartedNodes []*corev1.Node
	NodePools    NodePools

	Installation Installation
}

// NodePools returns the taints of each Karpenter NodePool that could add a node for a Pod, by the name of the NodePool.
type NodePools func(*corev1.Pod) map[string][]corev1.Taint

// Installation describes how the server protects reserved nodes.
type Installation struct {
	// ReservedNodes is the chart value reservedNodes.mode, or what a flag assumes for it.
	ReservedNodes policy.Mode
	// Governable lists the selected namespaces that a label can govern, without the server's own.
	Governable []string

	// DeniesDuringOutage is true if the server's settings were read, and have reservedNodes.mode deny.
	DeniesDuringOutage bool
	Taints             []string // the chart value reservedNodes.taints
	WaitForServer      bool
}

// Class is an AffinityClass to check.
type Class struct {
	Object   *v1alpha1.AffinityClass
	Compiled *affinityclass.Class
	Err      error // why the class does not compile

	Nodes       v1alpha1.NodeCounts
	IsCounted   bool // Nodes is known
	ExpectsNode bool // an autoscaler would add a node
	IsUsed      bool // Pods or a namespace depend on it
}

// Namespace is a namespace to check.
type Namespace struct {
	Name string
	// Declared has what its labels and annotations say.
	Declared policy.Namespace
	// Rules has its allowed classes and its default. The CLI passes those in effect, to which Tenants contribute. The server
	// passes only those in the annotations, because the author of a Namespace can change no others.
	Rules *policy.NamespacePolicy
	// Classes has the sorted names in Rules that can be looked up in the Policy.
	Classes []string

	IsExcluded    bool // no label can make it governed
	TenantsUnread bool // Rules may lack the restrictions of a Tenant
}

// IsGoverned reports whether the namespace has a mode.
func (n *Namespace) IsGoverned() bool { return n.Declared.Mode != "" }

// HasRules reports whether the namespace has allowed classes, a default class or injection.
func (n *Namespace) HasRules() bool {
	return n.Rules.Restricted || n.Rules.Default != "" || n.Declared.Inject
}

// joinNames lists the first names, and counts the rest. A warning has less room for them than a report.
func (in *Input) joinNames(names []string) string {
	const maxInReport = 8
	if in.Caller == Server {
		return bounded.JoinTruncated(names, message.MaxNamed, len(names))
	}
	return bounded.JoinTruncated(names, maxInReport, len(names))
}
