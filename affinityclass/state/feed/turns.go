package feed

import (
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// oneByOne are the turns at a snapshot: one for each tenant, as often as it is free.
func oneByOne() *lineagecluster.Shares {
	const often = 1e9
	return lineagecluster.NewShares(lineagecluster.Share{Holder: tenantv1.Top, Concurrency: 1, QPS: often})
}

// ReadFor is Read in the turn of a namespace's tenant; false also when done is closed before that.
// Changes wait for all who read, and later readers for the changes: so a tenant reads once at a
// time, and then leaves the snapshot alone for as long as it has held it.
func (i *Places) ReadFor(done <-chan struct{}, namespace string, f func(*placement.Snapshot)) bool {
	leave, err := i.turns.Enter(wait.ContextForChannel(done), namespace)
	if err != nil {
		return false
	}
	var held time.Duration
	defer func() {
		if held < time.Millisecond { // a timer would be late by more
			leave()
			return
		}
		time.AfterFunc(held, leave)
	}()
	return i.Read(func(s *placement.Snapshot) {
		began := time.Now()
		f(s)
		held = time.Since(began)
	})
}
