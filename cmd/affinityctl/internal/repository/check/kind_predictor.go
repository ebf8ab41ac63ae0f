package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// KindUnreadable means that a custom resource names a new class, and the server may not read its kind. See
// docs/guides/integrations.md#other-operators.
//
// The admission policy `readable-owner` rejects it.
//
// Code: 403. Fix: Add the entry in the message to the chart value `extraOwnerKinds`, or remove the class if the kind owns no Pods.
//
//reference:table affinityctl
const KindUnreadable review.Reason = "KindUnreadable"

// restoreLabel is on every object that Velero has restored.
const restoreLabel = "velero.io/restore-name"

// KindPredictor predicts the admission policy in the chart's readable-owner.yaml, which rejects a new class on a custom
// resource that the server may not read.
//
// The chart publishes the resources that the policy skips, and the server those that it may read. A KindPredictor
// predicts nothing if either is unknown, so it raises no alarm for an installation that lacks the policy.
type KindPredictor struct {
	Settings *settings.Settings // if nil, the chart's defaults are assumed
	Scope    policy.Scope
	Input    *KindDefinitions
	// Stored returns the stored version of an object, or nil if the object is new.
	Stored func(context.Context, *lineage.Object) (*lineage.Object, error)
	// NamespaceLabels returns the labels that a namespace has when the object is written.
	NamespaceLabels func(ctx context.Context, name string) (map[string]string, error)

	// Mapper and CheckOwnerKind are nil without a cluster. CheckOwnerKind is as in evaluate.Options. It sees a new
	// permission before the server publishes it.
	Mapper         meta.RESTMapper
	CheckOwnerKind func(schema.GroupKind) error
}

// Predict returns the policy's verdict on applying an object, which is Denied or Warned. It returns nil if the policy
// has no objection.
func (p *KindPredictor) Predict(ctx context.Context, written *lineage.Object) (*review.Verdict, error) {
	class := written.Annotations[policy.ClassAnnotation]
	if class == "" || len(written.Owners) > 0 || p.kinds().UncheckedKinds == nil {
		return nil, nil
	}
	served := p.resolve(written.GroupKind)
	if !p.isUnreadable(written.GroupKind, served) {
		return nil, nil
	}

	object := *written
	mode := p.Scope.AllMode
	if served.clusterScoped {
		object.Namespace = "" // the reader of files has given it the default namespace
	} else {
		labels, err := p.NamespaceLabels(ctx, object.Namespace)
		if err != nil {
			return nil, undeterminedKindError(&object, err)
		}
		mode, _ = p.Scope.ModeOf(object.Namespace, labels)
	}
	if mode == "" {
		return nil, nil
	}

	var stored *lineage.Object
	if object.Name != "" { // an object with a generated name is always new
		var err error
		if stored, err = p.Stored(ctx, &object); err != nil {
			return nil, undeterminedKindError(&object, err)
		}
	}
	isRestored := stored == nil && object.Labels[restoreLabel] != ""
	isOwnedOrUnchanged := stored != nil && (len(stored.Owners) > 0 || stored.Annotations[policy.ClassAnnotation] == class)
	if isRestored || isOwnedOrUnchanged {
		return nil, nil
	}
	return p.unreadableKindVerdict(&object, served, mode), nil
}

// kinds returns the settings that list the readable and the unchecked kinds.
func (p *KindPredictor) kinds() *settings.Settings {
	return cmp.Or(p.Settings, settings.DefaultKinds())
}

// servedResource describes how the API server serves a kind.
type servedResource struct {
	schema.GroupResource
	clusterScoped bool
	guessed       bool // neither the input nor a cluster defines the kind
}

func (p *KindPredictor) resolve(kind schema.GroupKind) servedResource {
	if defined, ok := p.Input.resourceOf(kind); ok {
		return defined
	}
	if p.Mapper != nil {
		if mapping, err := p.Mapper.RESTMapping(kind); err == nil {
			return servedResource{GroupResource: mapping.Resource.GroupResource(), clusterScoped: mapping.Scope.Name() == meta.RESTScopeNameRoot}
		}
	}

	plural, _ := meta.UnsafeGuessKindToResource(kind.WithVersion(""))
	return servedResource{GroupResource: plural.GroupResource(), guessed: true}
}

// isUnreadable reports whether the policy checks a kind, and the server is known to have no permission for it.
func (p *KindPredictor) isUnreadable(kind schema.GroupKind, served servedResource) bool {
	lists := []settings.Resources{p.kinds().UncheckedKinds, p.kinds().ReadableKinds, p.Input.granted()}
	for _, list := range lists {
		mayBeListed := served.guessed && slices.ContainsFunc(list[kind.Group], func(resource string) bool { return mayBePlural(resource, kind.Kind) })
		if list.Has(served.GroupResource) || mayBeListed {
			return false
		}
	}

	if p.CheckOwnerKind != nil {
		if _, err := p.Mapper.RESTMapping(kind); err == nil { // CheckOwnerKind passes a kind that is not served yet
			return errors.Is(p.CheckOwnerKind(kind), lineage.ErrForbidden)
		}
	}
	return p.kinds().ReadableKindsComplete
}

// mayBePlural reports whether a resource differs from a kind only in its ending, as "indices" does from Index.
func mayBePlural(resource, kind string) bool {
	const ending = 2
	stem := strings.ToLower(kind[:max(0, len(kind)-ending)])
	return strings.HasPrefix(resource, stem) && len(resource) <= len(kind)+ending
}

func (p *KindPredictor) unreadableKindVerdict(object *lineage.Object, served servedResource, mode policy.Mode) *review.Verdict {
	permission := fix.AddOwnerKinds([]schema.GroupResource{served.GroupResource}, fix.WithOtherOwnerKinds)
	var plural, export string
	if served.guessed {
		plural = "kubectl api-resources shows the exact plural"
	}
	if p.Settings == nil {
		export = `if the server has that entry, export its settings as in "affinityctl help server-settings"`
	}
	permission.Remark = fix.Clauses(plural, export)
	removal := fix.RemoveUnreadableClass

	v := &review.Verdict{
		Kind:    review.Denied,
		Reason:  KindUnreadable,
		Code:    http.StatusForbidden,
		Problem: "its class may have no effect, because the affinity webhook may not read this kind",
		Fixes:   []fix.Fix{permission, removal},
		Facts:   review.Facts{Subject: verdict.Subject{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}},
	}
	v.Message = fmt.Sprintf("%s: %s; %s; or, %s", output.Title(object.Kind, object.Namespace, object.Name), v.Problem, permission, removal)
	if mode == policy.Warn || mode == policy.Audit {
		v.Kind, v.Code = review.Warned, 0
	}
	return v
}

func undeterminedKindError(object *lineage.Object, err error) error {
	return fmt.Errorf("the affinity webhook may not read the kind of %s, and whether its class is rejected could not be determined: %w", object, err)
}
