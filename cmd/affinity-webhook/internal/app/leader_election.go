package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	ctrlelection "sigs.k8s.io/controller-runtime/pkg/leaderelection"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

const renewDeadline = 10 * time.Second

// leaderElection runs tasks on one replica at a time. A replica that loses the lease stops the
// tasks, keeps serving reviews, and becomes a candidate again. controller-runtime's own election
// exits the process instead. The lease is usually lost when the API server is unavailable, which is
// the worst time to restart.
type leaderElection struct {
	lock    resourcelock.Interface
	tasks   func(context.Context) // returns when its context ends
	log     logr.Logger
	running sync.Mutex // held while the tasks run
}

func newLeaderElection(config *rest.Config, namespace string, tasks func(context.Context), manager manager.Manager) (*leaderElection, error) {
	lock, err := ctrlelection.NewResourceLock(config, manager, ctrlelection.Options{
		LeaderElection: true, LeaderElectionID: settings.LeaseName, LeaderElectionNamespace: namespace, RenewDeadline: renewDeadline,
	})
	if err != nil {
		return nil, fmt.Errorf("create the leader election lock (outside a cluster, set --leader-election-namespace): %w", err)
	}
	return &leaderElection{lock: lock, tasks: tasks, log: manager.GetLogger().WithName("election")}, nil
}

// NeedLeaderElection returns false, because every replica is a candidate.
func (e *leaderElection) NeedLeaderElection() bool { return false }

// Start takes part in the election until ctx ends, and then releases the lease.
func (e *leaderElection) Start(ctx context.Context) error {
	for ctx.Err() == nil {
		elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
			Lock: e.lock, LeaseDuration: 15 * time.Second, RenewDeadline: renewDeadline, RetryPeriod: 2 * time.Second,
			ReleaseOnCancel: true, Name: settings.LeaseName,
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: e.lead,
				OnStoppedLeading: func() { e.log.Info("not elected") },
			},
		})
		if err != nil {
			return fmt.Errorf("start leader election: %w", err)
		}
		elector.Run(ctx)
	}
	e.running.Lock() // wait for the tasks to end, which the elector does not do
	defer e.running.Unlock()
	return nil
}

func (e *leaderElection) lead(ctx context.Context) {
	e.running.Lock()
	defer e.running.Unlock()
	e.log.Info("elected")
	e.tasks(ctx)
}
