package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

// This file starts and stops the demo cluster.

// up starts the cluster and plays the tour. It leaves the cluster running even if a step fails,
// so that the user can investigate.
func (d *demo) up(ctx context.Context, t tour) error {
	if err := d.chooseKubernetes(); err != nil {
		return err
	}
	switch _, err := os.Stat(d.kubeconfig()); {
	case err == nil:
		return d.reportRunning(ctx)
	case !errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("look for a running demo: %w", err)
	}
	if err := d.start(ctx, t); err != nil {
		return err
	}
	if err := d.play(ctx, t.steps); err != nil {
		return fmt.Errorf("%w\n\nThe cluster is still running, so you can investigate.\n%s", err, d.instructions())
	}
	if len(t.steps) == 0 {
		d.screen.title("The cluster is running.")
	} else {
		d.screen.title("The demo is complete. The cluster is still running.")
	}
	d.screen.plain(d.instructions() + t.suggestions)
	return nil
}

// reportRunning handles "up" when the directory already holds a demo.
func (d *demo) reportRunning(ctx context.Context) error {
	ask := observe("", "kubectl get --raw /readyz")
	ask.timeout = 5 * time.Second
	if _, err := d.runWithRetries(ctx, ask); err != nil {
		return fmt.Errorf("the demo in %s does not respond; it is still starting or has crashed\nstop it with `%s`, then start again", d.dir, d.stopCommand())
	}
	d.screen.title("A demo is already running in " + d.dir)
	d.screen.plain(d.instructions())
	return nil
}

// errInterrupted means that a signal interrupted the start. The user has already been notified.
var errInterrupted = errors.New("interrupted")

// start starts the control plane and installs everything that the tour needs. On failure it
// stops what it started, and keeps the logs unless it was interrupted.
//
// The control plane handles signals itself: it stops and then terminates this process. It gets
// an uncancellable context, so that it does not report the interrupt as a startup failure.
func (d *demo) start(ctx context.Context, t tour) error {
	d.screen.title("Starting a control plane with six nodes and the affinity webhook")
	if err := d.reportKubernetes(ctx); err != nil {
		return err
	}
	stopNotifying := context.AfterFunc(ctx, func() { d.screen.plain("demo: interrupted, stopping the cluster") })
	defer stopNotifying()
	options := controlplane.Options{Dir: d.dir, Detach: true, Log: d.screen.out}
	cp, err := controlplane.Start(context.WithoutCancel(ctx), options)
	if err == nil {
		err = d.installOrStop(ctx, cp, t)
	}
	if ctx.Err() != nil {
		return errInterrupted
	}
	return err
}

// installOrStop runs install, and stops the control plane if that fails or is interrupted.
func (d *demo) installOrStop(ctx context.Context, cp *controlplane.ControlPlane, t tour) error {
	err := install(ctx, cp, t)
	switch {
	case ctx.Err() != nil:
		return cp.Stop()
	case err != nil:
		cp.KeepLogs()
		return errors.Join(err, cp.Stop())
	}
	return nil
}

func install(ctx context.Context, cp *controlplane.ControlPlane, t tour) error {
	installed, err := platform.Install(ctx, cp, t.installation)
	if err != nil {
		return fmt.Errorf("install the affinity webhook: %w", err)
	}
	// This namespace would appear in every report.
	if err := installed.Client.Delete(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "enforced-probe"}}); err != nil {
		return fmt.Errorf("delete the namespace of the installation's probe: %w", err)
	}
	// Top-level Tenants are created in this namespace, by the long tour or by the user.
	if err := installed.Client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "tenant-root"}}); err != nil {
		return fmt.Errorf("create the namespace of the root tenant: %w", err)
	}
	if t.needsFlux {
		if err := charts.Run(ctx, cp, charts.Examples); err != nil {
			return fmt.Errorf("start helm-controller and the database operator: %w", err)
		}
	}
	if t.needsOperator {
		if err := charts.RunOperator(ctx, cp); err != nil {
			return fmt.Errorf("start the database operator: %w", err)
		}
	}
	return cp.AddNodes(ctx, t.nodes)
}

// down stops the demo. It succeeds if no demo is running.
func (d *demo) down() error {
	switch err := controlplane.Stop(d.dir); {
	case errors.Is(err, os.ErrNotExist):
		d.screen.plain("No demo is running in " + d.dir + ".")
		return nil
	case err != nil:
		return err
	}
	d.screen.plain("Stopped the demo and removed " + d.dir + ".")
	return nil
}

func (d *demo) kubeconfig() string { return filepath.Join(d.dir, "admin.kubeconfig") }

// instructions explains how to use the running cluster and how to stop it.
func (d *demo) instructions() string {
	return fmt.Sprintf(`
To use it from this shell, or in a browser with "affinityctl ui":
  export KUBECONFIG=%s
  export PATH=%s:$PATH
To stop it:
  %s
`, d.kubeconfig(), strings.Join(d.binDirs(), ":"), d.stopCommand())
}

func (d *demo) stopCommand() string {
	if d.dir == filepath.Join(d.root, defaultDir) {
		return "make -C " + d.root + " demo-down"
	}
	return filepath.Join(d.root, "bin", "demo") + " -dir " + d.dir + " down"
}
