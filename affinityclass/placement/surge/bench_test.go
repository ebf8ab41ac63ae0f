package surge_test

import (
	"fmt"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

const benchNodes, benchPods = 1000, 30000

// largeCluster returns a cluster of 1,000 nodes in three zones, with 30,000 Pods from 500 applications. One
// application in ten has host anti-affinity and one has a zone spread. The first node has 100 Pods
// from 50 applications. Most other nodes have room for all of them and are therefore evaluated.
func largeCluster() (*placement.Snapshot, *surge.Survey) {
	s, survey := placement.NewSnapshot(), surge.NewSurvey(hostName(0))
	for i := range benchNodes {
		n := node(hostName(i), label(zoneKey, "zone-"+strconv.Itoa(i%3)), has(cpu, "16"), has(memory, "64Gi"), has(v1.ResourcePods, "250"))
		s.SetNode(n)
		survey.AddNode(n)
	}
	for i := range benchPods {
		p := largeClusterPod(i)
		s.SetPod(p)
		survey.AddPod(p)
	}
	return s, survey
}

func hostName(i int) string { return fmt.Sprintf("node-%05d", i) }

func largeClusterPod(i int) *v1.Pod {
	at, kind := hostName(1+(i*7+i/benchNodes)%(benchNodes-1)), i%500
	if i < 100 {
		at, kind = hostName(0), i%50
	}
	name := "app-" + strconv.Itoa(kind)
	p := pod(name+"-7d9f8c6b5-"+strconv.Itoa(i), app(name), on(at), asks(cpu, strconv.Itoa(100+i%5)+"m"), asks(memory, "256Mi"))
	switch {
	case i >= 100 && kind%10 == 3:
		apart(name, host)(p)
	case kind%10 == 4:
		spreads(name, zoneKey, 5)(p)
	}
	return p
}

// plain returns 100 requests without Pod affinity.
func plain(tb testing.TB) []*placement.Request {
	tb.Helper()
	var all []*placement.Request
	for i := range 100 {
		r, err := placement.FromPod(pod("plain-"+strconv.Itoa(i), asks(cpu, "100m"), asks(memory, "256Mi")))
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// BenchmarkAuditAgainstPreviews reports the time to audit a drain of 100 Pods, divided by the time
// for 100 plain previews. The target is 3.
func BenchmarkAuditAgainstPreviews(b *testing.B) {
	s, survey := largeCluster()
	requests := plain(b)
	var previews, audit time.Duration
	turn := 0
	for b.Loop() { // alternate and keep the fastest run, to reduce noise
		previews = least(turn, previews, measureCPUTime(func() {
			for _, r := range requests {
				s.Preview(r, placement.Options{})
			}
		}))
		var report *surge.Report
		audit = least(turn, audit, measureCPUTime(func() { report = ask(b, s, survey, surge.DrainSized) }))
		if len(report.Leaving) != 100 || len(report.Hosts) < benchNodes/2 {
			b.Fatalf("%d Pods leave, %d hosts are evaluated", len(report.Leaving), len(report.Hosts))
		}
		turn++
	}
	b.ReportMetric(float64(audit)/float64(previews), "audit/100-previews")
}

func least(turn int, so, now time.Duration) time.Duration {
	if turn == 0 {
		return now
	}
	return min(so, now)
}

// measureCPUTime returns the CPU time that work takes, which other processes do not affect.
func measureCPUTime(work func()) time.Duration {
	runtime.GC()
	start := cpuTime()
	work()
	return cpuTime() - start
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func ask(tb testing.TB, s *placement.Snapshot, survey *surge.Survey, mode surge.Mode) *surge.Report {
	tb.Helper()
	report, err := surge.Audit(&surge.Question{Snapshot: s, Survey: survey, Mode: mode, Placeholder: surge.Placeholder{Namespace: "default", Image: "pause"}})
	if err != nil {
		tb.Fatal(err)
	}
	return report
}

func BenchmarkAudit(b *testing.B) {
	s, survey := largeCluster()
	b.ReportAllocs()
	for b.Loop() {
		ask(b, s, survey, surge.DrainSized)
	}
}

func BenchmarkHundredPreviews(b *testing.B) {
	s, _ := largeCluster()
	requests := plain(b)
	b.ReportAllocs()
	for b.Loop() {
		for _, r := range requests {
			s.Preview(r, placement.Options{})
		}
	}
}
