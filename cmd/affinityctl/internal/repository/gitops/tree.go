package gitops

import (
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file defines the tree of objects that one entry deploys. An entry is a file or directory at which a
// deployment may start; see entry.go. A deployer is an object that deploys others: an Application, an ApplicationSet
// or a Flux Kustomization.
//
// For example, the entry apps.yaml has an Application that deploys the directory web to the cluster prod. Its tree
// has two parts: the default cluster with the Application, and prod with the objects of web. expander.render creates
// the tree, add queues each deployer, and expander.follow renders the queue.

// object is one deployed object.
type object struct {
	manifest.Document
	origin   check.Origin
	err      error // why it, or something that it deploys, was not evaluated
	followed bool  // it is a deployer, and its sources were rendered

	createsNamespace bool // it is an Application with the sync option CreateNamespace
}

// tree is everything that an entry deploys.
type tree struct {
	entry         *entry
	err           error      // why the entry itself was not fully rendered
	notDeployable bool       // the entry is a component or a library chart
	parts         []*cluster // one for each destination

	entryFiles             sets.Set[string]                 // the files that the entry itself uses
	deployed               *checkout.Usage                  // the files that its deployers use
	deployers              sets.Set[string]                 // the deployerKey of each deployer that was added
	missingVariableSources []string                         // the ConfigMaps and Secrets of substituteFrom that were not found
	asked                  map[lookupKey]*manifest.Document // the first result of each lookup; see lookups.update
	queue                  []pending                        // the deployers that have not been followed yet
}

// pending is a deployer that has not been followed yet.
type pending struct {
	*object
	cluster string // where the deployer itself is
	depth   int    // the number of deployers above it
}

func newTree(n *entry) *tree {
	return &tree{entry: n, entryFiles: sets.New[string](), deployed: checkout.NewUsage(), deployers: sets.New[string](), asked: map[lookupKey]*manifest.Document{}}
}

// covers reports whether this tree makes it unnecessary to evaluate another entry separately.
func (t *tree) covers(other *entry) bool {
	// A deployer of the tree uses the other entry, or leaves it out by its include, exclude or ignore rules.
	if t.deployed.Used.Has(other.key) || t.deployed.LeftOut.Has(other.key) {
		return true
	}

	// The tree's own entry uses it, as an overlay uses its base. A kustomization that the user named is still
	// evaluated, because the user asked for its result.
	return t.entryFiles.Has(other.key) && other.kind != namedKustomization
}

// add adds an object to the tree's part for a destination. It also queues a deployer, unless the deployer has an
// error. A deployer that the tree already has is dropped, which ends the cycle when a deployer deploys itself.
func (t *tree) add(o *object, destination string, depth int) {
	if IsDeployer(&o.Document) && o.err == nil {
		key := deployerKey(o, destination)
		if t.deployers.Has(key) {
			return
		}
		t.deployers.Insert(key)
		t.queue = append(t.queue, pending{o, destination, depth})
	}
	t.part(destination).add(o)
}

// deployerKey is the same for two deployers that deploy the same objects.
func deployerKey(o *object, destination string) string {
	content, _ := o.Content()                // the error is reported when the deployer is followed
	spec, _ := json.Marshal(content["spec"]) // cannot fail, because it was decoded from JSON

	key := fmt.Sprint(destination, o.Object.Kind, o.Object.Name, string(spec))
	if o.Object.GroupKind == check.FluxKustomization { // its namespace selects its sources
		key += o.Object.Namespace
	}
	return key
}

// part returns the tree's objects for a destination cluster, where "" is the default cluster. If the tree has no
// such part yet, part adds an empty one.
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
