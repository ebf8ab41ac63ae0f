package affinityclass

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Exemption is a compiled AffinityExemption. It is immutable and safe for concurrent use.
type Exemption struct {
	name       string
	spec       v1alpha1.AffinityExemptionSpec
	controller *schema.GroupKind // nil matches every Pod, with or without a controller
	selector   labels.Selector
}

// Creation describes a request to create a Pod, for matching against exemptions.
type Creation struct {
	Username   string // the authenticated user
	Namespace  string
	Controller *schema.GroupKind // kind of the Pod's controller; nil if it has none
	Labels     map[string]string
}

// CompileExemption compiles an AffinityExemption. The error names the invalid field.
func CompileExemption(exemption *v1alpha1.AffinityExemption) (*Exemption, error) {
	e := &Exemption{name: exemption.Name, spec: exemption.DeepCopy().Spec, selector: labels.Everything()}
	if kind := e.spec.OwnerKind; kind != nil {
		e.controller = &schema.GroupKind{Group: kind.Group, Kind: kind.Kind}
	}

	if e.spec.PodSelector != nil {
		selector, err := metav1.LabelSelectorAsSelector(e.spec.PodSelector.LabelSelector())
		if err != nil {
			return nil, fmt.Errorf("spec.podSelector: %w", err)
		}
		e.selector = selector
	}
	return e, nil
}

// Name returns the name of the AffinityExemption.
func (e *Exemption) Name() string { return e.name }

// Spec returns the exemption's spec. The caller must not modify its slices, maps or pointers.
func (e *Exemption) Spec() v1alpha1.AffinityExemptionSpec { return e.spec }

// Reason returns the human-readable justification for the exemption.
func (e *Exemption) Reason() string { return e.spec.Reason }

// Usernames returns the users that the exemption applies to. An entry that ends in ":*" means all
// ServiceAccounts of a namespace.
func (e *Exemption) Usernames() []string { return e.spec.Usernames }

// Covers reports whether the exemption applies to the request at time now. The username must always
// match, because a tenant can choose a Pod's owner kind and labels but cannot act as another user.
func (e *Exemption) Covers(c Creation, now time.Time) bool {
	// Each replica compares the time with its own clock, so replicas can briefly disagree.
	expired := e.spec.Expires != nil && !now.Before(e.spec.Expires.Time)
	if expired {
		return false
	}

	matchesNamespace := len(e.spec.Namespaces) == 0 || slices.Contains(e.spec.Namespaces, c.Namespace)
	return matchesNamespace &&
		e.matchesController(c.Controller) &&
		e.matchesUser(c.Username) &&
		e.selector.Matches(labels.Set(c.Labels))
}

func (e *Exemption) matchesController(kind *schema.GroupKind) bool {
	if e.controller == nil {
		return true
	}
	return kind != nil && *kind == *e.controller
}

const allAccountsSuffix = ":*"

func (e *Exemption) matchesUser(username string) bool {
	return slices.ContainsFunc(e.spec.Usernames, func(name string) bool {
		prefix, isWildcard := strings.CutSuffix(name, allAccountsSuffix)
		if !isWildcard {
			return name == username
		}

		// The entry system:serviceaccount:shop:* matches every ServiceAccount of the namespace shop.
		namespace, _, isServiceAccount := ServiceAccount(username)
		return isServiceAccount && prefix == accountPrefix+namespace
	})
}

const accountPrefix = "system:serviceaccount:"

// ServiceAccount splits a ServiceAccount's username into namespace and name. For any other user, ok
// is false.
func ServiceAccount(username string) (namespace, name string, ok bool) {
	rest, ok := strings.CutPrefix(username, accountPrefix)
	if !ok {
		return "", "", false
	}

	namespace, name, found := strings.Cut(rest, ":")
	wellFormed := found && namespace != "" && name != "" && !strings.Contains(name, ":")
	return namespace, name, wellFormed
}
