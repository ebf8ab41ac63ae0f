package webhook_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestValidateWorkload_WarnsIfRollbackRemovesTheClass(t *testing.T) {
	deployment := func(class, image string) string {
		return fmt.Sprintf(`{"kind":"Deployment","metadata":{"name":"web","annotations":{%q:%q}},"spec":{"template":{"spec":{"containers":[{"image":%q}]}}}}`, policy.ClassAnnotation, class, image)
	}
	config := newServer(releaseInDC1).config
	config.Reviewer = spreadingReviewer(t, nil) // the namespace's default is eu
	for name, tt := range map[string]struct{ manager, before, after, want string }{
		"removed":               {"", deployment("gpu", "2"), deployment("", "1"), "removes the annotation affinity.cozystack.io/class=gpu"},
		"removed by apply":      {"helm", deployment("gpu", "1"), deployment("", "1"), "removes"},
		"replaced":              {"", deployment("gpu", "2"), deployment("eu", "1"), "replaces"},
		"replaced by apply":     {"helm", deployment("gpu", "1"), deployment("eu", "2"), ""},
		"only the class":        {"", deployment("gpu", "1"), deployment("eu", "1"), ""},
		"added":                 {"", deployment("", "1"), deployment("eu", "2"), ""},
		"default is that class": {"", deployment("eu", "2"), deployment("", "1"), ""},
	} {
		body := admissionReview("apps", "v1", "deployments", fmt.Sprintf(`"UPDATE","options":{"fieldManager":%q},"oldObject":%s,"object":%s`, tt.manager, tt.before, tt.after))
		got := decodeResponse(t, post(t, webhook.ValidateWorkload(config, policy.Deny), body))
		if warnings := strings.Join(got.Warnings, "\n"); !got.Allowed || !strings.Contains(warnings, tt.want) || tt.want == "" && warnings != "" {
			t.Errorf("%s: allowed=%t with warnings %q, want %q", name, got.Allowed, warnings, tt.want)
		}
	}
}

func TestValidateWorkload_WarnsThatRunningPodsStay(t *testing.T) {
	const eu = `"affinity.cozystack.io/class":"eu"`
	object := func(kind, annotations, template string, replicas int) string {
		return fmt.Sprintf(`{"kind":%q,"metadata":{"name":"web","annotations":{%s}},"spec":{"replicas":%d,"template":{"metadata":{"annotations":{%s}},"spec":{}}},"status":{"replicas":%[3]d}}`,
			kind, annotations, replicas, template)
	}
	config := newServer(releaseInDC1).config
	config.Reviewer = spreadingReviewer(t, nil) // the namespace's default is eu

	const gpu = `"affinity.cozystack.io/class":"gpu"`
	for name, tt := range map[string]struct {
		kind, before, after, oldTemplate, template string
		replicas                                   int
		want                                       bool
	}{
		"Deployment":               {"Deployment", gpu, eu, "", "", 2, true},
		"StatefulSet":              {"StatefulSet", gpu, eu, "", "", 1, true},
		"class removed":            {"StatefulSet", gpu, "", "", "", 1, true},
		"unchanged":                {"Deployment", eu, eu, "", "", 2, false},
		"no replicas":              {"Deployment", gpu, eu, "", "", 0, false},
		"rollout":                  {"Deployment", gpu, eu, "", `"a":"b"`, 2, false},
		"template names a class":   {"Deployment", gpu, eu, eu, eu, 2, false},
		"default is the old class": {"Deployment", eu, "", "", "", 2, false},
		"names its default":        {"Deployment", "", eu, "", "", 2, false},
		"missing class":            {"Deployment", eu, `"affinity.cozystack.io/class":"absent"`, "", "", 2, false},
		"DaemonSet":                {"DaemonSet", gpu, eu, "", "", 2, false},
	} {
		update := fmt.Sprintf(`"UPDATE","oldObject":%s,"object":%s`, object(tt.kind, tt.before, tt.oldTemplate, tt.replicas), object(tt.kind, tt.after, tt.template, tt.replicas))
		got := decodeResponse(t, post(t, webhook.ValidateWorkload(config, policy.Deny), admissionReview("apps", "v1", strings.ToLower(tt.kind)+"s", update)))
		if warns := strings.Contains(strings.Join(got.Warnings, "\n"), "until you restart it"); !got.Allowed || warns != tt.want {
			t.Errorf("%s: allowed=%t with warnings %q, want the warning: %t", name, got.Allowed, got.Warnings, tt.want)
		}
	}
}

func TestValidateWorkload_NamingTheClusterDefault(t *testing.T) {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "eu", map[string]string{"region": "eu"}
	class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	policies := policy.New(class).WithNamespace("tenant-a", policy.Namespace{Mode: policy.Deny, Inject: true})
	config := newServer(releaseInDC1).config
	config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policies}, review.Options{State: review.NotAsked{}})

	const deployment = `{"kind":"Deployment","metadata":{"name":"web","annotations":{%s}},"spec":{"template":{"spec":{%s}}},"status":{"replicas":1}}`
	for name, tt := range map[string]struct {
		before, spec string
		want         bool
	}{
		"it had the class":            {"", "", false},
		"it only preferred the class": {"", `"nodeSelector":{"disk":"ssd"}`, true},
		"it had opted out":            {`"affinity.cozystack.io/class":""`, "", true},
	} {
		update := fmt.Sprintf(`"UPDATE","oldObject":`+deployment+`,"object":`+deployment, tt.before, tt.spec, `"affinity.cozystack.io/class":"eu"`, tt.spec)
		got := decodeResponse(t, post(t, webhook.ValidateWorkload(config, policy.Deny), admissionReview("apps", "v1", "deployments", update)))
		if warns := strings.Contains(strings.Join(got.Warnings, "\n"), "until you restart it"); !got.Allowed || warns != tt.want {
			t.Errorf("%s: allowed=%t with warnings %q, want the warning: %t", name, got.Allowed, got.Warnings, tt.want)
		}
	}
}
