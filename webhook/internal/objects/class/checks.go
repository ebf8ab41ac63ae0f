package class

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// runChecks returns the findings of package checks about the class that is written, and a warning for each read that
// a check needed and that failed. It uses the cached policy.
func (r *Reviewer) runChecks(ctx context.Context, req *Request, class checks.Class) (warnings []string) {
	var failures []string
	fail := func(what string) {
		failures = append(failures, fmt.Sprintf("AffinityClass %s: could not check %s; run: affinityctl status", req.Object.Name, what))
	}

	nodes := r.knownNodes()
	in := &checks.Input{Caller: checks.Server, HideNames: req.HideNames, Nodes: nodes, StartedNodes: nodes, Covers: func(string) bool { return true }}
	in.Policy = sync.OnceValues(func() (*policy.Snapshot, bool) {
		cached, err := sources.Watched(ctx, r.Policies, "")
		if err != nil {
			fail("where it becomes the default")
			return nil, false
		}
		return cached.With(req.Object), true
	})
	in.NamespaceNames = sync.OnceValues(func() (sets.Set[string], bool) {
		if r.Namespaces == nil {
			return nil, false
		}
		names, err := r.Namespaces(ctx)
		if err != nil {
			fail("that the namespaces in spec.exclusive.namespaces exist")
		}
		return sets.New(names...), err == nil
	})

	if class.Err == nil && len(nodes) > 0 {
		class.Nodes, class.IsCounted = class.Compiled.CountNodes(nodes), true
		class.ExpectsNode = class.Compiled.ScalesFromZero()
	}
	for _, f := range slices.Concat(checks.OfClass(in, &class), checks.ClusterWide(in, &class)) {
		warnings = append(warnings, f.Warning())
	}
	return append(warnings, failures...)
}
