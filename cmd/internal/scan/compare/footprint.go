package compare

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// footprint has the classes and nodes that a workload or release uses on one side of a change.
type footprint struct {
	class  string           // the name of its class, which need not exist
	limit  nodelimit.Limit  // the nodes that the policy allows it
	runsOn sets.Set[string] // the names of the nodes of its Pods

	source     classSource
	isInjected bool                    // the webhook adds the constraints of its class to a new Pod
	mayUseNext func(*corev1.Node) bool // the nodes of its next rollout; set only for a workload after the change
	adviser    *advise.ForChange       // likewise

	named     string           // its class, unless that is a default
	namedBy   inventory.Object // its release, or else the workload
	isWritten bool             // it comes from a file, so the change may write it

	// The constraints of its next Pod. They are empty if that Pod cannot be built.
	required    nodeaffinity.RequiredNodeAffinity
	tolerations []corev1.Toleration
}

func footprintOf(scan Scan, w *admit.Workload, adviser *advise.ForChange) *footprint {
	first := w.Representative()
	f := &footprint{limit: scan.LimitOf(first), runsOn: sets.New[string](), namedBy: w.Object, isWritten: scan.Cluster.IsUnsaved(w.Object)}
	if facts := first.Current().Facts(); first.Governed {
		f.class = facts.Class()
		f.isInjected = first.Injected
		switch {
		case f.class == "":
			f.source = noClass
		case !facts.DefaultClass:
			f.source, f.named = namedClass, f.class
		case scan.Cluster.Policy().NamespacePolicy(w.Object.Namespace).DefaultByCluster:
			f.source = clusterDefault
		default:
			f.source = namespaceDefault
		}
	}
	if scan.Cluster.IsAfterChange() {
		f.mayUseNext = nodeFilterOf(scan, w, f)
		f.adviser = adviser
	}
	if w.Release != nil && !f.isWritten {
		f.namedBy = inventory.ReleaseObject(w.Release)
	}
	for _, it := range w.Items {
		f.runsOn.Insert(it.Node)
	}

	if first.HasNextPod() {
		next := scan.NextPodOf(first)
		f.required = nodeaffinity.GetRequiredNodeAffinity(next)
		f.tolerations = next.Spec.Tolerations
	}
	return f
}

// uses reports whether the workload runs on a node, or could.
func (f *footprint) uses(node *corev1.Node) bool {
	return f.runsOn.Has(node.Name) || f.limit.Has(node) && f.accepts(node)
}

// accepts reports whether a node accepts the next Pod. Unlike selects, it considers taints too.
func (f *footprint) accepts(node *corev1.Node) bool {
	return constraints.NodeAccepts(node, f.tolerations, f.required)
}

func (f *footprint) selects(node *corev1.Node) bool {
	matches, _ := f.required.Match(node) // invalid terms match no node
	return matches
}
