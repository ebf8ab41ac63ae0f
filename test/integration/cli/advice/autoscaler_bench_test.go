package advice_test

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/workqueue"
)

// BenchmarkStatus_KarpenterEvents runs status with and without a NodePool, which decides whether it lists
// Karpenter's Events. One Pod is Pending.
func BenchmarkStatus_KarpenterEvents(b *testing.B) {
	const namespace = "many-events"
	run := func(command, stdin string) {
		if _, err := shell(b.Context(), admin, namespace, command, stdin); err != nil {
			b.Fatal(err)
		}
	}
	measure := func(total map[string]float64, wantRefusal bool) {
		before := apiServerWork(b)
		start := time.Now()
		out, err := shell(b.Context(), admin, namespace, "affinityctl status -A -o json", "")
		if !strings.Contains(string(out), "PendingInClass") || strings.Contains(string(out), "Karpenter reports") != wantRefusal {
			b.Fatalf("want a Pending Pod, and Karpenter's refusal: %t; got %v\n%s", wantRefusal, err, out)
		}

		total["wall-s"] += time.Since(start).Seconds()
		for unit, after := range apiServerWork(b) {
			total[unit] += after - before[unit]
		}
	}

	run("kubectl create namespace $NS", "")
	createEvents(b, namespace, 30_000)
	run(applyCommand+" && kubectl wait -n $NS --for=condition=PodScheduled=false pod/app", podInEmptyClass)
	uid, err := shell(b.Context(), admin, namespace, "kubectl get -n $NS pod/app -o jsonpath={.metadata.uid}", "")
	if err != nil {
		b.Fatal(err)
	}
	run(applyCommand, fmt.Sprintf(eventFormat, 1, "karpenter", "FailedScheduling", "refused", uid))

	without, with := map[string]float64{}, map[string]float64{}
	for b.Loop() {
		measure(without, false)
		run(applyCommand+" && kubectl wait --for=condition=Established crd/nodepools.karpenter.sh", nodePoolCRD)
		run(applyCommand, "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: p}, spec: {template: {metadata: {labels: {pool: empty}}}}}")
		measure(with, true)
		run("kubectl delete crd nodepools.karpenter.sh", "")
	}
	for unit := range without {
		b.ReportMetric(without[unit]/float64(b.N), unit+"-without")
		b.ReportMetric(with[unit]/without[unit], unit+"-ratio")
	}
}

// apiServerWork returns the CPU time of the API server, and the number of Events that it has decoded for lists. Both
// depend less on the load of the machine than the wall time does.
func apiServerWork(b *testing.B) map[string]float64 {
	metrics, err := shell(b.Context(), admin, "", "kubectl get --raw /metrics", "")
	if err != nil {
		b.Fatal(err)
	}

	work := map[string]float64{}
	for line := range strings.Lines(string(metrics)) {
		series, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch value, err := strconv.ParseFloat(text, 64); {
		case err != nil: // a comment
		case series == "process_cpu_seconds_total":
			work["apiserver-cpu-s"] = value
		case strings.HasPrefix(series, "apiserver_storage_list_evaluated_objects_total") && strings.Contains(series, `"events"`):
			work["events"] += value
		}
	}
	return work
}

// createEvents creates Events about Pods. Every tenth comes from Karpenter.
func createEvents(b *testing.B, namespace string, count int) {
	config, err := clientcmd.BuildConfigFromFlags("", cp.Kubeconfig())
	if err != nil {
		b.Fatal(err)
	}
	config.QPS = -1
	events := kubernetes.NewForConfigOrDie(config).CoreV1().Events(namespace)

	errs := make([]error, count)
	workqueue.ParallelizeUntil(b.Context(), 16, count, func(i int) {
		name := fmt.Sprint("web-", i)
		event := &corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Name: name}, LastTimestamp: metav1.Now(),
			InvolvedObject: corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: namespace, Name: name},
			Source:         corev1.EventSource{Component: "kubelet"}, Reason: "Pulled", Message: strings.Repeat("x", 100),
		}
		if i%10 == 0 {
			event.Source.Component, event.Reason = "karpenter", "Nominated"
		}
		_, errs[i] = events.Create(b.Context(), event, metav1.CreateOptions{})
	})
	if err := cmp.Or(errs...); err != nil {
		b.Fatal(err)
	}
}
