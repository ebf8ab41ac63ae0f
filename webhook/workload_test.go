package webhook_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

const deploymentReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"group":"apps","version":"v1","resource":"deployments"},"namespace":"shop","operation":"CREATE","userInfo":{"username":"jane"},
"object":{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","labels":{"helm.toolkit.fluxcd.io/name":"web"}},
"spec":{"template":{"spec":{%s}}}}}}`

func TestValidateWorkload_OnlyWarns(t *testing.T) {
	const warning = `Deployment shop/web (Postgres web): it lacks nodeSelector zone=dc1 of class "dc1"; as an admin, set the annotation affinity.cozystack.io/delivery=pod on HelmRelease web`
	for _, tt := range []struct {
		name, spec string
		mode       policy.Mode
		want       string
	}{
		{"violating template in deny", ``, policy.Deny, strings.Replace(warning, ": ", ": its Pods will be denied: ", 1)},
		{"violating template in warn", ``, policy.Warn, warning},
		{"violating template in audit", ``, policy.Audit, ""},
		{"compliant template", `"nodeSelector":{"zone":"dc1"}`, policy.Deny, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(releaseInDC1)
			got := decodeResponse(t, post(t, webhook.ValidateWorkload(s.config, tt.mode), fmt.Sprintf(deploymentReview, tt.spec)))
			if !got.Allowed || strings.Join(got.Warnings, "|") != tt.want || len(s.recorder.messages) != 0 {
				t.Errorf("got allowed=%v warnings %q events %v", got.Allowed, got.Warnings, s.recorder.messages)
			}
		})
	}
	got := decodeResponse(t, post(t, webhook.ValidateWorkload(newServer(releaseInDC1).config, policy.Deny), strings.ReplaceAll(compliantPod(), `"CREATE"`, `"UPDATE"`)))
	if !admittedUnevaluated(got) {
		t.Errorf("an object without a template: %+v", got)
	}
	s := newServer(releaseInDC1)
	made := strings.Replace(fmt.Sprintf(deploymentReview, ""), `"resource":"deployments"`, `"resource":"made-up"`, 1)
	if got := decodeResponse(t, post(t, webhook.ValidateWorkload(s.config, policy.Deny), made)); !admittedUnevaluated(got) {
		t.Errorf("a resource that no rule sends: %+v", got)
	}
	families, err := s.registry.Gather()
	if err != nil || strings.Contains(fmt.Sprint(families), "made-up") {
		t.Errorf("an unknown resource became a metric label: %v %v", families, err)
	}
}

func TestValidateWorkload_EvaluatesClassInJobTemplate(t *testing.T) {
	const cronJob = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"group":"batch","version":"v1","resource":"cronjobs"},"namespace":"shop","operation":"CREATE",
"object":{"apiVersion":"batch/v1","kind":"CronJob","metadata":{"name":"report"},
"spec":{"jobTemplate":{"metadata":{"annotations":{"affinity.cozystack.io/class":"dc1"}},"spec":{"template":{}}}}}}}`
	got := decodeResponse(t, post(t, webhook.ValidateWorkload(newServer(releaseInDC1).config, policy.Deny), cronJob))
	if len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], `of class "dc1"`) {
		t.Errorf("got the warnings %q", got.Warnings)
	}
}
