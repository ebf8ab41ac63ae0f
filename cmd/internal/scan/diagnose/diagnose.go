// Package diagnose is the fourth stage of a scan. It turns verdicts, restart results and Events into typed
// findings, and those into one conclusion for each workload. The table in severity.go gives each finding its
// result and severity. It writes no text.
//
// An admit.Item is an existing Pod or a Pod template. Its limit is the set of nodes that the policy allows it, and its
// "new Pod" is the one that a restart would create.
package diagnose

import (
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
)

// Lookups provides the input that is read on first use, because few workloads need it.
type Lookups interface {
	// LoadPlacement and LoadVolumes complete the State's placement snapshot, which has the CSINodes.
	LoadPlacement() error
	LoadVolumes(namespace string, claims []string)
	// BoundVolume returns the volume of a claim, or nil if the claim is not bound.
	BoundVolume(namespace, claim string) (*corev1.PersistentVolume, error)
	// RetainedClaims returns the bound claims that a workload keeps even while no Pod uses them.
	RetainedClaims(*inventory.Controller) ([]string, error)
	Upgrade(release *lineage.Object) inventory.Upgrade
	// HasParent reports whether another release has deployed this one.
	HasParent(release *lineage.Object) bool
	// KueueFlavors returns the flavors of a queued workload, and false if Kueue is not to be reported.
	KueueFlavors(members []inventory.Object) ([]string, bool)
}

// Evidence is the input of the diagnose stage: the output of the earlier stages, and ways to find out more.
type Evidence struct {
	*admit.Admission
	Restarts restart.Predictions
	Lookups  Lookups
	Trials   Trials
	Releases []*lineage.Object // those to check
	// ExtraReleases deploy into the scanned namespaces, although the State may not hold them.
	ExtraReleases []*lineage.Object
	// Explains selects the workloads that the user has asked about, which get further checks. It may be nil.
	Explains func(workload *lineage.Object) bool
	// OnNoNodePool is called if no NodePool can add a node for a Pod that needs one. It may be nil.
	OnNoNodePool func()
}

// Diagnosis is the output of the diagnose stage: the findings of a scan, and a Summary for each workload.
type Diagnosis struct {
	Evidence
	// Findings merges the facts about the Pods and templates of a workload into one Finding for each reason.
	Findings  []*Finding
	Gaps      []Gap
	Summaries map[*admit.Workload]*Summary
	// Stranded maps a Pod or workload to the first of its volumes that the nodes of its class cannot reach.
	Stranded map[inventory.Object]*volume.Conflict
	// UnreadVolumes maps a Pod or workload to the reason why its volumes could not be checked.
	UnreadVolumes map[inventory.Object]error
	// StartedNodes returns the nodes without the startup taints of their NodePools.
	StartedNodes func() []*corev1.Node

	byKey  map[findingKey]*Finding
	listed map[findingObject]bool // the Objects of each Finding in byKey

	mounted  map[types.NamespacedName]bool // the claims that a Pod uses
	withPods map[owners.Key]bool           // top-level owners that have a Pod
	releases releaseUsage

	remedies     map[*admit.Item]Remedy // of the Pods and templates whose new Pods find no node
	optionalWork int                    // see maxOptionalWork

	byLabel          map[string]map[string][]*corev1.Node // see nodesByLabel
	nodePools        func() *nodepool.Pools
	growth           map[*admit.Item]Growth                 // of the Pods and templates that find no node
	growsForVictim   map[*admit.Item]bool                   // whether an autoscaler may add a node for a Pod that is preempted
	ownedByKarpenter map[*affinityclass.Class]bool          // a cache
	promises         map[*admit.Workload]inventory.ScaleUps // the decisions to add a node for one of its Pods
	scalingUp        map[string]inventory.ScaleUps          // the same decisions, by the name of the Pod's limit
}

