package placement

import "github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"

// This file defines the options of a preview, which predicts where a Pod can be scheduled.

// Options configures a preview. The zero value uses the default profile, considers all nodes and
// stops at each node's first failing stage.
type Options struct {
	// Profile selects how candidates are scored. The default is KubeScheduler. Machines always use
	// LeastLoaded.
	Profile Profile
	// Scheduler is kube-scheduler's configuration, or nil for the defaults. The methods of Overlay
	// use Overlay.Scheduler instead.
	Scheduler *Scheduler
	// CountPods makes the terms, spread constraints and load score of Machines count Pods too.
	// Kairon itself does not count them.
	CountPods bool
	// Nodes, if not nil, restricts the candidates to these nodes. An empty non-nil slice allows
	// none.
	Nodes []string
	// Explain runs every stage on every node and fills Preview.Matrix.
	Explain bool
	// Brief leaves Stage.Dropped empty in the preview of a request that finds a node, which is faster in a large cluster.
	Brief bool
	// Limit, if not 0, is the maximum number of steps for all requests of one call. A step is
	// roughly one visit to a node or a scheduled Pod. The preview that exceeds the limit is marked
	// Cut and later requests are skipped. The extra work of Explain is not counted.
	Limit int64
	// Done, when closed, has the same effect as exceeding Limit. It is ignored if Limit is 0. It
	// guards against work that steps underestimate, but makes the result depend on timing.
	Done <-chan struct{}
	// TermsNamespace, if not empty, is the only namespace whose existing Pods can exclude a request through
	// their anti-affinity. The preview then reveals no terms from other namespaces, but may have
	// more candidates than kube-scheduler finds.
	TermsNamespace string
	// Retry makes Rank try a request once more after the others are placed, if it found no node and its affinity or
	// spread depends on other Pods. If it then fits, the new preview takes the place of the first.
	Retry bool
	// Preempt makes Rank evict Pods of a lower priority for a Pod that finds no node, as kube-scheduler does. The
	// preview lists them in Victims.
	Preempt bool
	// Cache, if not nil, speeds up many calls on one snapshot. They must not run concurrently.
	Cache *Cache
}

// Cache holds indexes of a snapshot that pay off only if many Pods are placed. The zero value is empty.
type Cache = cluster.Cache

func (o Options) overlay(s *Snapshot) *cluster.Overlay {
	overlay := o.configure(s.NewOverlay(o.Limit))
	overlay.Cache = o.Cache
	return overlay
}

// configure applies Done and Scheduler to an overlay.
func (o Options) configure(overlay *cluster.Overlay) *cluster.Overlay {
	overlay.Done = o.Done
	if o.Scheduler != nil {
		overlay.Scheduler = o.Scheduler
	}
	return overlay
}
