package impact

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// addCustomWorkloads adds to the Inventory the custom resources that seem to create Pods, but whose templates cannot
// be read. Otherwise the scan would see only their running Pods. In a cluster, it looks among the kinds that the
// server accepts as owners. It returns a caveat for the kinds that it cannot list.
func addCustomWorkloads(ctx context.Context, in *source.Inventory, namespace string) (caveats []string) {
	var kinds []schema.GroupKind
	if in.Snapshot != nil {
		kinds = slices.Collect(maps.Keys(in.Snapshot.Objects))
	} else {
		kinds = in.Cluster.OwnerKinds()
	}

	add := func(d *manifest.Document) error {
		isControlled := slices.ContainsFunc(d.Object.Owners, func(owner metav1.OwnerReference) bool { return owner.Controller != nil && *owner.Controller })
		isNamespaced := d.Object.Namespace != "" && !d.Defaulted // Defaulted: the reader supplied the namespace
		if isNamespaced && !isControlled && check.LooksLikeWorkload(d) && !hasFinished(d) {
			in.AddCustomWorkload(d)
		}
		return nil
	}

	var unread []string
	for _, kind := range kinds {
		if !check.IsUnknownKind(kind) {
			continue
		}
		if err := in.Evaluator.Objects().List(ctx, kind, namespace, add); err != nil {
			unread = append(unread, kind.String())
		}
	}

	if unread == nil {
		return nil
	}
	slices.Sort(unread)
	return []string{"could not list these kinds, so only their running Pods were evaluated: " + output.JoinShort(unread)}
}

// hasFinished recognizes a completed run by the status fields that most batch operators use.
func hasFinished(d *manifest.Document) bool {
	// The fields need no tags, because encoding/json matches names without regard to case.
	var object struct {
		Status struct{ CompletionTime, FinishedAt string }
	}
	if err := json.Unmarshal(d.JSON, &object); err != nil {
		return false
	}
	return object.Status.CompletionTime != "" || object.Status.FinishedAt != ""
}
