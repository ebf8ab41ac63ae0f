package scan

import (
	"context"
	"encoding/json"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// dryRuns implements evaluate.DryRuns. The scan creates a Pod as a server-side dry run to learn what other admission
// plugins do to it.
type dryRuns struct{ *lookups }

func (d dryRuns) Create(ctx context.Context, pod *corev1.Pod) (*corev1.Pod, error) {
	return d.scanner.DryRun(ctx, pod)
}

// Template returns the complete Pod template of a workload, or nil if it is to get no dry run. The inventory keeps
// only the fields that affect placement, so the template comes from the first of these that has the workload: the
// manifest that ScanObject scans, the objects that a change applies, and the cluster.
func (d dryRuns) Template(ctx context.Context, object inventory.Object) (*corev1.PodTemplateSpec, error) {
	if d.scenario.Manifest != nil {
		return templateOf(d.scenario.Manifest.Document)
	}
	if change := d.scenario.Change; change != nil && change.IsAfter {
		for _, written := range d.scanner.writes {
			if inventory.ObjectOf(written.sent) == object {
				return templateOf(written.sent)
			}
		}
	}

	stored := d.scanner.inventory.Workloads[inventory.KeyOf(object)]
	isInCluster := stored != nil && !d.scenario.IsUnsaved(object)
	isInScannedNamespace := d.scanner.isListed(object.Namespace)
	if !isInCluster || !isInScannedNamespace {
		return nil, nil
	}
	if isNeeded := d.scanner.NeedsDryRun; isNeeded != nil && !isNeeded(stored.Owner) {
		return nil, nil
	}

	document, err := d.evaluator.Objects().Get(ctx, stored.Owner.GroupKind, object.Namespace, object.Name)
	if document == nil {
		return nil, err
	}
	return templateOf(document)
}

// templateOf returns the Pod template of a built-in workload, or the metadata and spec of a Pod.
func templateOf(d *manifest.Document) (*corev1.PodTemplateSpec, error) {
	// Follow a path such as spec.template. That of a Pod is empty, for which FieldsFuncSeq yields nothing.
	path := workload.Path(d.Object.GroupKind)
	text := json.RawMessage(d.JSON)
	for field := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(text, &fields); err != nil {
			return nil, err
		}
		text = fields[field]
	}

	template := &corev1.PodTemplateSpec{}
	if err := json.Unmarshal(text, template); err != nil {
		return nil, err
	}
	return template, nil
}
