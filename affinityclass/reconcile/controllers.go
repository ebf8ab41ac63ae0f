package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file sets up the controllers that run on the leader replica.

// Config holds the dependencies of the controllers.
type Config struct {
	State    *state.State  // must list classes, exemptions and nodes in Options.Whole
	Client   client.Client // used only for writes
	Changes  *Changes      // enqueues changed classes and exemptions
	Usage    *Usage        // counts the references to each class, from the cache
	Children *Children     // enqueues releases whose class, or whose child releases' class, may be out of date
	Closed   *Closed       // enqueues releases whose values schema rejects the injected class
	Live     Referrers     // lists the references to a class, from the API server
	Log      logr.Logger
	// Both record Events: Recorder on releases, and Conditions on classes.
	Recorder, Conditions record.EventRecorder
	// Checks, Placements, NamespaceAffinities and Reports are optional. Each is disabled if nil.
	Checks              *ReleaseChecks
	Placements          *Placements
	NamespaceAffinities *NamespaceAffinities
	Reports             *Reports
}

// Run runs the controllers until ctx ends. A replica that becomes the leader again may call it
// again.
func Run(ctx context.Context, config Config) error {
	var runs []func(context.Context) error
	for _, spec := range config.controllerSpecs() {
		c, err := config.newController(spec)
		if err != nil {
			return err
		}
		runs = append(runs, c.Start)
	}

	// These components run on a timer, and have no work queue.
	if config.Placements != nil {
		runs = append(runs, func(ctx context.Context) error { return config.Placements.Run(ctx, config.Client, config.Log) })
	}
	if config.NamespaceAffinities != nil {
		runs = append(runs, func(ctx context.Context) error { return config.NamespaceAffinities.Run(ctx, config.Client, config.Log) })
	}
	if config.Reports != nil {
		runs = append(runs, func(ctx context.Context) error { return config.Reports.Run(ctx, config.Client, config.Log) })
	}

	return runAll(ctx, runs...)
}

type controllerSpec struct {
	name        string
	reconciler  ctrlreconcile.Reconciler
	sources     []source.Func
	rateLimiter workqueue.TypedRateLimiter[ctrlreconcile.Request] // nil for the default
}

// controllerSpecs returns the controllers that the configuration enables.
func (c *Config) controllerSpecs() []controllerSpec {
	specs := []controllerSpec{
		{
			name:       "affinityclass",
			reconciler: &classReconciler{state: c.State, writer: c.Client, usage: c.Usage, live: c.Live, recorder: c.Conditions},
			sources:    []source.Func{enqueueAll[*v1alpha1.AffinityClass](&c.Changes.classes, c.State, state.AffinityClass), c.Usage.start},
		},
		{
			name:       "affinityexemption",
			reconciler: &exemptionReconciler{state: c.State, writer: c.Client, now: time.Now},
			sources:    []source.Func{enqueueAll[*v1alpha1.AffinityExemption](&c.Changes.exemptions, c.State, state.AffinityExemption)},
		},
		{
			name:        "release-children",
			reconciler:  c.Children.newResyncReconciler(c.Client),
			sources:     []source.Func{c.Children.start},
			rateLimiter: newBackoff(),
		},
		{
			name:       "release-closed",
			reconciler: &closedSchemaReconciler{releases: c.Closed.Releases, recorder: c.Recorder},
			sources:    []source.Func{c.Closed.start},
		},
	}

	if c.Checks != nil {
		specs = append(specs, controllerSpec{
			name:        "release-checks",
			reconciler:  newCheckReconciler(c.Checks, c.Recorder),
			sources:     []source.Func{c.Checks.start},
			rateLimiter: newBackoff(),
		})
	}
	return specs
}

// newController returns an unmanaged controller that watches its sources once it is started.
func (c *Config) newController(spec controllerSpec) (controller.Controller, error) {
	created, err := controller.NewUnmanaged(spec.name, controller.Options{
		Reconciler:         spec.reconciler,
		RateLimiter:        spec.rateLimiter,
		SkipNameValidation: new(true), // names repeat when a replica is re-elected
		LogConstructor:     func(*ctrlreconcile.Request) logr.Logger { return c.Log },
	})
	if err != nil {
		return nil, fmt.Errorf("create controller %s: %w", spec.name, err)
	}

	for _, src := range spec.sources {
		if err := created.Watch(src); err != nil {
			return nil, err
		}
	}
	return created, nil
}

// runAll runs functions concurrently, cancels the rest when one returns, and waits for all. It
// returns the first non-nil error.
func runAll(ctx context.Context, runs ...func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	ended := make(chan error, len(runs))
	for _, run := range runs {
		go func() { ended <- run(ctx) }()
	}

	var firstErr error
	for range runs {
		err := <-ended
		cancel()
		firstErr = cmp.Or(firstErr, err)
	}
	return firstErr
}
