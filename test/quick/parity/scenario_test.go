package parity_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

type object = map[string]any

// scenario is a cluster state and the cases to evaluate in it.
type scenario struct {
	name       string
	flags      []string      // change the default installation, for both the server and the commands
	kinds      []chains.Kind // served by the API server in addition to the default kinds
	objects    []object      // in creation order
	cases      []*testCase
	withStatus bool // also run status
	// fault makes API requests fail after the server's State is loaded. It may also mark kinds as
	// unread in the State.
	fault func(*apiserver.Server, *state.State)
}

// testCase is an object to evaluate and its creator.
type testCase struct {
	about        string // the topic, which selects rows in the table of differences
	object       object
	creator      string // username; empty for a user that no exemption names
	passCreator  bool   // pass the creator to the commands with --creator
	applier      string // passed with --creator instead; it applies a workload, and does not create its Pods
	groups       []string
	skipMutation bool     // skip the mutating webhooks
	fields       []string // expected field paths of the violations in an operator resource
}

// creatorFlag returns the value of --creator for the case, or "".
func (a *testCase) creatorFlag() string {
	if a.passCreator {
		return a.creator
	}
	return a.applier
}

// key identifies an evaluated object.
type key struct{ Kind, Namespace, Name string }

func (a *testCase) key() key {
	meta := a.object["metadata"].(object)
	namespace, _ := meta["namespace"].(string)
	return key{a.object["kind"].(string), namespace, meta["name"].(string)}
}

func (a *testCase) groupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(a.object["apiVersion"].(string), a.object["kind"].(string)).GroupKind()
}

// producesPods reports whether the object is a Pod or has Pod templates.
func (a *testCase) producesPods() bool {
	group := a.groupKind()
	return group != state.AffinityClass && group != state.HelmRelease && group.Group != state.Tenant.Group
}

func (a *testCase) text() string {
	text, err := yaml.Marshal(a.object)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// evaluation is the server's outcome for a case, or for one of the Pods that the case produces.
type evaluation struct {
	testCase *testCase
	key      key
	path     string // path of the template; empty for a Pod
	server   outcome
}

// pods returns the Pods that a controller would create from the object, and the paths of their
// templates.
func (a *testCase) pods(t *testing.T) (paths []string, pods []object) {
	t.Helper()
	text := marshal(t, a.object)
	if a.groupKind() == state.Pod {
		return []string{""}, []object{a.object}
	}
	found, ok, err := workload.Find(a.groupKind(), text)
	templates := []workload.Fragments{{Template: found}}
	if err == nil && !ok {
		templates, ok, err = workload.Operators().Find(a.groupKind(), text)
	}
	if err != nil || !ok {
		t.Fatalf("%v has no Pod template: %v", a.key(), err)
	}
	meta := a.object["metadata"].(object)
	for i := range templates {
		pod := object{}
		if err := json.Unmarshal(templates[i].JSON, &pod); err != nil {
			t.Fatal(err)
		}
		own, _ := pod["metadata"].(object)
		obj := object{"name": meta["name"], "namespace": meta["namespace"], "ownerReferences": []any{object{
			"apiVersion": a.object["apiVersion"], "kind": a.object["kind"], "name": meta["name"], "uid": meta["uid"], "controller": true}}}
		for _, field := range []string{"labels", "annotations"} {
			if own[field] != nil {
				obj[field] = own[field]
			}
		}
		pod["apiVersion"], pod["kind"], pod["metadata"] = "v1", "Pod", obj
		paths, pods = append(paths, templates[i].Path), append(pods, pod)
	}
	return paths, pods
}

// chartFlags are the flags that the chart's default values give the server. The commands assume them.
var chartFlags = []string{"--platform-all=standard", "--platform-inject", "--reserved-nodes=deny"}

// withoutInjection returns the flags of a scenario whose Pods must reach validation as they are written.
func withoutInjection() []string { return []string{"--platform-inject=false"} }

// options parses the chart's flags and then the scenario's, in the same way as the server.
func (w *scenario) options(t *testing.T) state.Options {
	t.Helper()
	var options state.Options
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	options.AddRules(flags)
	if err := flags.Parse(slices.Concat(chartFlags, w.flags)); err != nil {
		t.Fatal(err)
	}
	return options
}

// run evaluates every case with the server and compares each command with it.
func (w *scenario) run(t *testing.T, tally *tally) {
	server := newServer(t, w)
	var all []*evaluation
	for _, a := range w.cases {
		all = append(all, server.evaluate(t, a)...)
	}
	for _, j := range all {
		tally.countCase(&j.server)
	}
	w.compareWorkloadWebhook(t, server, all, tally)
	w.compareCheck(t, server, all, tally)
	w.compareWhyFile(t, server, all, tally)
	for _, j := range all { // the other commands read stored objects
		if ungated, gated := server.removeGates(t, j.testCase); gated {
			j.server = ungated
		}
	}
	w.compareWhyStored(t, server, all, tally)
	w.compareAudit(t, server, all, tally)
	w.comparePreview(t, server, all, tally)
	if w.withStatus {
		w.compareStatus(t, server, all, tally)
	}
}

func marshal(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// parseYAML decodes one object from each YAML document.
func parseYAML(documents ...string) []object {
	var all []object
	for _, document := range documents {
		o := object{}
		if err := yaml.UnmarshalStrict([]byte(document), &o); err != nil {
			panic(document + ": " + err.Error()) // a bug in the corpus
		}
		all = append(all, o)
	}
	return all
}
