package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/tools/record"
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
	Changes  *Changes
	Usage    *Usage
	Children *Children
	Closed   *Closed
	Live     Referrers
	Log      logr.Logger
	// Recorder records Events on releases, and Conditions records Events on classes.
	Recorder, Conditions record.EventRecorder
	// Checks, Placements, Views and Reports are optional. Each is disabled if nil.
	Checks     *ReleaseChecks
	Placements *Placements
	Views      *Views
	Reports    *Reports
}

// Run runs the controllers until ctx ends. A replica that becomes the leader again may call it
// again.
func Run(ctx context.Context, config Config) error {
	class, err := config.newController("affinityclass", &classReconciler{
		state: config.State, writer: config.Client, usage: config.Usage, live: config.Live, recorder: config.Conditions,
	})
	if err != nil {
		return err
	}
	exemption, err := config.newController("affinityexemption", &exemptionReconciler{state: config.State, writer: config.Client, now: time.Now})
	if err != nil {
		return err
	}
	children, err := config.newController("release-children", config.Children.newResyncReconciler(config.Client))
	if err != nil {
		return err
	}
	closed, err := config.newController("release-closed", &closedSchemaReconciler{config.Closed.Releases, config.Recorder})
	if err != nil {
		return err
	}
	for _, watch := range []struct {
		controller controller.Controller
		source     source.Source
	}{
		{class, source.Func(enqueueAll[*v1alpha1.AffinityClass](&config.Changes.classes, config.State, state.AffinityClass))},
		{class, source.Func(config.Usage.start)},
		{exemption, source.Func(enqueueAll[*v1alpha1.AffinityExemption](&config.Changes.exemptions, config.State, state.AffinityExemption))},
		{children, source.Func(config.Children.start)},
		{closed, source.Func(config.Closed.start)},
	} {
		if err := watch.controller.Watch(watch.source); err != nil {
			return err
		}
	}
	runs := []func(context.Context) error{class.Start, exemption.Start, children.Start, closed.Start}
	if config.Checks != nil {
		checks, err := config.newController("release-checks", newCheckReconciler(config.Checks, config.Recorder))
		if err == nil {
			err = checks.Watch(source.Func(config.Checks.start))
		}
		if err != nil {
			return err
		}
		runs = append(runs, checks.Start)
	}
	if config.Placements != nil {
		runs = append(runs, func(ctx context.Context) error { return config.Placements.Run(ctx, config.Client, config.Log) })
	}
	if config.Views != nil {
		runs = append(runs, func(ctx context.Context) error { return config.Views.Run(ctx, config.Client, config.Log) })
	}
	if config.Reports != nil {
		runs = append(runs, func(ctx context.Context) error { return config.Reports.Run(ctx, config.Client, config.Log) })
	}
	return runAll(ctx, runs...)
}

// newController returns an unmanaged controller for a reconciler.
func (c *Config) newController(name string, r ctrlreconcile.Reconciler) (controller.Controller, error) {
	options := controller.Options{
		Reconciler:         r,
		SkipNameValidation: new(true), // names repeat when a replica is re-elected
		LogConstructor:     func(*ctrlreconcile.Request) logr.Logger { return c.Log },
	}
	switch r.(type) {
	case *resyncReconciler, *checkReconciler:
		options.RateLimiter = newBackoff()
	}
	made, err := controller.NewUnmanaged(name, options)
	if err != nil {
		return nil, fmt.Errorf("create controller %s: %w", name, err)
	}
	return made, nil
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
	var failed error
	for range runs {
		err := <-ended
		cancel()
		failed = cmp.Or(failed, err)
	}
	return failed
}
