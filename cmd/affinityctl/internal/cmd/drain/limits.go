package drain

import (
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
)

// This file handles the flags that limit how much capacity may be reserved for a drain.

// parseLimit parses --limit and --in-use. It returns nil if there is no limit.
func (o *Options) parseLimit() (*surge.Budget, error) {
	if o.Limit == "" {
		if o.InUse != "" {
			return nil, errors.New("--in-use requires --limit")
		}
		return nil, nil
	}

	limit, err := parseAmounts("--limit", o.Limit)
	if err != nil {
		return nil, err
	}
	if o.InUse == "" {
		return &surge.Budget{Limit: limit}, nil
	}

	inUse, err := parseAmounts("--in-use", o.InUse)
	if err != nil {
		return nil, err
	}
	return &surge.Budget{Limit: limit, InUse: inUse}, nil
}

// parseAmounts parses a comma-separated list of RESOURCE=QUANTITY.
func parseAmounts(flag, text string) (placement.Amounts, error) {
	list := corev1.ResourceList{}
	for part := range strings.SplitSeq(text, ",") {
		name, value, ok := strings.Cut(part, "=")
		quantity, err := resource.ParseQuantity(value)
		if !ok || name == "" || err != nil || quantity.Sign() < 0 {
			return nil, fmt.Errorf("%s %q is not RESOURCE=QUANTITY", flag, part)
		}
		if _, twice := list[corev1.ResourceName(name)]; twice {
			return nil, fmt.Errorf("%s lists %s twice", flag, name)
		}
		list[corev1.ResourceName(name)] = quantity
	}

	// Reject the resources that LimitAmounts drops.
	counted := disruption.LimitAmounts(list)
	for name := range list {
		if _, ok := counted[name]; !ok {
			return nil, fmt.Errorf("%s: %s is not a resource that a placeholder can request", flag, name)
		}
	}
	return counted, nil
}
