package app

import (
	"cmp"
	"context"
	"fmt"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinity-webhook/internal/outage"
)

// startOutageTasks starts the leader's tasks that prepare for an outage, and that act on rejected Pods. They run until
// ctx ends.
func (s *server) startOutageTasks(ctx context.Context, log logr.Logger) error {
	core, err := corev1client.NewForConfigAndClient(s.config, s.manager.GetHTTPClient())
	if err != nil {
		return fmt.Errorf("create the client for Events: %w", err)
	}
	watchEvents := core.Events(corev1.NamespaceAll).Watch

	afterOutage, err := s.newProber()
	if err != nil {
		return err
	}
	afterDenial, err := s.newProber()
	if err != nil {
		return err
	}
	beforeOutage, err := s.newProber()
	if err != nil {
		return err
	}

	denials := &outage.DenialRetrier{
		State: s.state, Synced: s.scanner.Synced, Reviewer: s.newBackgroundReviewer(), Client: afterDenial.Client, Probe: afterDenial.Probe, Log: log,
	}
	retrier := &outage.Retrier{WatchEvents: watchEvents, Client: afterOutage.Client, Probe: afterOutage.Probe, Denials: denials, Log: log}
	planner := &outage.Planner{
		State: s.state, Client: beforeOutage.Client, Probe: beforeOutage.Probe, Log: log,
		ServerName: s.options.name, ServerNamespace: s.configuredSettings().Namespace,
	}

	if s.options.waitForServer {
		retrier.Recheck, planner.Admitted = planner.Recheck, retrier.RetrySoon
		go planner.Run(ctx)
	} else if err := planner.Withdraw(ctx, "the leader runs without --wait-for-server"); err != nil {
		log.Info("could not delete the parameter of waitForServer", "error", err.Error())
	}
	go retrier.Run(ctx)
	return nil
}

// newProber returns a Prober with a client of its own, which does not use up the rate limit of any other.
func (s *server) newProber() (*outage.Prober, error) {
	prober := &outage.Prober{Namespace: cmp.Or(s.configuredSettings().Namespace, corev1.NamespaceDefault)}
	config := rest.CopyConfig(s.config)
	config.WarningHandlerWithContext = prober

	kinds := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(admissionv1.AddToScheme, appsv1.AddToScheme, batchv1.AddToScheme, corev1.AddToScheme, v1alpha1.AddToScheme)
	if err := builder.AddToScheme(kinds); err != nil {
		return nil, err
	}
	live, err := client.New(config, client.Options{HTTPClient: s.manager.GetHTTPClient(), Mapper: s.manager.GetRESTMapper(), Scheme: kinds})
	if err != nil {
		return nil, fmt.Errorf("create the client for workloads: %w", err)
	}
	prober.Client = live
	return prober, nil
}
