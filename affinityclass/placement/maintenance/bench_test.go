package maintenance_test

import (
	"fmt"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
)

const cityNodes, cityPods, cityOut = 5000, 50000, 20

// largeCluster returns nodes in three zones, with ten Pods per node from 2,000 applications. One
// application in ten has host anti-affinity and one has a zone spread. All have a
// PodDisruptionBudget.
func largeCluster() *testCluster {
	var s testCluster
	for i := range cityNodes {
		s.node(fmt.Sprintf("node-%05d", i), func(n *v1.Node) {
			n.Labels[v1.LabelTopologyZone] = "zone-" + strconv.Itoa(i%3)
			n.Status.Allocatable[v1.ResourceCPU] = resource.MustParse("16")
		})
	}
	for i := range cityPods {
		of := i % 2000
		app, matching := "app-"+strconv.Itoa(of), &metav1.LabelSelector{MatchLabels: map[string]string{"app": "app-" + strconv.Itoa(of)}}
		s.pod(app+"-"+strconv.Itoa(i), app, s.nodes[(i*7+i/cityNodes)%cityNodes].Name, "1", func(p *v1.Pod) {
			switch of % 10 {
			case 3:
				p.Spec.Affinity = &v1.Affinity{PodAntiAffinity: &v1.PodAntiAffinity{
					RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{{TopologyKey: v1.LabelHostname, LabelSelector: matching}},
				}}
			case 4:
				p.Spec.TopologySpreadConstraints = []v1.TopologySpreadConstraint{
					{TopologyKey: v1.LabelTopologyZone, MaxSkew: 5, WhenUnsatisfiable: v1.DoNotSchedule, LabelSelector: matching},
				}
			}
		})
	}
	for of := range 2000 {
		s.budget("app-"+strconv.Itoa(of), 1)
	}
	return &s
}

// BenchmarkMake plans the maintenance of 20 nodes in a cluster of 5,000 nodes and 50,000 Pods. The
// targets are 5 s on two cores, and 1 GiB for the cluster and the plan together.
func BenchmarkMake(b *testing.B) {
	s := largeCluster()
	var names []string
	for i := range cityOut {
		names = append(names, s.nodes[i*cityNodes/cityOut].Name)
	}
	q := s.ask(names...)
	b.ReportAllocs()
	start := cpuTime(b)
	var p *maintenance.Plan
	for b.Loop() {
		var err error
		if p, err = maintenance.Make(q); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric((cpuTime(b)-start).Seconds()/float64(b.N), "cpu-s/op")
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.Sys)/(1<<20), "MiB")
	b.ReportMetric(float64(p.Cost.Moves), "moves")
}

// cpuTime returns the CPU time of this process, which other processes do not affect.
func cpuTime(tb testing.TB) time.Duration {
	tb.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
