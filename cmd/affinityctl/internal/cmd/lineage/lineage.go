package lineage

import (
	"cmp"
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Options select the object.
type Options struct {
	Object source.ObjectRef
}

// Run follows the owners of an object up to its HelmRelease. It reads each owner directly
// instead of loading a State, which keeps only releases and would list whole kinds for a few reads.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	var found *manifest.Document
	var owners lineage.Getter
	var err error
	if len(src.Files) > 0 {
		found, owners, err = findInFiles(src, o.Object)
	} else {
		found, owners, err = findInCluster(ctx, src, o.Object)
	}
	if err != nil {
		return nil, err
	}
	return &Report{describe.NewPodOwnerChain(found.Object, podOf(found), lineage.Trace(ctx, found.Object, owners))}, nil
}

// podOf returns a Pod, or the only template of a workload. The result is empty for any other object, and for one
// that cannot be decoded, whose owners can still be shown.
func podOf(document *manifest.Document) *review.Pod {
	requests, err := inventory.KnownKinds().Requests(document)
	if err != nil || len(requests) != 1 {
		return &review.Pod{}
	}
	return &requests[0].Pod
}

// findInFiles returns the object from the source's files, and a getter for its owners.
func findInFiles(src *source.Source, ref source.ObjectRef) (*manifest.Document, lineage.Getter, error) {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return nil, nil, err
	}
	namespace := cmp.Or(*src.Namespace, metav1.NamespaceDefault)
	documents, err := src.FileReader(namespace).Read(src.Files)
	if err != nil {
		return nil, nil, err
	}

	// If several documents match, the last one is used. A cluster-scoped object has no namespace.
	var found *manifest.Document
	for i := range documents {
		object := documents[i].Object
		if ref.Matches(object) && (object.Namespace == namespace || object.Namespace == "") {
			found = &documents[i]
		}
	}
	if found == nil {
		return nil, nil, exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("the input files contain no %s in namespace %s", ref, namespace)}
	}
	return found, manifest.NewIndex(documents...), nil
}

// findInCluster returns the object from the cluster, and a getter for its owners.
func findInCluster(ctx context.Context, src *source.Source, ref source.ObjectRef) (*manifest.Document, lineage.Getter, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, nil, err
	}
	reader, err := cluster.NewLineageReader(nil) // no cache of releases, so each is read from the API server
	if err != nil {
		return nil, nil, err
	}
	found, err := cluster.GetObject(ctx, ref)
	if err != nil {
		return nil, nil, err
	}
	uncachedGetter := reader.Begin(cluster.Namespace).Live()
	return found, uncachedGetter, nil
}
