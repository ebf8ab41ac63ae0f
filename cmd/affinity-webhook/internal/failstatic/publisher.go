package failstatic

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// This file runs one worker for each namespace in deny mode, and passes new and changed Pods to it.
//
// A decision records how the server would admit the next Pod of an owner. A worker stores the decisions of its
// namespace in one AffinityReplay object, and admission policies replay them while the server is down.

const (
	// writesPerSecond limits the writes of all namespaces. Each namespace has at most one write waiting,
	// so a busy one cannot crowd out the others.
	writesPerSecond    = 20
	maxConcurrentLists = 4
	// checkInterval is how often the stored objects are compared with the written ones.
	checkInterval = 30 * time.Second
)

// Publisher keeps the AffinityReplays current. Only the leader runs it.
type Publisher struct {
	Policy func() *policy.Snapshot
	Synced func() bool // reports whether the watches of the policy, releases and nodes have synced
	decisions.Decider
	// Owners must not be the Reader that admission uses, or publishing would consume its rate limits.
	Owners *cluster.Reader
	Config *rest.Config
	Pods   corev1client.PodInterface // of all namespaces
	Reader client.Reader             // reads from the API server, not from a cache
	Client client.Writer
}

// term is the state of a Publisher during one term of leadership.
type term struct {
	*Publisher
	log     logr.Logger
	writes  *rate.Limiter
	lists   chan struct{} // one slot for each running list
	samples atomic.Int64  // the number of samples in all namespaces; see passToWorker

	mu      sync.Mutex
	workers map[string]*worker
}

// Run publishes decisions until ctx ends.
func (p *Publisher) Run(ctx context.Context, log logr.Logger) {
	t := &term{
		Publisher: p, log: log, workers: map[string]*worker{},
		writes: rate.NewLimiter(writesPerSecond, writesPerSecond), lists: make(chan struct{}, maxConcurrentLists),
	}
	if !cache.WaitForCacheSync(ctx.Done(), p.Synced) {
		return
	}

	repeat := func(interval time.Duration, task func(context.Context) error) {
		wait.Until(func() {
			if err := task(ctx); err != nil && ctx.Err() == nil {
				log.Info("the published decisions may be out of date; will retry", "error", err.Error())
			}
		}, interval, ctx.Done())
	}

	go repeat(syncInterval, t.watchPods)
	go repeat(checkInterval, t.checkStored)
	wait.UntilWithContext(ctx, t.updateWorkers, time.Second)
}

// updateWorkers starts and stops workers as namespaces enter and leave deny mode.
func (t *term) updateWorkers(ctx context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for namespace, w := range t.workers {
		if !t.enforces(namespace) {
			w.stop()
			delete(t.workers, namespace)
		}
	}
	for namespace, settings := range t.Policy().Governed() {
		if settings.Mode == policy.Deny && t.workers[namespace] == nil {
			t.workers[namespace] = t.startWorker(ctx, namespace)
		}
	}
}

func (t *term) enforces(namespace string) bool {
	settings, _ := t.Policy().Namespace(namespace)
	return settings.Mode == policy.Deny
}

// watchPods passes each new or changed Pod that has an owner to its worker, until the watch cannot be
// resumed.
func (t *term) watchPods(ctx context.Context) error {
	// This list only provides the resourceVersion at which the watch starts.
	list, err := t.Pods.List(ctx, metav1.ListOptions{Limit: 1})
	if err != nil {
		return fmt.Errorf("list Pods: %w", err)
	}
	watcher, err := watchtools.NewRetryWatcherWithContext(ctx, list.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			options.FieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
			return t.Pods.Watch(ctx, options)
		},
	})
	if err != nil {
		return fmt.Errorf("watch Pods: %w", err)
	}
	defer watcher.Stop()

	// The workers may have missed Pods while there was no watch.
	t.mu.Lock()
	for _, w := range t.workers {
		w.wantsList.Store(true)
	}
	t.mu.Unlock()

	for event := range watcher.ResultChan() {
		t.passToWorker(event)
	}
	return errors.New("the watch of Pods ended")
}

// passToWorker gives the Pod of a watch event to the worker of its namespace, if the Pod can be a sample.
// A sample holds the scheduling fields that the Pods of one owner share; see samples.go.
func (t *term) passToWorker(event watch.Event) {
	pod, isPod := event.Object.(*corev1.Pod)
	if !isPod {
		return
	}
	isGoingAway := event.Type == watch.Deleted || pod.DeletionTimestamp != nil
	if isGoingAway || len(pod.OwnerReferences) == 0 {
		return
	}

	t.mu.Lock()
	w := t.workers[pod.Namespace]
	t.mu.Unlock()
	if w == nil {
		return // the namespace is not in deny mode
	}

	stripPod(pod)
	text, err := json.Marshal(pod)
	if err != nil {
		return
	}
	if event.Type == watch.Added {
		w.addNewPod(text)
	} else {
		w.addUpdatedPod(text)
	}
}

// stripPod removes the large fields that no sample needs. It keeps the resource limits of the containers, because
// they show the Pod's devices.
func stripPod(pod *corev1.Pod) {
	pod.ManagedFields = nil
	pod.Status = corev1.PodStatus{}
	for _, containers := range [][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range containers {
			containers[i] = corev1.Container{Resources: corev1.ResourceRequirements{Limits: containers[i].Resources.Limits}}
		}
	}
}

// checkStored deletes the objects of namespaces that are not in deny mode, and makes a worker write its
// object again if someone has deleted or changed it.
func (t *term) checkStored(ctx context.Context) error {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(decisions.Kind)
	if err := t.Reader.List(ctx, list); err != nil {
		return fmt.Errorf("list AffinityReplays: %w", err)
	}

	var errs []error
	versions := map[string]string{}
	for i := range list.Items {
		item := &list.Items[i]
		versions[item.Namespace] = item.ResourceVersion
		if !t.enforces(item.Namespace) {
			errs = append(errs, t.remove(ctx, item.Namespace))
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for namespace, w := range t.workers {
		stored := w.stored.Load()
		if stored != nil && stored.resourceVersion != versions[namespace] {
			w.stored.Store(nil) // its next sync writes the object
		}
	}
	return errors.Join(errs...)
}
