package app

import (
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// startupCheck is a readiness check that keeps passing once it has passed. What could fail it later,
// such as a newly installed CRD, affects all replicas at once, and a Service without endpoints blocks
// even the Pods that the caches can decide. Only connection.check can fail later.
type startupCheck struct {
	check healthz.Checker
	log   logr.Logger

	mu          sync.Mutex
	passed      bool
	lastFailure string
}

// run runs the check until it passes, and logs each change of its result.
func (c *startupCheck) run(request *http.Request) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.passed {
		return nil
	}
	err := c.check(request)
	switch {
	case err == nil:
		c.passed = true
		c.log.Info("readiness check passed")
	case err.Error() != c.lastFailure:
		c.lastFailure = err.Error()
		c.log.Info("readiness check failed", "error", c.lastFailure)
	}
	return err
}

// syncedCheck returns a check that fails while the watch of one of the kinds has not synced.
func syncedCheck(hasSynced func(...schema.GroupKind) bool, kinds ...schema.GroupKind) healthz.Checker {
	return func(*http.Request) error {
		var waiting []string
		for _, kind := range kinds {
			if !hasSynced(kind) {
				waiting = append(waiting, kind.Kind)
			}
		}
		if len(waiting) > 0 {
			return fmt.Errorf("the watches of these kinds have not synced yet: %s", strings.Join(waiting, ", "))
		}
		return nil
	}
}
