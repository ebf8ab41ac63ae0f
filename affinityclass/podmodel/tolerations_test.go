package podmodel_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

const (
	notReady    = `{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}`
	unreachable = `{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 300}`
	defaults    = `[` + notReady + `, ` + unreachable + `]`
	gpu         = `{key: example.com/gpu, operator: Exists, effect: NoSchedule}`
)

func TestDefaultTolerations_KeepThePodsOwn(t *testing.T) {
	const own = `{key: node.kubernetes.io/not-ready, effect: NoExecute, tolerationSeconds: 5}`
	for have, want := range map[string]string{`[]`: defaults, `[` + own + `]`: `[` + own + `, ` + unreachable + `]`, `[{operator: Exists}]`: `[{operator: Exists}]`} {
		spec := &corev1.PodSpec{Tolerations: *decode[[]corev1.Toleration](t, have)}
		podmodel.DefaultTolerations(spec)
		if diff := cmp.Diff(*decode[[]corev1.Toleration](t, want), spec.Tolerations); diff != "" {
			t.Errorf("%s (-want +got):\n%s", have, diff)
		}
	}
}

// observing is a source that has seen a cluster's Pods and nodes.
type observing struct {
	source
	plugins podmodel.Plugins
}

func (o *observing) Plugins() podmodel.Plugins { return o.plugins }

func gpuPod(metadata, spec string) string {
	return `{metadata: {` + metadata + `}, spec: {containers: [{name: a, resources: {requests: {example.com/gpu: 1}, limits: {example.com/gpu: 1}}}], ` + spec + `}}`
}

func TestAdmit_InfersExtendedResourceToleration(t *testing.T) {
	const (
		appended = `tolerations: [` + notReady + `, ` + unreachable + `, ` + gpu + `]`
		injected = `annotations: {affinity.cozystack.io/injected: '{"classes":["gpu"],"tolerations":[{"key":"example.com/gpu","operator":"Exists","effect":"NoSchedule"}]}'}`
	)
	changed, unchanged := gpuPod("uid: a", appended), gpuPod("uid: b", "tolerations: "+defaults)
	for name, c := range map[string]struct {
		existing          []string
		taint, own        string
		tolerates, unread bool
	}{
		"on":                                {existing: []string{changed}, tolerates: true},
		"on, without a taint":               {existing: []string{changed}, taint: "other", tolerates: true},
		"off":                               {existing: []string{unchanged}},
		"off, and a class injected it":      {existing: []string{gpuPod("uid: a, "+injected, appended)}},
		"no Pods":                           {tolerates: true, unread: true},
		"Pods disagree":                     {existing: []string{changed, unchanged}, tolerates: true, unread: true},
		"an author wrote it":                {existing: []string{gpuPod("uid: a", `tolerations: [`+gpu+`, `+notReady+`]`)}, tolerates: true, unread: true},
		"a RuntimeClass may have added it":  {existing: []string{gpuPod("uid: a", "runtimeClassName: gpu, "+appended)}, tolerates: true, unread: true},
		"a manifest shows nothing":          {existing: []string{gpuPod("", "")}, tolerates: true, unread: true},
		"unknown, but no node is tainted":   {taint: "other"},
		"unknown, but the Pod tolerates it": {own: "tolerations: [" + gpu + "]", tolerates: true},
	} {
		t.Run(name, func(t *testing.T) {
			from := &observing{}
			if c.taint == "" {
				c.taint = "example.com/gpu"
			}
			from.plugins.ObserveNode(decode[corev1.Node](t, `{spec: {taints: [{key: `+c.taint+`, effect: NoSchedule}]}}`))
			for _, text := range c.existing {
				from.plugins.ObservePod(decode[corev1.Pod](t, text))
			}
			pod := decode[corev1.Pod](t, gpuPod("", c.own))
			result := podmodel.Admit(pod, from)
			result.AssumeTolerations(pod, from)
			tolerates := slices.Contains(pod.Spec.Tolerations, *decode[corev1.Toleration](t, gpu))
			if unread := slices.Contains(result.Unread, "ExtendedResourceToleration"); tolerates != c.tolerates || unread != c.unread {
				t.Errorf("tolerates %t, want %t; result %+v, want the plugin unread: %t", tolerates, c.tolerates, result, c.unread)
			}
		})
	}
}
