package outage

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Prober finds out whether the API server reaches the server. The leader cannot assume that, because it also runs
// behind a firewall or with an expired certificate. Prober is not safe for concurrent use.
type Prober struct {
	Client    client.Client // must have the Prober as its warning handler
	Namespace string        // any namespace that exists

	warned bool
}

// Probe sends a dry run with a misplaced label, about which the webhook entry warn-policy warns. Every installation
// has that entry.
func (p *Prober) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	p.warned = false
	object := &v1alpha1.NamespaceAffinity{ObjectMeta: metav1.ObjectMeta{
		Namespace: p.Namespace, Name: "probe", Labels: map[string]string{policy.InjectLabel: "true"},
	}}
	err := p.Client.Create(ctx, object, client.DryRunAll)

	switch {
	case p.warned: // even if another webhook has denied the request
		return nil
	case err != nil:
		return fmt.Errorf("send the dry run of a NamespaceAffinity: %w", err)
	}
	return errors.New("the API server does not reach the server")
}

// HandleWarningHeaderWithContext implements rest.WarningHandlerWithContext.
func (p *Prober) HandleWarningHeaderWithContext(_ context.Context, _ int, _, text string) {
	p.warned = p.warned || strings.Contains(text, policy.InjectLabel)
}
