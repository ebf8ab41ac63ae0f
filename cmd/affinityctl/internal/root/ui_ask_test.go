package root_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/ui"
)

// Whoever can send a link to a user of the page can send it any number.
func TestThePageIsNotAskedForMorePodsThanItCanHold(t *testing.T) {
	t.Parallel()
	o := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: func(string) {}}
	o.Files = []string{clitest.PreviewSnapshot}
	const pod, many = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"containers":[{"name":"c"}]}}`, "Pods are too many to place at once"
	const deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"%s"},"spec":{"replicas":%d,"template":{"spec":{"containers":[{"name":"c"}]}}}}` + "\n---\n"
	for _, tt := range []struct{ name, replicas, manifest, want string }{
		{"few", "--replicas=3", pod, ""},
		{"copies of a Pod", "--replicas=1001", pod, "1001 " + many},
		{"by the manifest", "", fmt.Sprintf(deployment, "a", 1001), "Deployment a: 1001 " + many},
		{"Machines", "", `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"MachineSet","metadata":{"name":"m"},"spec":{"replicas":1001}}`, "MachineSet m: 1001 " + many},
		{"by several", "", fmt.Sprintf(deployment, "a", 600) + fmt.Sprintf(deployment, "b", 600), "1200 " + many},
	} {
		verb := []string{"preview", "--explain", "--filename=-"}
		if tt.replicas != "" {
			verb = append(verb, tt.replicas)
		}
		answer := o.Ask(t.Context(), ui.User{}, verb, tt.manifest)
		if (answer.Report != nil) != (tt.want == "") || !strings.Contains(answer.Error, tt.want) {
			t.Errorf("%s: %q", tt.name, answer.Error)
		}
	}
}

// With the race detector this also shows that no verb writes to what the page holds.
func TestWhatThePageHoldsIsAnsweredAsWhatIsRead(t *testing.T) {
	t.Parallel()
	for file, verbs := range map[string][]string{
		clitest.ShopSnapshot:  {"nodes --requests", "nodes node-a", "releases", "releases web -n shop", "classes", "tenants", "denials", "impact -f " + clitest.ChangeManifest},
		clitest.DrainSnapshot: {"drain n1", "maintain n1 n3", "preview --explain -f " + clitest.WebManifest},
	} {
		held := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: func(string) {}}
		held.Files = []string{file}
		cmd := &cobra.Command{}
		cmd.SetContext(t.Context())
		read := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: held.Say}
		read.Files = held.Files
		if err := held.Hold(cmd); err != nil {
			t.Fatal(err)
		}
		held.Files = []string{"/not/read/again"}
		said := func(by *root.UiOptions, verb string) string {
			answer := by.Ask(t.Context(), ui.User{}, strings.Fields(verb), "")
			text, err := json.MarshalIndent(answer.Report, "", " ")
			if err != nil || answer.Report == nil {
				t.Errorf("%s: %v: %s", verb, err, answer.Error)
			}
			return fmt.Sprint(answer.Code, string(text))
		}
		var asking sync.WaitGroup
		for _, verb := range append(verbs, verbs...) {
			asking.Go(func() {
				if diff := cmp.Diff(said(read, verb), said(held, verb)); diff != "" {
					t.Errorf("%s: read (-) and held (+):\n%s", verb, diff)
				}
			})
		}
		asking.Wait()
		for _, verb := range slices.Backward(verbs) { // each with what the one before was lent
			if diff := cmp.Diff(said(read, verb), said(held, verb)); diff != "" {
				t.Errorf("%s, alone: read (-) and held (+):\n%s", verb, diff)
			}
		}
	}
}

func TestQuestionsToThePageShareOnePlacement(t *testing.T) {
	t.Parallel()
	o, cmd := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: func(string) {}}, &cobra.Command{}
	o.Files = []string{clitest.DrainSnapshot}
	cmd.SetContext(t.Context())
	if err := o.Hold(cmd); err != nil {
		t.Fatal(err)
	}
	changes := func() uint64 {
		var loan feed.SnapshotLease
		defer loan.Return()
		loan.Take(o.Mirror)
		return loan.Placed.Generation()
	}
	before := changes()
	o.Ask(t.Context(), ui.User{}, []string{"maintain", "n1", "n3"}, "")
	if changes() <= before { // a plan sets its nodes as they will be, and back
		t.Error("the plan was made of another placement, or that was not returned")
	}
}

func TestNothingIsLeftOfAQuestionToThePage(t *testing.T) {
	o := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: func(string) {}}
	o.Files = []string{clitest.PreviewSnapshot}
	answer := weak.Make(o.Ask(t.Context(), ui.User{}, []string{"nodes"}, "").Report.(*nodes.Report))
	if runtime.GC(); answer.Value() != nil {
		t.Error("the verb is still held, with its answer")
	}
}

