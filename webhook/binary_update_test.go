package webhook_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

// Patterns for the warnings about a changed value and a weighted value. Package review tests their wording.
const (
	nextPod = "Pod shop/db-1 (Postgres db): *" + binaryPath + "*"
	weights = binaryPath + `*weights*{"prefer_with_tag":["a"]}*`
)

// matchAll reports whether each text matches the pattern at its index. In a pattern, * matches any text.
func matchAll(texts []string, patterns ...string) bool {
	return slices.EqualFunc(texts, patterns, func(text, pattern string) bool {
		return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$").MatchString(text)
	})
}

func TestValidatePod_BinaryAffinityUpdate(t *testing.T) {
	none := func(t *testing.T) *corev1.Pod {
		pod := podWithBinary(t, "")
		pod.Annotations = nil
		return pod
	}
	value := func(value string) func(*testing.T) *corev1.Pod {
		return func(t *testing.T) *corev1.Pod { return podWithBinary(t, value) }
	}
	gated := func(of func(*testing.T) *corev1.Pod) func(*testing.T) *corev1.Pod {
		return func(t *testing.T) *corev1.Pod {
			pod := of(t)
			pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "quota"}}
			return pod
		}
	}
	const web = `{"require_with_tag":["web"]}`
	for _, tt := range []struct {
		name     string
		old, new func(*testing.T) *corev1.Pod
		reason   string
		warnings []string
	}{
		{"unchanged", value(web), value(web), "Unchanged", nil},
		{"unchanged and malformed", value("x"), value("x"), "Unchanged", nil},
		{"added", none, value(web), "BinaryChanged", []string{nextPod}},
		{"changed", value(`{"prefer_with_tag":["a"]}`), value(web), "BinaryChanged", []string{nextPod}},
		{"removed", value(web), none, "BinaryChanged", []string{nextPod}},
		{"set to the empty string", value(web), value(""), "BinaryMalformed", nil},
		{"added with weights", none, value(`{"a":7}`), "BinaryChanged", []string{weights, nextPod}},
		{"last gate removed, terms not checked again", gated(value(web)), value(web), "ContractKept", nil},
		{"last gate removed and value changed", gated(value(web)), value(`{"a":7}`), "ContractKept", []string{weights, nextPod}},
		{"last gate removed and value malformed", gated(value(web)), value(`{"a":"b"}`), "BinaryMalformed", nil},
	} {
		for _, mode := range modes() {
			t.Run(fmt.Sprintf("%s, %s", tt.name, mode), func(t *testing.T) {
				got := decodeResponse(t, post(t, webhook.ValidatePod(newServer(releaseInDC1).config, mode), podRequest(t, tt.new(t), tt.old(t))))
				if got.AuditAnnotations["reason"] != tt.reason || got.Allowed == (tt.reason == "BinaryMalformed") {
					t.Errorf("got %+v", got)
				}
				if !matchAll(got.Warnings, tt.warnings...) {
					t.Errorf("got warnings %q, want %q", got.Warnings, tt.warnings)
				}
			})
		}
	}
}

// deploymentWithBinary returns the AdmissionReview of a Deployment whose template has the given
// binary affinity value.
func deploymentWithBinary(value string) string {
	return strings.Replace(fmt.Sprintf(deploymentReview, `"nodeSelector":{"zone":"dc1"}`), `{"template":{`,
		fmt.Sprintf(`{"template":{"metadata":{"annotations":{"affinity.cozystack.io/binary":%q}},`, value), 1)
}

func TestValidateWorkload_ReportsWeights(t *testing.T) {
	s := newServer(releaseInDC1)
	workload := func(body string) []string {
		return decodeResponse(t, post(t, webhook.ValidateWorkload(s.config, policy.Deny), body)).Warnings
	}
	long := `{"a":1,"` + strings.Repeat("b", 63) + `":1,"` + strings.Repeat("c", 63) + `":1}`
	for _, tt := range []struct {
		reason string
		got    []string
		want   []string
	}{
		{"in a template", workload(deploymentWithBinary(`{"a":7}`)), []string{"spec.template." + weights}},
		{"no warning without weights", workload(deploymentWithBinary(`{"prefer_with_tag":["a"]}`)), nil},
		{"a replacement too long for a warning", workload(deploymentWithBinary(long)),
			[]string{"spec.template." + binaryPath + "*weights*affinityctl binary convert*"}},
		{"a malformed value is reported with its path", workload(deploymentWithBinary(`{"a":7.5}`)),
			[]string{"Deployment shop/web (Postgres web): its Pods will be denied: spec.template." + binaryPath + `[a]: Invalid value: "7.5": *`}},
		{"a key with a control character", workload(deploymentWithBinary(`{"a\u0001":"x"}`)),
			[]string{"Deployment shop/web (Postgres web): its Pods will be denied: spec.template." + binaryPath + "[a\uFFFD]" + `: Invalid value: "\"x\"": *`}},
	} {
		if !matchAll(tt.got, tt.want...) {
			t.Errorf("%s: got %q, want %q", tt.reason, tt.got, tt.want)
		}
	}
	if warnings := workload(strings.Replace(deploymentWithBinary(`{"a":7}`), `"nodeSelector":{"zone":"dc1"}`, "", 1)); len(warnings) != 2 || len(s.recorder.messages) != 0 {
		t.Errorf("a template that also violates its class: warnings %q, Events %v", warnings, s.recorder.messages)
	}
	const wantMessage = `Deployment shop/web (Postgres web): spec.template.` + weights
	if first := s.recorder.weighted[0].Message; !matchAll([]string{first}, wantMessage) || len(s.recorder.weighted) != 3 {
		t.Errorf("got %d Events: %s", len(s.recorder.weighted), first)
	}
	if n := s.counter(t, "affinity_binary_weighted_total", "resource=deployments"); n != 3 {
		t.Errorf("counted %v weighted values, want 3", n)
	}
}

func TestValidatePod_ReportsWeightsOnlyWhenAdmitted(t *testing.T) {
	s := newServer(releaseInDC1)
	validate := webhook.ValidatePod(s.config, policy.Deny)
	pod := mutate(t, s, podWithBinary(t, `{"a":7}`))
	if got := decodeResponse(t, post(t, validate, podRequest(t, pod, nil))); !matchAll(got.Warnings, weights) {
		t.Errorf("warnings %q", got.Warnings)
	}
	dryRun := strings.Replace(podRequest(t, pod, nil), `"namespace":"shop"`, `"dryRun":true,"namespace":"shop"`, 1)
	decodeResponse(t, post(t, validate, dryRun))
	pod.Spec.NodeSelector = nil // a denied Pod is not reported
	decodeResponse(t, post(t, validate, podRequest(t, pod, nil)))
	if len(s.recorder.weighted) != 1 || s.recorder.weighted[0].Self.Object.Name != "db-1" || s.recorder.weighted[0].Once != "r1" {
		t.Errorf("got Events %+v", s.recorder.weighted)
	}
	if _, found := pod.Annotations[binaryaffinity.TranslatedAnnotation]; !found {
		t.Error("it was not translated")
	}
}
