package source

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// DryRunClient returns a client whose writes pass admission and are never stored.
func (c *Cluster) DryRunClient(warnings rest.WarningHandlerWithContext) (client.Client, error) {
	config := rest.CopyConfig(c.Config)
	config.WarningHandler = nil
	config.WarningHandlerWithContext = warnings
	return client.New(config, client.Options{Scheme: state.Scheme(), Mapper: c.Mapper, DryRun: new(true)})
}

// podDryRun returns the function for scan.Scanner.DryRun, which returns a Pod as the API server would store
// it. If the client cannot be built, each call returns that error.
func (c *Cluster) podDryRun() func(context.Context, *corev1.Pod) (*corev1.Pod, error) {
	writer, err := c.DryRunClient(rest.NoWarnings{})
	return func(ctx context.Context, pod *corev1.Pod) (*corev1.Pod, error) {
		if err != nil {
			return nil, err
		}
		created := pod.DeepCopy()
		return created, writer.Create(ctx, created)
	}
}
