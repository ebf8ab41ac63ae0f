package affinityclass_test

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const (
	betaArch = "beta." + corev1.LabelArchStable
	betaOS   = "beta." + corev1.LabelOSStable
)

func selecting(key, value string) affinityclass.Constraints {
	return affinityclass.Constraints{NodeSelector: map[string]string{key: value}}
}

func TestBetaLabels_ConflictLikeStableOnes(t *testing.T) {
	for name, tt := range map[string]struct {
		classKey, classValue string
		pod                  affinityclass.Constraints
		conflicts            bool
	}{
		"another architecture":     {corev1.LabelArchStable, "arm64", selecting(betaArch, "amd64"), true},
		"another operating system": {corev1.LabelOSStable, "linux", selecting(betaOS, "windows"), true},
		"in a node affinity":       {corev1.LabelArchStable, "arm64", affinity(in(betaArch, "amd64", "s390x")), true},
		"in the class":             {betaArch, "arm64", selecting(corev1.LabelArchStable, "amd64"), true},
		"the same architecture":    {corev1.LabelArchStable, "arm64", selecting(betaArch, "arm64"), false},
		"one of two architectures": {corev1.LabelArchStable, "arm64", affinity(in(betaArch, "amd64", "arm64")), false},
		"the other label":          {corev1.LabelArchStable, "arm64", selecting(betaOS, "linux"), false},
	} {
		t.Run(name, func(t *testing.T) {
			class := compile(t, objects.Class("pool", map[string]string{tt.classKey: tt.classValue}))
			asked := affinityclass.NewChecker(tt.pod)
			if got := asked.ConflictsWith(class); got != tt.conflicts {
				t.Errorf("ConflictsWith returned %t, want %t", got, tt.conflicts)
			}

			_, err := affinityclass.Inject(podWith(tt.pod), class)
			failure, failed := errors.AsType[*affinityclass.InjectionError](err)
			if got := failed && failure.Contradiction; got != tt.conflicts {
				t.Errorf("Inject returned the error %v, want a contradiction: %t", err, tt.conflicts)
			}

			// The two labels of a node can differ for a moment, so neither may admit a Pod.
			if asked.Avoids(class) || len(asked.Violations(class)) == 0 {
				t.Error("one label was taken as a proof about the other")
			}
		})
	}
}

func TestContradicts_BetaAndStableLabel(t *testing.T) {
	beta := compile(t, objects.Class("beta", map[string]string{betaArch: "amd64"}))
	for architecture, want := range map[string]bool{"amd64": false, "arm64": true} {
		stable := compile(t, objects.Class("stable", map[string]string{corev1.LabelArchStable: architecture}))
		if got := beta.Contradicts(stable); got != want {
			t.Errorf("%s: got %t, want %t", architecture, got, want)
		}
	}
}
