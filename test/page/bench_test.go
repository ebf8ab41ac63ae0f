package page

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

var largeViews = []string{
	"/nodes", "/nodes?class=zone-1&sort=cpu", "/nodes?selector=kubernetes.io/os%3Dlinux&page=7", "/applications", "/applications?class=zone-2",
	"/applications/space-7/app-7", "/nodes/node-7", "/classes", "/classes/zone-3", "/tenants", "/denials", "/drain", "/drain?node=node-7",
	"/preview?manifest=" + url.QueryEscape(strings.ReplaceAll(asked, "region: fra", "zone: zone-1")), "/impact?what=label&of=node-7&to=topology.kubernetes.io/zone%3Dzone-1",
	"/impact?what=class&of=zone-1&to=topology.kubernetes.io/zone%3Dzone-1,a%3Db", "/impact?what=mode&of=space-7&to=warn",
}

// BenchmarkLargeCluster looks at each view of 5,000 nodes and 50,000 Pods once, on a real API
// server and on its dump, beside kubectl get of the same.
func BenchmarkLargeCluster(b *testing.B) {
	p := large(b)
	began := time.Now()
	kubectl(b, p.ControlPlane.Kubeconfig(), "get", "nodes,pods", "-A")
	listed := time.Since(began)
	fmt.Printf("kubectl get nodes,pods -A: %.1f s\n", listed.Seconds())
	dump := dumpOf(b, p.ControlPlane.Kubeconfig())
	whole, placed := stateSize(b, dump, state.Node, state.Pod, state.HelmRelease), stateSize(b, dump)
	fmt.Printf("a State of it: %.0f MiB with nodes, Pods and releases whole, as the verbs of the page read them; %.0f MiB without\n", whole, placed)
	for _, from := range [][]string{{"--kubeconfig", p.ControlPlane.Kubeconfig()}, {"--snapshot", dump}} {
		began := time.Now()
		at, pid := start(b, from...)
		fmt.Printf("%s: open after %.1f s\n", from[0], time.Since(began).Seconds())
		tab := open(b, screens[0])
		base, token, _ := strings.Cut(at, "/?")
		for i, path := range largeViews {
			if i == 0 {
				path += "?" + token
			}
			paint, size := painted(b, tab, base+path)
			fmt.Printf("  %-50.50s first paint %.2f s, %.2f of kubectl's time, %3.0f KiB\n", largeViews[i], paint, paint/listed.Seconds(), size/1024)
		}
		peak := resident(b, pid)
		fmt.Printf("  largest resident set %.0f MiB, %.2f of the State\n", peak, peak/whole)
		if from[0] == "--kubeconfig" {
			do(b, tab, chromedp.Navigate(base+"/nodes"))
			fmt.Printf("  a change is seen after %.1f s\n", changeIsSeen(b, tab, p).Seconds())
			do(b, tab, chromedp.Navigate("about:blank"))
		}
	}
}

// painted is when the browser first showed something of a view, in seconds, and its bytes.
func painted(b testing.TB, tab context.Context, address string) (seconds, size float64) {
	b.Helper()
	do(b, tab, chromedp.Navigate(address))
	found := value[[]float64](b, tab, `new Promise(done => new PerformanceObserver(paints => {
		const page = performance.getEntriesByType("navigation")[0];
		done([paints.getEntries().at(-1).startTime / 1000, page.decodedBodySize, page.responseStatus]);
	}).observe({type: "paint", buffered: true}))`)
	if found[2] != http.StatusOK {
		b.Errorf("%s: %s", address, shown(b, tab))
	}
	return found[0], found[1]
}

// stateSize is what a State of a dump takes, in MiB.
func stateSize(b *testing.B, dump string, whole ...schema.GroupKind) float64 {
	b.Helper()
	inUse := func() float64 {
		var memory runtime.MemStats
		runtime.GC()
		runtime.GC() // of what pools had
		runtime.ReadMemStats(&memory)
		return float64(memory.HeapAlloc) / (1 << 20)
	}
	before, read := inUse(), state.New(state.Options{Whole: whole})
	defer runtime.KeepAlive(read)
	if err := (feed.Source{}).Each([]string{dump}, feed.NewFiles(read).Add); err != nil {
		b.Fatal(err)
	}
	return inUse() - before
}

// resident is the most that a process has held, in MiB.
func resident(b *testing.B, pid int) (mib float64) {
	b.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, after, _ := strings.Cut(string(status), "VmHWM:")
	if _, unread := fmt.Sscan(after, &mib); err != nil || unread != nil {
		b.Fatal(err, unread)
	}
	return mib / 1024
}
