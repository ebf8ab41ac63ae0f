package taints_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

func TestIsTolerated(t *testing.T) {
	taint := &corev1.Taint{Key: "sla", Value: "950", Effect: corev1.TaintEffectNoSchedule}
	for name, test := range map[string]struct {
		tolerations []corev1.Toleration
		want        bool
	}{
		"no toleration":      {nil, false},
		"the second matches": {[]corev1.Toleration{{Key: "other"}, {Key: "sla", Value: "950"}}, true},
		"another effect":     {[]corev1.Toleration{{Key: "sla", Value: "950", Effect: corev1.TaintEffectNoExecute}}, false},
		"Gt holds":           {[]corev1.Toleration{{Key: "sla", Operator: corev1.TolerationOpGt, Value: "900"}}, true},
		"Lt does not hold":   {[]corev1.Toleration{{Key: "sla", Operator: corev1.TolerationOpLt, Value: "900"}}, false},
	} {
		if got := taints.IsTolerated(taint, test.tolerations...); got != test.want {
			t.Errorf("%s: IsTolerated() = %v, want %v", name, got, test.want)
		}
	}
}

func TestIsTransient(t *testing.T) {
	for key, want := range map[string]bool{
		corev1.TaintNodeUnschedulable:                    true,
		corev1.TaintNodeOutOfService:                     true,
		"node.cloudprovider.kubernetes.io/uninitialized": true,
		"node.cilium.io/agent-not-ready":                 true,
		"node.kubernetes.io/lifecycle":                   false,
		"dedicated":                                      false,
	} {
		if got := taints.IsTransient(key); got != want {
			t.Errorf("IsTransient(%q) = %v, want %v", key, got, want)
		}
	}
}
