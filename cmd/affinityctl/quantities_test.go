package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// To read 1e-99999999 takes a minute, and nothing ends it.
func TestThePageIsGivenNoQuantityThatTakesLongToRead(t *testing.T) {
	const pod = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"overhead":{"cpu":%s}}}`
	for quantity, refused := range map[string]bool{
		`"1e3"`: false, `"500m"`: false, `"1e-99999999"`: true, `" 1E\u002d99999999 "`: true, `1e-99999999`: true, `"1e99999999"`: true, `"` + strings.Repeat("1", 700_000) + `m"`: true,
	} {
		if err := modest(fmt.Sprintf(pod, quantity)); (err != nil) != refused {
			t.Errorf("%.30s: %.300v", quantity, err)
		}
	}
}

// To an API server the quantities of a custom resource are texts.
func TestNoTenantsMachineEndsTheDrainsOfAll(t *testing.T) {
	const world = lonelyNode + `{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kairon.zyvor.dev/capable: "true"}},
  status: {allocatable: {cpu: "4", pods: "9"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {nodeName: n1, containers: [{name: a}]}}
---
{apiVersion: kairon.zyvor.dev/v1, kind: Machine, metadata: {name: m, namespace: other}, spec: {nodeName: n1, MACHINE}}
---
{apiVersion: kairon.zyvor.dev/v1, kind: MachineQuota, metadata: {name: m, namespace: third}, spec: QUOTA}
`
	for _, tt := range []struct{ machine, quota, warns string }{
		{`resources: {cpu: "1"}`, `{maxTotalCpu: "1", maxTotalMemory: 1Ei}`, ""},
		{`resources: {cpu: lots}`, `{maxTotalCpu: lots}`, "spec.maxTotalCpu"},
		{`resources: {cpu: "1e-999999"}`, `{maxTotalCpu: "1e-999999"}`, "spec.resources.cpu"},
		{`resources: {cpu: "1e18"}`, `{maxTotalCpu: [1]}`, "spec.resources.cpu"},
		{`priority: high`, `none`, "spec.priority"},
		{`placement: {affinity: [{}]}`, `{}`, "topologyKey: required"},
	} {
		text, want := strings.NewReplacer("MACHINE", tt.machine, "QUOTA", tt.quota).Replace(world), "other/m has no place"
		if tt.warns == "" {
			want = "other/m could go to n2"
		}
		for _, from := range []string{"--snapshot=" + write(t, text), "--kubeconfig=" + apiserver.New(t, text).Kubeconfig(t, "")} {
			code, out, errs := invoke(t, "", "drain", "n1", from)
			if code != 0 || !strings.Contains(out, want) || strings.HasPrefix(from, "--snapshot") && !strings.Contains(errs, tt.warns) || tt.warns == "" && errs != "" {
				t.Errorf("%+v, %s: exit code %d: %s%s", tt, from, code, out, errs)
			}
		}
	}
}
