package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/page"
)

// Whoever can send a link to a user of the page can send it any number.
func TestThePageIsNotAskedForMorePodsThanItCanHold(t *testing.T) {
	o := &uiOptions{commonFlags: newFlags(), say: func(string) {}}
	o.files = []string{dump}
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
		answer := o.Ask(t.Context(), page.User{}, verb, tt.manifest)
		if (answer.Report != nil) != (tt.want == "") || !strings.Contains(answer.Error, tt.want) {
			t.Errorf("%s: %q", tt.name, answer.Error)
		}
	}
}

// With the race detector this also shows that no verb writes to what the page holds.
func TestWhatThePageHoldsIsAnsweredAsWhatIsRead(t *testing.T) {
	for file, verbs := range map[string][]string{
		shop:      {"nodes --requests", "nodes node-a", "releases", "releases web -n shop", "classes", "tenants", "denials", "impact -f " + change},
		drainDump: {"drain n1", "maintain n1 n3", "preview --explain -f " + web},
	} {
		held := &uiOptions{commonFlags: newFlags(), say: func(string) {}}
		held.files = []string{file}
		cmd := &cobra.Command{}
		cmd.SetContext(t.Context())
		read := &uiOptions{commonFlags: newFlags(), say: held.say}
		read.files = held.files
		if err := held.hold(cmd); err != nil {
			t.Fatal(err)
		}
		held.files = []string{"/not/read/again"}
		said := func(by *uiOptions, verb string) string {
			answer := by.Ask(t.Context(), page.User{}, strings.Fields(verb), "")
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
	o, cmd := &uiOptions{commonFlags: newFlags(), say: func(string) {}}, &cobra.Command{}
	o.files = []string{drainDump}
	cmd.SetContext(t.Context())
	if err := o.hold(cmd); err != nil {
		t.Fatal(err)
	}
	changes := func() uint64 {
		var loan feed.Loan
		defer loan.Return()
		loan.Take(o.mirror)
		return loan.Placed.Generation()
	}
	before := changes()
	o.Ask(t.Context(), page.User{}, []string{"maintain", "n1", "n3"}, "")
	if changes() <= before { // a plan sets its nodes as they will be, and back
		t.Error("the plan was made of another placement, or that was not returned")
	}
}

func TestNothingIsLeftOfAQuestionToThePage(t *testing.T) {
	o := &uiOptions{commonFlags: newFlags(), say: func(string) {}}
	o.files = []string{dump}
	answer := weak.Make(o.Ask(t.Context(), page.User{}, []string{"nodes"}, "").Report.(*nodeList))
	if runtime.GC(); answer.Value() != nil {
		t.Error("the verb is still held, with its answer")
	}
}

func TestAChangeOfOneKindDoesNotHideThatAnotherIsNotWatched(t *testing.T) {
	var told []error
	tell, refused := together(func(_ time.Time, err error) { told = append(told, err) }), errors.New("forbidden")
	tell("nodes", time.Now(), refused)
	tell("pods", time.Now(), nil)
	tell("nodes", time.Now(), nil)
	if !slices.Equal(told, []error{refused, refused, nil}) {
		t.Errorf("told %v", told)
	}
}
