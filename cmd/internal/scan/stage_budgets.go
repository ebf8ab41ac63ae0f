package scan

import (
	"context"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

type budgetsByName = map[types.NamespacedName]*policyv1.PodDisruptionBudget

// budgetCache lists the PodDisruptionBudgets of a namespace on first use.
type budgetCache struct {
	ctx     context.Context
	objects inventory.Objects
	listed  map[string]budgetsByName
	failed  map[string]error
}

func newBudgetCache(ctx context.Context, objects inventory.Objects) *budgetCache {
	return &budgetCache{ctx: ctx, objects: objects, listed: map[string]budgetsByName{}, failed: map[string]error{}}
}

func (c *budgetCache) Budgets(namespace string) (budgetsByName, error) {
	if c.listed[namespace] == nil {
		c.listed[namespace] = budgetsByName{}
		c.failed[namespace] = c.objects.List(c.ctx, state.DisruptionBudget, namespace, func(d *manifest.Document) error {
			budget := &policyv1.PodDisruptionBudget{}
			_, err := state.Decode(d.JSON, budget)
			budget.Namespace = namespace // a file may omit it
			c.listed[namespace][types.NamespacedName{Namespace: namespace, Name: budget.Name}] = budget
			return err
		})
	}
	return c.listed[namespace], c.failed[namespace]
}
