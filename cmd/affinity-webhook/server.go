package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// run makes the server and serves until ctx ends.
func run(ctx context.Context, o *options) error {
	if err := errors.Join(o.clients.check(), o.records.check(o)); err != nil {
		return err
	}
	ctrl.SetLogger(newLogger(&o.zap))
	limit, err := limitMemory()
	if err != nil {
		return err
	}
	if limit > 0 {
		ctrl.Log.Info("the collector keeps below a limit", "bytes", limit)
	}
	config, err := ctrl.GetConfig()
	if err != nil {
		return fmt.Errorf("find the API server: %w", err)
	}
	config.QPS, config.Burst = o.qps, o.burst
	config.Wrap(feed.Narrow)
	server, err := newServer(o, config)
	if err != nil {
		return err
	}
	defer server.stopEvents()
	return server.manager.Start(ctx)
}

// server is what is wired together.
type server struct {
	manager    manager.Manager
	state      *state.State
	watch      *feed.Watch
	policies   *feed.Policies
	places     *feed.Places
	usage      *reconcile.Usage
	changes    *reconcile.Changes
	children   *reconcile.Children
	closed     *reconcile.Closed
	placements *reconcile.Placements // nil where none are recorded
	reports    *reconcile.Reports    // the same
	auditor    *audit.Replica
	static     failStatic
	reader     *cluster.Reader
	live       confirmed
	events     events
	stopEvents func()
	expiry     certificateExpiry
}

func newServer(o *options, config *rest.Config) (*server, error) {
	s := &server{expiry: newCertificateExpiry(o.certDir), usage: reconcile.NewUsage(), changes: &reconcile.Changes{}, closed: &reconcile.Closed{}}
	var err error
	if s.manager, err = newManager(o, config); err != nil {
		return nil, fmt.Errorf("make the manager: %w", err)
	}
	if err := s.keep(o, config); err != nil {
		return nil, err
	}
	deliveries, err := feed.Deliveries(o.config)
	if err != nil {
		return nil, err
	}
	s.children = reconcile.NewChildren(s.state.Releases())
	s.children.Adopt = &reconcile.Adoption{
		All: s.state.Releases().All, In: s.state.Releases().Releases, Policy: s.state.Policy, Deliveries: deliveries,
	}
	s.closed.Releases = s.state.Releases()
	s.reader, err = cluster.New(cluster.Options{Config: config, Releases: s.state.Releases(), Observer: newReadMetrics(metrics.Registry),
		Share: cluster.Share{Holder: tenantv1.Top}})
	if err != nil {
		return nil, err
	}
	s.live = confirmed{s.manager.GetAPIReader(), s.reader.Ready}
	s.policies, s.places = feed.NewPolicies(s.state, s.live), feed.NewPlaces(s.state, s.watch, s.live)
	s.policies.Watch, s.watch.Ready = s.watch, s.reader.Ready
	if s.events, s.stopEvents, err = newEvents(config, s.manager.GetScheme()); err != nil {
		return nil, fmt.Errorf("make the event recorder: %w", err)
	}
	if err := s.audit(o, config); err != nil {
		return nil, err
	}
	if err := s.register(o, config, deliveries); err != nil {
		return nil, err
	}
	if err := s.record(o); err != nil {
		return nil, err
	}
	if err := s.start(); err != nil {
		return nil, err
	}
	return s, s.elect(o, config)
}

func newManager(o *options, config *rest.Config) (manager.Manager, error) {
	drain := 30 * time.Second
	return manager.New(config, manager.Options{
		Scheme:                  state.Scheme(),
		Logger:                  ctrl.Log,
		Metrics:                 metricsserver.Options{BindAddress: o.metricsAddr},
		HealthProbeBindAddress:  o.probeAddr,
		GracefulShutdownTimeout: &drain,
		WebhookServer:           newHooks(o, metrics.Registry),
	})
}

// register puts the handlers on their paths.
func (s *server) register(o *options, api *rest.Config, deliveries delivery.Config) error {
	access, err := s.access(o, api)
	if err != nil {
		return err
	}
	scheduler, err := feed.Source{}.Scheduler(o.scheduler)
	if err != nil {
		return err
	}
	labels := review.ClassLabels()
	if o.lineageLabels {
		labels = append(labels, review.ApplicationLabels()...)
	}
	config := webhook.Config{
		Labels:   labels,
		Recorder: s.events,
		Metrics:  webhook.NewMetrics(metrics.Registry),
		Limits:   o.limits,
		Access:   access,
		Load:     webhook.NewLoad(o.limits),
		Mark:     o.static.enabled(),
		Log:      s.manager.GetLogger().WithName("webhook"),
	}
	begin, err := s.listen(o, &config, func(namespace string) review.Reads { return s.reader.Begin(namespace) })
	if err != nil {
		return err
	}
	config.Reviewer = review.New(begin, s.policies, review.Options{
		OwnerKindsRole: o.ownersRole, Referrers: s.policies, Subtenants: s.policies, Releases: s.state.Releases(),
		Deployers: s.policies, ExternalApplicationLabels: !o.lineageLabels,
		State: s.places, Binary: o.rules.Binary, Scheduler: scheduler,
		Deliveries: deliveries, Values: valuesFrom{s.live, s.reader.Enter},
		Nodes: func() []*corev1.Node { return state.Objects[*corev1.Node](s.state, state.Node) },
	})
	s.static = failStatic{o.static.into, s.state, s.watch, config.Reviewer, s.live, s.manager.GetClient()}
	hooks := s.manager.GetWebhookServer()
	hooks.Register("/refuse-touch", webhook.RefuseTouch(config))
	hooks.Register("/validate-application", webhook.ValidateApplication(config))
	hooks.Register("/validate-tenant", webhook.ValidateTenant(config))
	hooks.Register("/validate-affinityclass", webhook.ValidateClass(config))
	hooks.Register("/preview-impact", webhook.PreviewImpact(config, s.auditor))
	for suffix, mode := range map[string]policy.Mode{"": policy.Deny, "/warn": policy.Warn, "/audit": policy.Audit} {
		hooks.Register("/mutate-pod"+suffix, webhook.MutatePodInMode(config, mode))
		hooks.Register("/mutate-helmrelease"+suffix, webhook.MutateReleaseInMode(config, mode))
		hooks.Register("/validate-helmrelease"+suffix, webhook.ValidateReleaseInMode(config, mode))
		hooks.Register("/validate-pod"+suffix, webhook.ValidatePod(config, mode))
		hooks.Register("/validate-workload"+suffix, webhook.ValidateWorkload(config, mode))
	}
	return nil
}

