package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"

	"golang.org/x/sync/errgroup"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cert-manager/cert-manager/pkg/logs"
)

// This file is the entry point of the test program that runs cert-manager's controllers.

func main() {
	kubeconfig := os.Getenv("KUBECONFIG")
	health := flag.String("health-address", "0", "address of /readyz; 0 disables it")
	flag.Parse()
	ctrl.SetLogger(logs.Log)
	ctx := log.IntoContext(ctrl.SetupSignalHandler(), logs.Log)
	if err := run(ctx, kubeconfig, *health); err != nil {
		fmt.Fprintf(os.Stderr, "certmanager: %v\n", err)
		os.Exit(1)
	}
}

// run returns when ctx ends or a controller fails.
func run(ctx context.Context, kubeconfig, health string) error {
	injector, err := newInjector(ctx, kubeconfig, health)
	if err != nil {
		return fmt.Errorf("create the CA injector: %w", err)
	}
	group, ctx := errgroup.WithContext(ctx)
	controllers, err := newControllers(ctx, kubeconfig)
	if err != nil {
		return fmt.Errorf("create the certificate controllers: %w", err)
	}
	if err := injector.AddReadyzCheck("controllers", controllers.checkSynced); err != nil {
		return fmt.Errorf("add the readiness check: %w", err)
	}
	group.Go(func() error { return injector.Start(ctx) })
	controllers.start(ctx, group)
	return group.Wait()
}

var errNotSynced = errors.New("informers have not synced yet")

// checkSynced is a readiness check that passes once all informers have synced.
func (c *controllers) checkSynced(*http.Request) error {
	if !c.synced.Load() {
		return errNotSynced
	}
	return nil
}