// New returns a Diagnosis that has checked nothing yet.
func New(in Evidence) *Diagnosis {
	nodePools := sync.OnceValue(func() *nodepool.Pools { return nodepool.Read(in.Cluster.State) })
	return &Diagnosis{
		Evidence:      in,
		Summaries:     map[*admit.Workload]*Summary{},
		Stranded:      map[inventory.Object]*volume.Conflict{},
		UnreadVolumes: map[inventory.Object]error{},
		byKey:         map[findingKey]*Finding{},
		listed:        map[findingObject]bool{},
		mounted:       map[types.NamespacedName]bool{},
		withPods:      map[owners.Key]bool{},
		releases: releaseUsage{
			reached:  map[string]bool{},
			changing: map[string]*admit.Item{},
			outside:  map[string][]inventory.Object{},
			strays:   map[string]*strayPods{},
		},
		remedies: map[*admit.Item]Remedy{},

		StartedNodes:     sync.OnceValue(func() []*corev1.Node { return nodePools().WithoutStartupTaints(in.Cluster.Nodes()) }),
		nodePools:        nodePools,
		growth:           map[*admit.Item]Growth{},
		growsForVictim:   map[*admit.Item]bool{},
		byLabel:          map[string]map[string][]*corev1.Node{},
		ownedByKarpenter: map[*affinityclass.Class]bool{},
		promises:         map[*admit.Workload]inventory.ScaleUps{},
		scalingUp:        map[string]inventory.ScaleUps{},
	}
}

// Run makes all checks.
func Run(in Evidence) *Diagnosis {
	d := New(in)
	findRemedies(d)
	findPromises(d)
	findGrowth(d)

	// 1. What exists now. The Pods come first, because a template is checked only for what they do not show.
	for _, it := range in.Items {
		// Displaces is a workload of another namespace that may no longer fit once this one has restarted.
		result := in.Restarts.Of(it)
		if result.Displaces != nil {
			kind := MayDisplace
			if result.DisplacedFails && !mayGrowOnShortage(d, result.Displaces.Representative()) {
				kind = Displaces
			}
			d.add(Fact{Kind: kind, Item: it, Limit: d.LimitOf(it), Restart: result})
		}
		if it.IsPod() {
			CheckPod(d, it)
			checkStale(d, it)
		}
	}
	for _, it := range in.Items {
		if !it.IsPod() {
			CheckTemplate(d, it)
		}
	}
	for _, storage := range in.Storage {
		CheckUnmountedClaims(d, storage.Item)
	}

	// 2. What a restart would do.
	for _, it := range in.Items {
		checkRestart(d, it)
	}
	dropPromisesBesideRefusals(d)

	// 3. Each workload as a whole.
	checkPlugins(d)
	for _, w := range in.Workloads {
		checkSpread(d, w)
		checkInjectedTemplate(d, w) // first, or the permanent warning about a node agent would hide its fix
		checkSingleDomain(d, w)
		checkRecovery(d, w)
		checkNextRollout(d, w)
		checkDaemonNodes(d, w)
		d.Summaries[w] = summarize(d, w)
	}

	// 4. Releases, Events and queues, unless the scan is about one object or one change.
	if in.Cluster.Manifest == nil && !in.Cluster.PredictsChange() {
		checkReleases(d)
		checkDenialEvents(d)
		checkReleaseDenials(d)
		checkKueue(d)
	}

	// 5. One conclusion for each workload.
	concludeAll(d)
	return d
}

// IsStranded reports whether a Pod has a volume outside its class, so that it must not be recreated.
func (d *Diagnosis) IsStranded(it *admit.Item) bool {
	return it.IsPod() && d.Stranded[it.Object] != nil
}

// RestartOf returns a copy of the restart result of a Pod or template.
//
// The result's Doubt says why the outcome could not be determined, and its RoomDoubt why the Pod may lack capacity.
// In the server, RestartOf clears both, because the server's own reports list only faults. A DaemonSet with too many
// Pods to evaluate keeps them even there.
func (d *Diagnosis) RestartOf(it *admit.Item) restart.Prediction {
	result := d.Restarts.Of(it)
	if d.Cluster.InServer && !it.Workload.TooManyDaemonPods {
		result.Doubt = ""
		result.RoomDoubt = ""
	}
	return result
}