// elect adds what only one replica does.
func (s *server) elect(o *options, config *rest.Config) error {
	if !o.leaderElect {
		return nil
	}
	election, err := newElection(config, o.leaderNS, s.reconcile, s.manager)
	if err != nil {
		return err
	}
	return s.manager.Add(election)
}

// viewsEvery is how long people of a namespace may be shown what held there before.
const viewsEvery = 5 * time.Second

// reconcile is what the elected replica does until ctx ends.
func (s *server) reconcile(ctx context.Context) {
	log := s.manager.GetLogger().WithName("reconcile")
	if s.static.enabled() {
		go s.static.run(ctx, log)
	}
	err := reconcile.Run(ctx, reconcile.Config{
		State: s.state, Client: s.manager.GetClient(), Changes: s.changes,
		Usage: s.usage, Children: s.children, Closed: s.closed, Live: s.policies, Log: log,
		Recorder: s.events.recorder, Conditions: s.events.classes, Placements: s.placements, Reports: s.reports,
		Views: &reconcile.Views{Policy: s.state.Policy, Reader: s.live, Placements: s.placements, Every: viewsEvery},
	})
	if err != nil && ctx.Err() == nil {
		log.Error(err, "status and finalizers are not kept, releases not touched")
	}
	<-ctx.Done()
}

// observer tells those of changes who act on them.
func (s *server) observer() state.Observer {
	changed := func(kind schema.GroupKind, name types.NamespacedName) { s.changes.Changed(kind, name, s.classes) }
	return state.Observer{
		Release: s.changed, Tenant: s.countTenant, Gone: changed,
		Object: func(kind schema.GroupKind, object client.Object) {
			changed(kind, client.ObjectKeyFromObject(object))
			if kind == state.Namespace {
				s.children.Namespace(object.GetName())
			}
		},
	}
}

func (s *server) classes() []string { return s.state.Policy().Names() }

// changed keeps the usage of classes in step with the releases, and has the parts of
// one follow it.
func (s *server) changed(before, after *lineage.Object) {
	release, classes := before, []string(nil)
	if after != nil {
		release, classes = after, policy.Refers(after)
	}
	s.usage.Set(release.Namespace+"/"+release.Name, classes...)
	s.children.Changed(before, after)
	s.closed.Changed(before, after)
}

// countTenant keeps the usage of classes in step with the Tenants.
func (s *server) countTenant(tenant policy.Tenant, gone bool) {
	var classes []string
	if !gone {
		classes = append(classes, tenant.Allowed...)
		if tenant.Default != "" {
			classes = append(classes, tenant.Default)
		}
	}
	s.usage.SetTenant(tenant.Namespace+"/"+tenant.Name, classes)
}

// start hands the manager what runs on every replica, and the probes.
func (s *server) start() error {
	if err := s.manager.Add(s.watch); err != nil {
		return err
	}
	metrics.Registry.MustRegister(newSnapshotAge(s.watch.Changed), newInventoryAge(s.watch.Age), newWatchAges(s.watch.Silences), s.expiry,
		newUnknownModes(func() []string { return s.state.Policy().UnknownModes() }))
	if err := s.manager.AddHealthzCheck("alive", func(*http.Request) error { return nil }); err != nil {
		return err
	}
	return s.ready(map[string]func(*http.Request) error{
		"classes": filled(s.watch, "AffinityClasses, AffinityExemptions, Tenants or namespaces have not been read yet",
			state.AffinityClass, state.AffinityExemption, s.state.Options().Tenants.Kind().GroupKind(), state.Namespace),
		"inventory": filled(s.watch, "nodes, Pods or what else previews read have not been read yet", feed.Placed()...),
		"releases":  filled(s.watch, "HelmReleases have not been read yet", state.HelmRelease),
		"webhook":   s.manager.GetWebhookServer().StartedChecker(),
	})
}

func (s *server) ready(checks map[string]func(*http.Request) error) error {
	for name, check := range checks {
		if err := s.manager.AddReadyzCheck(name, check); err != nil {
			return err
		}
	}
	return nil
}

func filled(watch *feed.Watch, otherwise string, kinds ...schema.GroupKind) func(*http.Request) error {
	err := errors.New(otherwise)
	return func(*http.Request) error {
		if watch.HasSynced(kinds...) {
			return nil
		}
		return err
	}
}
