package preview

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
)

// This file expands a manifest into one placement request for each of its replicas.

// defaultMaxEvaluations limits the number of Pods times the number of nodes in one preview. It
// allows a DaemonSet on 5,000 nodes, the largest cluster that Kubernetes supports:
// https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const defaultMaxEvaluations = 5000 * 5000

// defaultMaxValues limits the JSON values of all Pods in one preview. It allows 5,000 for each Pod of that DaemonSet.
const defaultMaxValues = 5000 * 5000

// maxPods returns how many Pods of an object fit within the limits. The result is at least 1.
func (o *Options) maxPods(nodes int, d *manifest.Document) int {
	const (
		minEvaluationsPerPod = 100
		bytesPerValue        = 256
	)
	byNodes := cmp.Or(o.MaxEvaluations, defaultMaxEvaluations) / max(minEvaluationsPerPod, nodes)

	// Each Pod is a copy of the object, or of a part of a workload's spec. The metadata of a stored workload is often larger.
	copied := d.JSON
	var parts struct {
		Spec json.RawMessage `json:"spec"`
	}
	if workload.Path(d.Object.GroupKind) != "" && kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &parts) == nil {
		copied = parts.Spec
	}
	bySize := cmp.Or(o.MaxValues, defaultMaxValues) / max(1, bounded.Values(copied)+len(copied)/bytesPerValue)

	return max(1, min(byNodes, bySize))
}

// readAutoscalers returns the autoscalers that exist once s.documents are applied.
func (s *previewState) readAutoscalers() (*change.Autoscalers, error) {
	autoscalers := &change.Autoscalers{Stored: s.storedObjects(source.HorizontalAutoscaler)}
	for _, d := range s.documents {
		if _, err := autoscalers.Add(d); err != nil {
			return nil, err
		}
	}
	return autoscalers, nil
}

// scaledReplicas returns the replicas that a workload will have, or nil if those of its manifest apply.
func (s *previewState) scaledReplicas(ctx context.Context, d *manifest.Document, autoscalers *change.Autoscalers) *int {
	if !hasReplicas(d.Object.GroupKind) {
		return nil
	}

	kept := s.storedReplicas(ctx, d)
	replicas := *cmp.Or(kept, replicasOf(d), new(1))
	if scaled := autoscalers.Scale(ctx, d.Object, replicas); scaled > replicas {
		return &scaled
	}

	// Restored replicas are known to fit only if they keep their template.
	stored, _ := s.findStoredVersion(ctx, d.Object) // without it, the workload is previewed as a new one
	if err := autoscalers.CheckScaleDown(ctx, cmp.Or(stored...), replicas); err != nil && change.HasNewTemplate(stored[0], d) {
		s.gapNotes, s.partial = append(s.gapNotes, err.Error()), true
	}
	return kept
}

// placementRequests returns the requests for an object, or false if its kind has no Pod spec. exists reports
// whether a stored Pod has the object's UID. If not, a Pod counts as new, even if it was exported with a UID.
func placementRequests(model *source.PodModel, d *manifest.Document, sample nextpod.Sample, copies placement.Copies, exists bool) ([]*placement.Request, bool, error) {
	isPod := d.Object.GroupKind == state.Pod
	isMachine := d.Object.GroupKind == state.Machine

	// A workload has its own replicas, but a Pod or Machine has to be copied.
	names := []string{d.Object.Name}
	if (isPod || isMachine) && copies.Replicas != nil {
		if err := copies.Bound(*copies.Replicas); err != nil { // too many Pods
			return nil, false, err
		}
		names = make([]string, *copies.Replicas)
		for i := range names { // each copy needs its own name, because affinity rules ignore a Pod with the same name
			if d.Object.Name != "" { // unnamed objects are already distinct
				names[i] = d.Object.Name + "-" + strconv.Itoa(i)
			}
		}
	}

	var all []*placement.Request
	for _, name := range names {
		// A copy or a new Pod loses the UID, so that it passes admission as a new object.
		isCopy := name != d.Object.Name
		isNewPod := isPod && !exists
		named, err := withIdentity(d, name, isCopy || isNewPod)
		if err != nil {
			return nil, false, err
		}
		found, ok, err := model.Requests(named, sample, copies)
		if err != nil || !ok {
			return nil, false, err
		}
		all = append(all, found...)
	}
	return all, true, nil
}

// withIdentity returns the document with its namespace written into its JSON, because a manifest may omit
// that (d.Defaulted). If isNew is set, it also sets the name and removes the UID. It does not change d.
func withIdentity(d *manifest.Document, name string, isNew bool) (*manifest.Document, error) {
	if !d.Defaulted && !isNew {
		return d, nil
	}
	content, err := d.Content()
	if err != nil {
		return nil, err
	}

	named := *d
	object := unstructured.Unstructured{Object: content}
	object.SetNamespace(d.Object.Namespace)
	if isNew {
		named.Object = new(*d.Object)
		named.Object.Name = name
		named.Object.UID = ""
		object.SetName(name)
		object.SetUID("")
	}
	named.JSON, err = json.Marshal(content)
	return &named, err
}
