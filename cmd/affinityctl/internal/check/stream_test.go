package check_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
)

// What stands last in a stream, and counts for all of it.
const (
	namespaceThatWarns = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: shop\n  labels:\n    affinity.cozystack.io/enforce: warn\n"
	exemption          = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityExemption\nmetadata:\n  name: night\nspec:\n  usernames: [\"system:serviceaccount:ops:night\"]\n  reason: it moves itself\n"
	release            = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata:\n  name: web\n  namespace: shop\nspec:\n  values:\n    affinityClass: dc1\n"
	ofRelease          = "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: of-release\n  namespace: shop\n  labels:\n    helm.toolkit.fluxcd.io/name: web\n    helm.toolkit.fluxcd.io/namespace: shop\nspec:\n  template:\n    spec:\n      nodeSelector: {}\n"
	slip               = "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: slip\nspec:\n  template:\n    spec:\n      nodeSelektor: {}\n"
	owned              = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: owned\n  ownerReferences:\n  - apiVersion: apps/v1\n    kind: ReplicaSet\n    name: web\n    uid: \"1\"\n"
)

func streamed(t *testing.T, text, class string, to check.Teller) (*check.Report, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "stream.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	in := check.Input{Class: class, Kinds: check.NewKinds(workload.Operators(), false)}
	source, paths := files.Source{Namespace: "default"}, []string{file}
	stream, err := in.NewStream(t.Context(), source, paths)
	if err != nil {
		return nil, err
	}
	return stream.Run(t.Context(), source, paths, to)
}

// TestAStreamIsJudgedAsIfAllWereThere holds what is said of objects as they are read to what is
// said of them when all are held.
func TestAStreamIsJudgedAsIfAllWereThere(t *testing.T) {
	some := string(largeInput(20)) + "---\n"
	for name, test := range map[string]struct{ class, text string }{
		"a class, a namespace and an exemption that come last": {"dc1", slip + "---\n" + some + namespaceThatWarns + "---\n" + exemption},
		"of another stream's namespace":                        {"dc1", some + strings.ReplaceAll(namespaceThatWarns, "shop", "other")},
		"a release that comes last":                            {"", ofRelease + "---\n" + some + release},
		"in JSON, in a List and with quotes": {"dc1", some + `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop","labels":{"affinity.cozystack.io/enforce":"warn"}}}` +
			"\n---\napiVersion: v1\nkind: List\nitems:\n- apiVersion: cozystack.io/v1alpha1\n  kind: \"AffinityExemption\"\n" + "  metadata: {name: night}\n  spec: {usernames: [a], reason: b}\n"},
		"lines that end as on Windows": {"dc1", strings.ReplaceAll(some+namespaceThatWarns, "\n", "\r\n")},
	} {
		t.Run(name, func(t *testing.T) {
			var told check.Kept
			got, err := streamed(t, test.text, test.class, &told)
			if err != nil {
				t.Fatal(err)
			}
			got.Results = told
			file := got.Results[0].Source.File
			if err := os.WriteFile(file, []byte(test.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(judgeFor(t, test.class, []string{file}), got); diff != "" {
				t.Errorf("held (-), streamed (+):\n%s", diff)
			}
			if got.Summary.Warned+got.Summary.NotGoverned+got.Summary.Denied == 0 {
				t.Errorf("%+v", got.Summary)
			}
		})
	}
}

// told cannot be taken back.
type told struct{ check.Kept }

func (t *told) Told() int { return len(t.Kept) }

func TestWhatRestsOnOtherObjectsIsHeld(t *testing.T) {
	hidden := strings.Replace(namespaceThatWarns, "kind: Namespace", `"k\x69nd": "N\x61mespace"`, 1)
	for name, text := range map[string]string{"an owner": owned, "values of others": release + "  valuesFrom:\n  - kind: ConfigMap\n    name: web\n", "a kind in disguise": hidden} {
		var kept check.Kept
		if _, err := streamed(t, string(largeInput(5))+"---\n"+text, "dc1", &kept); !errors.Is(err, check.ErrHeld) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := streamed(t, string(largeInput(5))+"---\n"+hidden, "dc1", &told{}); err == nil || errors.Is(err, check.ErrHeld) || !strings.Contains(err.Error(), "document 7, line ") {
		t.Errorf("what was told is wrong, and the error is %v", err)
	}
}

// watched measures what is live when the last result is told.
type watched struct {
	n    int
	live uint64
}

func (w *watched) Told() int { return 0 }

func (w *watched) Tell(results []check.Result) error {
	if w.n += len(results); w.n == 800 {
		w.live = liveHeap()
	}
	return nil
}

func TestAStreamIsNotHeld(t *testing.T) {
	text := string(largeInput(1000))
	before := liveHeap()
	var to watched
	if _, err := streamed(t, text, "dc1", &to); err != nil {
		t.Fatal(err)
	}
	runtime.KeepAlive(text)
	if held := int64(to.live) - int64(before); to.live == 0 || held > 3<<20 {
		t.Errorf("%d results, and %d bytes are held of %d", to.n, held, len(text))
	}
}

func TestRowsComeInTheirOrder(t *testing.T) {
	var out bytes.Buffer
	rows := check.NewRows(&out)
	whole := checkFiles(t, writeLarge(t, 300))
	for i := range whole.Results {
		if err := rows.Tell(whole.Results[i : i+1]); err != nil {
			t.Fatal(err)
		}
		if i == 100 {
			break
		}
	}
	if rows.Told() == 0 || rows.Told() > 101 {
		t.Fatalf("%d were told of 101", rows.Told())
	}
	want := strings.Fields(whole.Text(0))
	if err := rows.Rest(whole); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, strings.Fields(out.String()+whole.Text(0))); diff != "" {
		t.Errorf("at once (-), in parts (+):\n%s", diff)
	}
}

func writeLarge(t *testing.T, n int) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "large.yaml")
	if err := os.WriteFile(file, largeInput(n), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{file}
}

func judgeFor(t *testing.T, class string, paths []string) *check.Report {
	t.Helper()
	kinds := check.NewKinds(workload.Operators(), false)
	items, err := files.Parallel(files.Source{Namespace: "default"}, paths, files.Work[check.Item]{Reduce: kinds.Item, Number: (*check.Item).Number})
	if err != nil {
		t.Fatal(err)
	}
	report, err := check.Run(context.Background(), check.Input{Items: items, Class: class, Kinds: kinds})
	if err != nil {
		t.Fatal(err)
	}
	return report
}
