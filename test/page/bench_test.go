package page

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/platform"
)

var largeViews = []string{
	"/", "/namespaces", "/nodes", "/nodes?class=zone-1&sort=cpu", "/nodes?selector=kubernetes.io/os%3Dlinux&page=7", "/applications", "/applications?class=zone-2",
	"/applications/space-7/app-7", "/nodes/node-7", "/classes", "/classes/zone-3", "/tenants", "/denials", "/drain", "/drain?node=node-7",
	previewOf("search", 6), "/impact?what=label&of=node-7&to=topology.kubernetes.io/zone%3Dzone-1",
	"/impact?what=class&of=zone-1&to=topology.kubernetes.io/zone%3Dzone-1,a%3Db", "/impact?what=mode&of=space-7&to=warn",
}

func previewOf(name string, cpu int) string {
	return "/preview?manifest=" + url.QueryEscape(strings.NewReplacer("region: fra", "zone: zone-1", "search", name, `"6"`, fmt.Sprint(cpu)).Replace(previewManifest))
}

// longVisit is a long browsing session in which every request is different. With this many nodes,
// the UI previews at most 20 Pods.
var longVisit = []struct {
	name  string
	times int
	path  func(n int) string
}{
	{"a drain", 32, func(n int) string { return fmt.Sprint("/drain?node=node-", 100+n) }},
	{"a plan of three nodes", 3, func(n int) string { return fmt.Sprintf("/drain?node=node-1%[1]d,node-2%[1]d,node-3%[1]d", n) }},
	{"a class", 4, func(n int) string {
		return fmt.Sprint("/impact?what=class&of=zone-1&to=topology.kubernetes.io/zone%3Dzone-1,a%3D", n)
	}},
	{"20 Pods that fit", 3, func(n int) string { return previewOf(fmt.Sprint("small-", n), 6) + "&replicas=20" }},
	{"20 Pods that fit nowhere", 3, func(n int) string { return previewOf(fmt.Sprint("large-", n), 60) + "&replicas=20" }},
}

// BenchmarkLargeCluster measures each view with 5,000 nodes and 50,000 Pods, on a real API server
// and on a snapshot. It compares the times with kubectl get for the same objects.
func BenchmarkLargeCluster(b *testing.B) {
	p := serveLargeCluster(b)
	began := time.Now()
	kubectl(b, p.ControlPlane.Kubeconfig(), "get", "nodes,pods", "-A")
	listed := time.Since(began)
	fmt.Printf("kubectl get nodes,pods -A: %.1f s\n", listed.Seconds())
	dump := writeSnapshot(b, p.ControlPlane.Kubeconfig())
	for _, from := range [][]string{{"--kubeconfig", p.ControlPlane.Kubeconfig()}, {"--snapshot", dump}} {
		var all measurements
		for round := range largeRounds {
			b.Run(fmt.Sprint(from[0], round), func(b *testing.B) { all.measureRound(b, p, from) })
		}
		all.print(from[0], listed)
	}
}

// largeRounds is how often the UI is restarted and measured. Single measurements vary by about 50%.
const largeRounds = 5

// measurements holds the values of each round, by name.
type measurements struct {
	names []string
	of    map[string][]float64
}

func (f *measurements) add(name string, value float64) {
	if f.of == nil {
		f.of = map[string][]float64{}
	}
	if f.of[name] == nil {
		f.names = append(f.names, name)
	}
	f.of[name] = append(f.of[name], value)
}

func (f *measurements) measureRound(b *testing.B, p *platform.Platform, from []string) {
	began, before := time.Now(), stealTime(b)
	defer func() {
		f.add("CPU steal time, share", float64(stealTime(b)-before)/float64(time.Since(began)))
	}()
	at, pid := startUIProcess(b, from...)
	f.add("open after, s", time.Since(began).Seconds())
	tab := openTab(b, screens[0])
	base, token, _ := strings.Cut(at, "/?")
	largest := 0.0
	for i, path := range largeViews {
		if i == 0 {
			path += "?" + token
		}
		paint, size := firstPaint(b, tab, base+path)
		f.add(largeViews[i], paint)
		largest = max(largest, size/1024)
	}
	f.add("largest resident set, MiB", peakMemory(b, pid))
	for _, view := range longVisit {
		for n := range view.times {
			paint, size := firstPaint(b, tab, base+view.path(n))
			f.add("/ and then "+view.name, paint)
			largest = max(largest, size/1024)
		}
	}
	f.add("largest resident set after a long visit, MiB", peakMemory(b, pid))
	f.add("largest response, KiB", largest)
	if from[0] == "--kubeconfig" {
		do(b, tab, chromedp.Navigate(base+"/nodes"))
		f.add("a change is seen after, s", measureLiveUpdate(b, tab, p).Seconds())
		do(b, tab, chromedp.Navigate("about:blank"))
		kubectl(b, p.ControlPlane.Kubeconfig(), "delete", "node", "added")
	}
}

func (f *measurements) print(from string, kubectl time.Duration) {
	fmt.Printf("%s: min, median and max of %d rounds; for views, first paint in s and the median as a ratio to kubectl get\n", from, largeRounds)
	for _, name := range f.names {
		values := slices.Sorted(slices.Values(f.of[name]))
		median := values[len(values)/2]
		fmt.Printf("  %-50.50s %6.2f %6.2f %6.2f", name, values[0], median, values[len(values)-1])
		if strings.HasPrefix(name, "/") {
			fmt.Printf(" %6.3f", median/kubectl.Seconds())
		}
		fmt.Println()
	}
}

// firstPaint loads a view, and returns the time to its first paint in seconds and its size in bytes.
func firstPaint(b testing.TB, tab context.Context, address string) (seconds, size float64) {
	b.Helper()
	do(b, tab, chromedp.Navigate(address))
	found := evaluate[[]float64](b, tab, `new Promise(done => new PerformanceObserver(paints => {
		const page = performance.getEntriesByType("navigation")[0];
		done([paints.getEntries().at(-1).startTime / 1000, page.decodedBodySize, page.responseStatus]);
	}).observe({type: "paint", buffered: true}))`)
	if found[2] != http.StatusOK {
		b.Errorf("%s: %s", address, pageText(b, tab))
	}
	return found[0], found[1]
}

// peakMemory returns the peak resident size of a process in MiB.
func peakMemory(b *testing.B, pid int) (mib float64) {
	b.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, after, _ := strings.Cut(string(status), "VmHWM:")
	if _, unread := fmt.Sscan(after, &mib); err != nil || unread != nil {
		b.Fatal(err, unread)
	}
	return mib / 1024
}

// stealTime returns the average steal time per CPU. If it grows much during a round, the times are
// unreliable.
func stealTime(b *testing.B) time.Duration {
	b.Helper()
	const field, tick = 8, 10 * time.Millisecond // Source: proc_stat(5).
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		b.Fatal(err)
	}
	ticks, err := strconv.Atoi(strings.Fields(string(stat))[field])
	if err != nil {
		b.Fatal(err)
	}
	return time.Duration(ticks) * tick / time.Duration(runtime.NumCPU())
}
