package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Deciding are the kinds of a change, each of which decides about other objects where Tenants
// are read from this source. The error names the object that does not.
func Deciding(change []manifest.Document, tenants state.TenantSource) ([]schema.GroupKind, error) {
	all := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Namespace, state.Node, tenants.Kind().GroupKind()}
	var found []schema.GroupKind
	for i := range change {
		kind := change[i].Object.GroupKind
		if !slices.Contains(all, kind) {
			return nil, at(&change[i], fmt.Errorf("%s decides about no other object: a change is of %v", change[i].Object, all))
		}
		if change[i].Defaulted && !state.Lookup(kind).Cluster { // kubectl would take that of its context
			return nil, at(&change[i], fmt.Errorf("%s %s names no namespace: write metadata.namespace", kind.Kind, change[i].Object.Name))
		}
		found = append(found, kind)
	}
	return found, nil
}

// Changes are what becomes of the objects of a State, which keeps them whole, where documents are
// applied or deleted. An error names the place of the document. The slips are those of the pen, maybe,
// by which less changes than was meant.
func Changes(ctx context.Context, s *state.State, documents []manifest.Document, gone bool) (changes []audit.Change, slips []string, err error) {
	options := s.Options()
	options.Observe = state.Observer{Object: func(kind schema.GroupKind, object client.Object) {
		changes = append(changes, audit.Change{Kind: kind, Object: object})
	}}
	applied := state.New(options)
	files := feed.NewFiles(applied)
	files.Existing = true
	for _, d := range documents {
		switch before := cmp.Or(stored(applied, &d), stored(s, &d)); {
		case gone && before == nil:
			return nil, nil, at(&d, fmt.Errorf("%s does not exist", d.Object))
		case gone:
			changes = append(changes, audit.Change{Kind: d.Object.GroupKind, Object: before, Gone: true})
		default:
			if err := apply(ctx, files, before, &d); err != nil {
				return nil, nil, err
			}
			if kind := d.Object.GroupKind; before == nil && kind != state.AffinityExemption { // which counts by any name
				slips = append(slips, fmt.Sprintf("%s %s is not there, and is taken for a new one", kind.Kind, d.Object.Name))
			}
		}
	}
	for i := range files.Findings {
		slips = append(slips, files.Findings[i].String())
	}
	return changes, slips, nil
}

// stored is the object that a document is about; nil for none.
func stored(s *state.State, d *manifest.Document) client.Object {
	name := types.NamespacedName{Namespace: d.Object.Namespace, Name: d.Object.Name}
	if state.Lookup(d.Object.GroupKind).Cluster {
		name.Namespace = ""
	}
	object, _ := state.Object[client.Object](s, d.Object.GroupKind, name)
	return object
}

// apply adds a document to what was there before, if that keeps the rules of its kind.
func apply(ctx context.Context, files *feed.Files, before client.Object, d *manifest.Document) (err error) {
	if before != nil {
		if d.JSON, err = merged(before, d); err != nil {
			return at(d, err)
		}
	}
	switch broken, err := form(ctx, d); {
	case err != nil:
		return err
	case broken != nil:
		return at(d, errors.New(broken.Message))
	}
	return files.Add(d)
}

// merged is what becomes of an object that is applied: its metadata is added to, and of a
// Node the rest too; the spec of our own kinds is the new one. What names its uid was read
// from a cluster, and stands for itself.
func merged(before client.Object, d *manifest.Document) ([]byte, error) {
	if d.Object.UID != "" {
		return d.JSON, nil
	}
	text, err := json.Marshal(before)
	if last := before.GetAnnotations()[corev1.LastAppliedConfigAnnotation]; err == nil && last != "" {
		var patch []byte // takes away what was applied before, and is no more
		if patch, err = jsonmergepatch.CreateThreeWayJSONMergePatch([]byte(last), d.JSON, text); err == nil {
			text, err = jsonpatch.MergePatch(text, patch)
		}
	}
	if err != nil {
		return nil, err
	}
	if kind := d.Object.GroupKind; kind != state.Namespace && kind != state.Node {
		fields := map[string]jsontext.Value{}
		if err := json.Unmarshal(text, &fields); err != nil {
			return nil, err
		}
		delete(fields, "spec")
		if text, err = json.Marshal(fields); err != nil {
			return nil, err
		}
	}
	return jsonpatch.MergePatch(text, d.JSON)
}
