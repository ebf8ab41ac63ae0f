package main

import (
	"errors"
	"time"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// audit makes what judges the Pods that run: for dry runs of changes, and for PolicyReports.
func (s *server) audit(o *options, config *rest.Config) error {
	if o.reports < 0 || o.reports > 0 && !o.leaderElect {
		return errors.New("--policy-reports is 0 or more, and needs --leader-elect")
	}
	reader, err := cluster.New(cluster.Options{
		Config: config, Releases: s.state.Releases(), MemoAge: time.Minute, Share: cluster.Share{QPS: float64(o.qps), Burst: o.burst},
	})
	if err != nil {
		return err
	}
	s.auditor = &audit.Replica{
		State: s.state, Mapper: s.manager.GetRESTMapper(), Config: config, Lineage: reader,
		Synced: func() bool {
			return s.watch.HasSynced(state.AffinityClass, state.AffinityExemption, state.Tenant, state.Namespace, state.HelmRelease, state.Node)
		},
	}
	if o.reports > 0 {
		s.reports = &reconcile.Reports{Audit: s.auditor.PolicyReports, Reader: s.live, Every: o.reports}
	}
	return nil
}