func TestAChangeOfOneKindDoesNotHideThatAnotherIsNotWatched(t *testing.T) {
	t.Parallel()
	var told []error
	tell, refused := root.Together(func(_ time.Time, err error) { told = append(told, err) }), errors.New("forbidden")
	tell("nodes", time.Now(), refused)
	tell("pods", time.Now(), nil)
	tell("nodes", time.Now(), nil)
	if !slices.Equal(told, []error{refused, refused, nil}) {
		t.Errorf("told %v", told)
	}
}

// A form has a MiB, and behind a proxy it is read before any right is asked for.
func TestATextThatThePageIsGivenStandsForLittleMore(t *testing.T) {
	t.Parallel()
	o := &root.UiOptions{Flags: cmdutil.NewFlags(), Say: func(string) {}}
	o.Files = []string{clitest.PreviewSnapshot}
	const node = "{apiVersion: v1, kind: Node, metadata: {name: node-a, labels: {a: b}}}\n"
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	if _, err := io.WriteString(packer, node); errors.Join(err, packer.Close()) != nil {
		t.Fatal(err)
	}
	var repeated string
	for i := range 8 {
		repeated += fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: n%d}, spec: {podCIDRs: [&a %s%s]}}\n---\n", i, strings.Repeat("a", 8000), strings.Repeat(", *a", 100))
	}
	pod := func(more string) string {
		return `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"containers":[{"name":"c","args":[` + more + `"a"]}]}}`
	}
	impact, preview := []string{"impact", "--filename=-"}, []string{"preview", "--filename=-", "--replicas=100"}
	for _, tt := range []struct {
		name       string
		verb       []string
		text, want string
	}{
		{"a node", impact, node, ""},
		{"gzip", impact, packed.String(), "standard input"},
		{"aliases in many documents", impact, repeated, "stands for more than"},
		{"many values", impact, "{apiVersion: v1, kind: Node, metadata: {name: a}, spec: {podCIDRs: [a" + strings.Repeat(",a", 40_000) + "]}}", "values"},
		{"copies", preview, pod(""), ""},
		{"copies of many values", preview, pod(strings.Repeat(`"a",`, 1500)), "too many to place at once"},
		{"copies of a long one", preview, pod(`"` + strings.Repeat("a", 300<<10) + `",`), "too many to place at once"},
	} {
		answer := o.Ask(t.Context(), ui.User{}, tt.verb, tt.text)
		if (answer.Report != nil) != (tt.want == "") || !strings.Contains(answer.Error, tt.want) {
			t.Errorf("%s: answered %t, %.200q", tt.name, answer.Report != nil, answer.Error)
		}
	}
}

func TestAllAccountsOfATenantHaveOneShareOfThePage(t *testing.T) {
	t.Parallel()
	cluster := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview","status":{"userInfo":{"username":%q}}}`, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	}))
	defer cluster.Close()
	o, ui := &root.UiOptions{Flags: cmdutil.NewFlags(), Proxied: true}, root.NewUI()
	if err := ui.ParseFlags([]string{"--server=" + cluster.URL, "--insecure-skip-tls-verify", "--cache-dir=" + t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	ui.Flags().Visit(func(flag *pflag.Flag) { o.Set = append(o.Set, flag) })
	for user, want := range map[string]string{
		"jane": "user jane", "system:serviceaccount:shop:a": "accounts of shop", "system:serviceaccount:tenant-acme-lab:b": "accounts of tenant-acme",
	} {
		if share, err := o.Share(t.Context(), user); share != want || err != nil {
			t.Errorf("%s: %q, %v", user, share, err)
		}
	}
}

// To read 1e-99999999 takes a minute, and nothing ends it.
func TestThePageIsGivenNoQuantityThatTakesLongToRead(t *testing.T) {
	t.Parallel()
	const pod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"overhead":{"cpu":%s}}}`
	for quantity, refused := range map[string]bool{
		`"1e3"`: false, `"500m"`: false, `"1e-99999999"`: true, `" 1E\u002d99999999 "`: true, `1e-99999999`: true, `"1e99999999"`: true, `"` + strings.Repeat("1", 700_000) + `m"`: true,
	} {
		if err := root.Modest(fmt.Sprintf(pod, quantity)); (err != nil) != refused {
			t.Errorf("%.30s: %.300v", quantity, err)
		}
	}
}

func TestNoUserOfThePageWritesItsLog(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	root.Teller(&log)("read namespace a\nerror: \x1b[2J" + strings.Repeat("a", 60<<10))
	if said := log.String(); strings.Count(said, "\n") != 1 || strings.Contains(said, "\x1b") || len(said) > 2<<10 {
		t.Errorf("%d bytes: %.60q", len(said), said)
	}
}
