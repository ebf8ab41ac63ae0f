package gitops

import (
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file defines the tree of objects that one entry deploys. A deployer is an object that deploys others:
// an Application, an ApplicationSet or a Flux Kustomization.

// object is one deployed object.
type object struct {
	manifest.Document
	origin   check.Origin
	err      error // what was not evaluated of it, or of what it deploys
	followed bool  // it is a deployer, and its sources were rendered

	createsNamespace bool // it is an Application with the sync option CreateNamespace
}

// tree is everything that an entry deploys.
type tree struct {
	entry         *entry
	err           error      // what was not rendered of the entry itself
	notDeployable bool       // the entry is a component or a library chart
	parts         []*cluster // one for each destination

	own      sets.Set[string]                 // the files that the entry itself uses
	deployed *checkout.Usage                  // the files that its deployers use
	seen     sets.Set[string]                 // its deployers
	missing  []string                         // the sources of variables that were not found
	asked    map[lookupKey]*manifest.Document // the results of its lookups
	queue    []pending
}

// pending is a deployer that has not been followed yet.
type pending struct {
	*object
	cluster string // where the deployer itself is
	depth   int
}

func newTree(n *entry) *tree {
	return &tree{entry: n, own: sets.New[string](), deployed: checkout.NewUsage(), seen: sets.New[string](), asked: map[lookupKey]*manifest.Document{}}
}

// covers reports whether the tree evaluates another entry as it is deployed. A kustomization that the
// user named is evaluated even if it is the base of another.
func (t *tree) covers(n *entry) bool {
	if t.deployed.Used.Has(n.key) || t.deployed.LeftOut.Has(n.key) {
		return true
	}
	return t.own.Has(n.key) && n.kind != namedKustomization
}

// add adds an object to a cluster, and queues a deployer unless the tree already has it.
func (t *tree) add(o *object, destination string, depth int) {
	if IsDeployer(&o.Document) && o.err == nil {
		key := deployerKey(o, destination)
		if t.seen.Has(key) {
			return
		}
		t.seen.Insert(key)
		t.queue = append(t.queue, pending{o, destination, depth})
	}
	t.part(destination).add(o)
}

// deployerKey is the same for two deployers that deploy the same objects.
func deployerKey(o *object, destination string) string {
	content, _ := o.Content()                // following it reports the error
	spec, _ := json.Marshal(content["spec"]) // it was decoded from JSON

	key := fmt.Sprint(destination, o.Object.Kind, o.Object.Name, string(spec))
	if o.Object.GroupKind == check.FluxKustomization { // its namespace selects its sources
		key += o.Object.Namespace
	}
	return key
}

// part returns the tree's objects for a destination. It adds an empty part if there is none.
func (t *tree) part(destination string) *cluster {
	for _, part := range t.parts {
		if part.destination == destination {
			return part
		}
	}

	part := newCluster(destination, t.entry)
	t.parts = append(t.parts, part)
	return part
}
