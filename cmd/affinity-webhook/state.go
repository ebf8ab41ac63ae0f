package main

import (
	"fmt"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook"
)

// keep makes the State and what keeps it current, of all that previews read or of tags
// alone.
func (s *server) keep(o *options, config *rest.Config) error {
	watcher, err := client.NewWithWatch(config, client.Options{
		Scheme: s.manager.GetScheme(), Mapper: s.manager.GetRESTMapper(), HTTPClient: s.manager.GetHTTPClient(),
	})
	if err != nil {
		return fmt.Errorf("make the client of the watch: %w", err)
	}
	options := o.rules
	options.Extent = state.TagsOnly
	if o.previews {
		options.Extent = state.Previews
	}
	options.Whole = []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node, state.Namespace}
	options.Observe = s.observer()
	s.state = state.New(options)
	s.watch = feed.NewWatch(watcher, s.state, s.manager.GetLogger().WithName("state"))
	return nil
}

// access is who may see what a preview tells; nil without previews.
func (s *server) access(o *options, config *rest.Config) (webhook.Access, error) {
	if !o.previews {
		return nil, nil
	}
	clients, err := kubernetes.NewForConfigAndClient(config, s.manager.GetHTTPClient())
	if err != nil {
		return nil, fmt.Errorf("make the client of access reviews: %w", err)
	}
	return newAccess(clients.AuthorizationV1().SubjectAccessReviews(), s.manager.GetLogger().WithName("access")), nil
}
