// Command chartsource is a stand-in for Flux's source-controller. It serves the charts in a directory
// to the real helm-controller, which this module builds as a tool.
//
//	KUBECONFIG=... chartsource --charts DIR --health-address 127.0.0.1:PORT
//
// A HelmRelease names a directory under DIR, either in spec.chart.spec.chart or as an ExternalArtifact in
// spec.chartRef. The source, the version and valuesFiles are ignored. The chart is packed when its HelmChart
// or ExternalArtifact is created or changed, and is served on a loopback port.
//
// Install the CRDs in ../crd and the HelmRelease CRD before starting it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	sourcev1 "github.com/fluxcd/source-controller/api/v1"
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func main() {
	charts := flag.String("charts", "", "directory that contains the charts")
	healthAddress := flag.String("health-address", "0", "address of /readyz; 0 disables it")
	flag.Parse()

	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	ctrl.SetLogger(logr.FromSlogHandler(log.Handler()))
	if err := run(*charts, *healthAddress); err != nil {
		log.Error("chartsource failed", "error", err)
		os.Exit(1)
	}
}

func run(charts, healthAddress string) error {
	if _, err := os.ReadDir(charts); err != nil {
		return fmt.Errorf("read the directory of --charts: %w", err)
	}
	config, err := ctrl.GetConfig()
	if err != nil {
		return fmt.Errorf("find the API server: %w", err)
	}

	scheme := runtime.NewScheme()
	if err := errors.Join(helmv2.AddToScheme(scheme), sourcev1.AddToScheme(scheme)); err != nil {
		return fmt.Errorf("register Flux's kinds: %w", err)
	}
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:                 scheme,
		Metrics:                server.Options{BindAddress: "0"},
		HealthProbeBindAddress: healthAddress,
	})
	if err != nil {
		return fmt.Errorf("create the manager: %w", err)
	}

	store := &artifactStore{charts: charts}
	files := httptest.NewServer(store)
	defer files.Close()
	store.url = files.URL

	r := &reconciler{client: mgr.GetClient(), store: store}
	if err := errors.Join(r.register(mgr), mgr.AddReadyzCheck("ping", healthz.Ping)); err != nil {
		return fmt.Errorf("set up the controllers: %w", err)
	}
	return mgr.Start(ctrl.SetupSignalHandler())
}
