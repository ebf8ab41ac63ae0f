// Package podstream sends a steady stream of valid and violating Pods to an API server while a test
// changes the installation. The Pods are dry runs, which pass through all of admission.
package podstream

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// The namespaces in Manifests.
const (
	Restricted = "stream-restricted"
	Injecting  = "stream-injecting"
)

// Manifests holds a class of all Linux nodes, and two namespaces in deny mode that allow only that class.
const Manifests = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: stream}
spec:
  nodeSelector: {kubernetes.io/os: linux}
---
apiVersion: v1
kind: Namespace
metadata:
  name: stream-restricted
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/allowed-classes: stream}
---
apiVersion: v1
kind: Namespace
metadata:
  name: stream-injecting
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/allowed-classes: stream, affinity.cozystack.io/default-class: stream}
`

// ReservedTaint is the key of the taint of ReservedClass.
const ReservedTaint = "reserved"

// ReservedClass reserves the Windows nodes, of which the test clusters have none.
const ReservedClass = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: stream-reserved}
spec:
  nodeSelector: {kubernetes.io/os: windows}
  tolerations: [{key: reserved, operator: Exists}]
  exclusive:
    taints: [{key: reserved, effect: NoSchedule}]
`

// Probe is one kind of Pod in a stream.
type Probe struct {
	name  string
	valid bool
	pod   *corev1.Pod
}

func newProbe(name string, valid bool, namespace, os string) Probe {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "app"}}},
	}
	if os != "" {
		pod.Spec.NodeSelector = map[string]string{corev1.LabelOSStable: os}
	}
	return Probe{name: name, valid: valid, pod: pod}
}

// Selecting returns a valid Pod that selects its class, so that it needs no injection.
func Selecting(namespace string) Probe { return newProbe("selecting", true, namespace, "linux") }

// Injected returns a valid Pod that only the server can admit, because it needs injection.
func Injected(namespace string) Probe { return newProbe("injected", true, namespace, "") }

// Naming returns a valid Pod that names the class in Manifests, and needs injection. Standard mode denies it without that.
func Naming(namespace string) Probe {
	probe := newProbe("naming", true, namespace, "")
	probe.pod.Annotations = map[string]string{"affinity.cozystack.io/class": "stream"}
	return probe
}

// Contradicting returns a violating Pod that names the class in Manifests, and selects other nodes.
func Contradicting(namespace string) Probe {
	probe := newProbe("contradicting", false, namespace, "other")
	probe.pod.Annotations = map[string]string{"affinity.cozystack.io/class": "stream"}
	return probe
}

// Tolerating returns a Pod that tolerates every taint, and selects the nodes of an operating system. It
// is valid for linux, and violating for one whose nodes are reserved.
func Tolerating(namespace, os string) Probe {
	probe := newProbe("tolerating-"+os, os == "linux", namespace, os)
	probe.pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	return probe
}

// Intruding returns a violating Pod that selects the nodes of ReservedClass and tolerates their taint.
func Intruding(namespace string) Probe {
	probe := newProbe("intruding", false, namespace, "windows")
	probe.pod.Spec.Tolerations = []corev1.Toleration{{Key: ReservedTaint, Operator: corev1.TolerationOpExists}}
	return probe
}

// Violating returns Pods outside the allowed nodes: a plain one, and one with each half of the server's mark.
func Violating() []Probe {
	label, annotation := newProbe("forged-label", false, Restricted, "windows"), newProbe("forged-annotation", false, Restricted, "windows")
	label.pod.Labels = map[string]string{"webhook.affinity.cozystack.io/asked": "true"}
	annotation.pod.Annotations = map[string]string{"affinity.cozystack.io/asked": "true"}
	return []Probe{newProbe("violating", false, Restricted, "windows"), label, annotation}
}

// All returns every probe for the namespaces in Manifests.
func All() []Probe { return append(Violating(), Selecting(Restricted), Injected(Injecting)) }

// Result is the outcome of one request.
type Result struct {
	Probe          string
	Valid          bool
	Sent, Answered time.Time
	Err            error // nil if the Pod was admitted
	// Escaped is set if the Pod was admitted without the selector of its class.
	Escaped bool
}

// Lost reports whether a valid Pod was not admitted.
func (r Result) Lost() bool { return r.Valid && r.Err != nil }

func (r Result) String() string {
	return fmt.Sprintf("Pod %s sent at %s: error: %v", r.Probe, r.Sent.Format("15:04:05.000"), r.Err)
}

func (p Probe) send(c client.Client) Result {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	pod, result := p.pod.DeepCopy(), Result{Probe: p.name, Valid: p.valid, Sent: time.Now()}
	result.Err = c.Create(ctx, pod, client.DryRunAll)
	result.Answered = time.Now()
	result.Escaped = result.Err == nil && pod.Spec.NodeSelector[corev1.LabelOSStable] != "linux"
	return result
}

// WaitUntilEnforced waits until the valid probes are admitted with their class, and the others are not.
func WaitUntilEnforced(t *testing.T, c client.Client, probes []Probe) {
	t.Helper()
	harness.Eventually(t, func() error {
		for _, probe := range probes {
			result := probe.send(c)
			if result.Lost() || result.Escaped {
				return fmt.Errorf("wrong result for %s", result)
			}
		}
		return nil
	})
}

// During sends each probe, one request at a time and at most once per interval, while change runs. It
// also sends a few of each before and after.
func During(c client.Client, probes []Probe, interval time.Duration, change func()) []Result {
	const margin = 5 // requests
	var (
		mu                sync.Mutex
		results           []Result
		started, finished sync.WaitGroup
		changed           = make(chan struct{})
	)
	started.Add(len(probes))
	for _, probe := range probes {
		finished.Go(func() {
			ticker := time.NewTicker(interval)
			defer ticker.Stop()
			for before, after := 1, 0; after < margin; before++ {
				select {
				case <-changed:
					after++
				default:
				}
				result := probe.send(c)
				mu.Lock()
				results = append(results, result)
				mu.Unlock()
				if before == margin {
					started.Done()
				}
				<-ticker.C
			}
		})
	}
	stop := sync.OnceFunc(func() {
		close(changed)
		finished.Wait()
	})
	defer stop() // change may end the test
	started.Wait()
	change()
	stop()
	return results
}

// Check logs the counts of a stream. It fails the test if a Pod was admitted outside its class, or if a
// valid one was lost and mayLose, which can be nil, does not accept that.
func Check(t *testing.T, results []Result, mayLose func(Result) bool) {
	t.Helper()
	count := func(match func(Result) bool) (n int) {
		for _, result := range results {
			if match(result) {
				n++
			}
		}
		return n
	}
	valid := count(func(r Result) bool { return r.Valid })
	t.Logf("valid Pods: %d sent, %d lost, %d without their class; violating Pods: %d sent, %d admitted",
		valid, count(Result.Lost), count(func(r Result) bool { return r.Valid && r.Escaped }),
		len(results)-valid, count(func(r Result) bool { return !r.Valid && r.Escaped }))

	const maxShown = 5
	wrong := slices.DeleteFunc(slices.Clone(results), func(r Result) bool {
		excused := mayLose != nil && mayLose(r)
		return !r.Escaped && (!r.Lost() || excused)
	})
	for _, result := range wrong[:min(len(wrong), maxShown)] {
		t.Errorf("wrong result for %s", result)
	}
}
