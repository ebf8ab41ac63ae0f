package cmd_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// edgeAgent describes a DaemonSet that has one Pod on a tainted node, and an injected toleration.
type edgeAgent struct {
	own      string // the tolerations of its manifest, with a trailing comma
	injected string // in JSON
	metadata string
	taint    string
	hasNoPod bool
}

func (a edgeAgent) cluster(namespaceLabels string) string {
	injected := cmp.Or(a.injected, `{"key":"edge","operator":"Exists"}`)
	record := `annotations: {affinity.cozystack.io/class: edge, affinity.cozystack.io/injected: '{"classes":["edge"],"nodeSelector":{"pool":"edge"},"tolerations":[` + injected + `]}'}`
	spec := "nodeSelector: {pool: edge}, tolerations: [" + a.own + injected + "]"

	objects := []string{
		"{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: edge}}, spec: {taints: [" + cmp.Or(a.taint, "{key: edge, value: 'true', effect: NoSchedule}") + "]}}",
		clitest.Class("edge", "nodeSelector: {pool: edge}, tolerations: ["+injected+"]"),
		clitest.Object("apps/v1", "DaemonSet", "agent", a.metadata, fmt.Sprintf("spec: {template: {metadata: {%s}, spec: {%s}}}", record, spec)),
	}
	if !a.hasNoPod {
		objects = append(objects, clitest.Object("v1", "Pod", "agent-a", record+", "+clitest.OwnedBy("apps/v1", "DaemonSet", "agent"), "spec: {nodeName: n3, "+spec+"}"))
	}
	return clitest.TwoZones(namespaceLabels, "", objects...)
}

func TestAdopt_UndoFindsDaemonSetsThatLosePods(t *testing.T) {
	t.Parallel()
	const (
		own         = "{key: own, operator: Exists},"
		toCopy      = `{key: "edge", value: "true", effect: NoSchedule}`
		lastApplied = `annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"template":{"spec":{%s}}}}'}`
		managed     = `managedFields: [{manager: a, operation: %s, fieldsV1: {"f:spec": {"f:template": {"f:spec": {"f:tolerations": {}}}}}}]`
	)
	for name, test := range map[string]struct {
		edgeAgent
		want string // a part of the fix, or empty if the check passes
	}{
		"it has its own tolerations":           {edgeAgent{own: own}, toCopy},
		"it has none":                          {edgeAgent{metadata: fmt.Sprintf(lastApplied, "")}, toCopy},
		"the fix was followed":                 {edgeAgent{own: own + toCopy + ","}, ""},
		"it has no Pod":                        {edgeAgent{own: own, hasNoPod: true}, ""},
		"the taint is only a preference":       {edgeAgent{own: own, taint: "{key: edge, effect: PreferNoSchedule}"}, ""},
		"the taint evicts":                     {edgeAgent{own: own, taint: "{key: edge, effect: NoExecute}"}, `{key: "edge", effect: NoExecute}`},
		"the node is only cordoned":            {edgeAgent{own: own, injected: `{"operator":"Exists"}`, taint: "{key: node.kubernetes.io/unschedulable, effect: NoSchedule}"}, ""},
		"an empty list, client-side":           {edgeAgent{metadata: fmt.Sprintf(lastApplied, `"tolerations":[]`)}, toCopy},
		"an empty list, server-side":           {edgeAgent{metadata: fmt.Sprintf(managed, "Apply")}, toCopy},
		"someone once edited the list":         {edgeAgent{metadata: fmt.Sprintf(managed, "Update")}, toCopy},
		"it was created, and never applied":    {edgeAgent{}, toCopy},
		"the taint has a prefix of Kubernetes": {edgeAgent{injected: `{"operator":"Exists"}`, taint: "{key: node.kubernetes.io/gpu, effect: NoSchedule}"}, `{key: "node.kubernetes.io/gpu", effect: NoSchedule}`},
		"an operator writes it":                {edgeAgent{metadata: clitest.OwnedBy("example.org/v1", "Collector", "logs")}, "in Collector logs"},
		"a copy would look injected":           {edgeAgent{own: own, injected: `{"key":"edge","value":"true","effect":"NoSchedule"}`}, "operator: Equal"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := []string{"adopt", "shop", "--undo", "--platform-all=standard", "--platform-inject", "--kubeconfig", serveForUndo(t, test.cluster(""))}
			if test.want == "" {
				clitest.ExpectJSON(t, "", 0, ".losesPods == null", args...)
				return
			}

			code, out, errs := clitest.Invoke(t, "", args...)
			if code != 1 || !strings.Contains(out, "could lose running Pods") || !strings.Contains(out, test.want) || strings.Contains(out, "--force") {
				t.Errorf("exit status %d, want 1 and a fix with %s:\n%s%s", code, test.want, out, errs)
			}
		})
	}
}

// The stand-in API server rejects writes, so --apply would exit with status 4 if it took a step.
func TestAdopt_UndoKeepsInjectionForDaemonSet(t *testing.T) {
	t.Parallel()
	kubeconfig := serveForUndo(t, edgeAgent{own: "{key: own},"}.cluster(clitest.Injecting))

	for flag, code := range map[string]int{"--force": 1, "--inject": 1, "--fail-on=missing": 1, "--fail-on=denied": 0} {
		clitest.ExpectJSON(t, "", code, `(.applied | not) and .losesPods[0].object.name == "agent"`, "adopt", "shop", "--undo", "--apply", flag, "--kubeconfig", kubeconfig)
	}
}
