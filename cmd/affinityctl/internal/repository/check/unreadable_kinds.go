package check

import (
	"context"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// This file reports the custom resources that name a class although the server may not read their kind.

// ownerPredictorFor completes in.ReadableOwners with the Namespaces among the documents. It returns nil if that is nil.
func (in *Input) ownerPredictorFor(documents []manifest.Document) *KindPredictor {
	if in.ReadableOwners == nil {
		return nil
	}

	written := map[string]map[string]string{}
	for i := range documents {
		if object := documents[i].Object; object.GroupKind == state.Namespace {
			written[object.Name] = object.Labels
		}
	}

	predictor := *in.ReadableOwners
	predictor.NamespaceLabels = func(ctx context.Context, name string) (map[string]string, error) {
		stored, err := predictor.Stored(ctx, &lineage.Object{GroupKind: state.Namespace, Name: name})
		if stored == nil {
			return written[name], err
		}
		return labels.Merge(stored.Labels, written[name]), nil
	}
	return &predictor
}

// addUnreadableKind adds the rejection of an item's class, or the warning about it. It reports whether the item is
// rejected.
func (c *checker) addUnreadableKind(ctx context.Context, report *Report, item *Item) (rejected bool) {
	if c.readableOwners == nil || item.derived {
		return false
	}

	switch verdict, err := c.readableOwners.Predict(ctx, item.document.Object); {
	case err != nil:
		report.Warn(err.Error())
	case verdict == nil:
	case verdict.Admits():
		report.Warn(verdict.Message)
	default:
		report.Add(item.result(nil, verdict))
		return true
	}
	return false
}
