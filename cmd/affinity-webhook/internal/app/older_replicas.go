package app

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The chart sets these annotations on the server's Pods. A Pod of release 0.6.0 has only the first.
const (
	reservesNodesAnnotation  = "affinity-webhook/reserves-nodes"
	prefersDefaultAnnotation = "affinity-webhook/prefers-default"
)

const olderReplicasInterval = 2 * time.Second

// olderReplicas tracks whether a replica of release 0.6.0 still runs beside this one. The API server may have
// one replica mutate a Pod and another validate it. This release can inject the default class as a mere
// preference, and a replica of 0.6.0 would deny such a Pod. So while an older replica runs, reviews inject the
// default class as 0.6.0 does.
type olderReplicas struct {
	reader    client.Reader
	namespace string
	log       logr.Logger

	checked atomic.Bool // the Pods have been listed at least once
	exist   atomic.Bool // the last list had an older replica
}

// setUpOlderReplicas starts the check. The server is not ready until it has a result.
func (s *server) setUpOlderReplicas() error {
	namespace := s.configuredSettings().Namespace
	if namespace == "" {
		return nil // it runs outside a cluster, and alone
	}

	s.older.reader = s.manager.GetAPIReader()
	s.older.namespace = namespace
	s.older.log = s.manager.GetLogger().WithName("replicas")
	if err := s.manager.Add(&s.older); err != nil {
		return err
	}

	return s.manager.AddReadyzCheck("replicas", func(*http.Request) error {
		if !s.older.checked.Load() {
			return errors.New("the other replicas have not been listed yet")
		}
		return nil
	})
}

// NeedLeaderElection returns false, because every replica mutates Pods.
func (o *olderReplicas) NeedLeaderElection() bool { return false }

// Start lists the Pods of the server's namespace until no older replica is left.
func (o *olderReplicas) Start(ctx context.Context) error {
	const immediately = true
	// The poll fails only at shutdown.
	_ = wait.PollUntilContextCancel(ctx, olderReplicasInterval, immediately, func(ctx context.Context) (bool, error) {
		return o.check(ctx), nil
	})
	return nil
}

// check updates the result, and reports whether all older replicas are gone.
func (o *olderReplicas) check(ctx context.Context) bool {
	var pods corev1.PodList
	if err := o.reader.List(ctx, &pods, client.InNamespace(o.namespace)); err != nil {
		o.log.Error(err, "cannot list the other replicas; retrying")
		return false
	}

	exist := slices.ContainsFunc(pods.Items, isOlderReplica)
	existedBefore := o.exist.Swap(exist)
	if exist != existedBefore {
		o.log.Info("new Pods get their default class as in release 0.6.0 while a replica of that release runs", "olderReplicas", exist)
	}
	o.checked.Store(true)
	return !exist
}

// isOlderReplica reports whether a Pod is an unfinished replica of release 0.6.0, which it recognizes by the
// annotations above. It also counts a terminating Pod, because that still answers on open connections.
func isOlderReplica(pod corev1.Pod) bool {
	_, reservesNodes := pod.Annotations[reservesNodesAnnotation]
	_, prefersDefault := pod.Annotations[prefersDefaultAnnotation]
	finished := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	return reservesNodes && !prefersDefault && !finished
}
