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

// serverWithNamespace returns a server with the classes west, east and the exclusive class gpu. The namespace
// of admissionReview has the given settings.
func serverWithNamespace(settings policy.Namespace) *server {
	var classes []*v1alpha1.AffinityClass
	for _, name := range []string{"west", "east", "gpu"} {
		class := &v1alpha1.AffinityClass{}
		class.Name, class.Spec.NodeSelector = name, map[string]string{"pool": name}
		if name == "gpu" {
			class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}}
		}
		classes = append(classes, class)
	}
	policies := policy.New(classes...).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"}).WithNamespace("tenant-a", settings)
	s := newServer(releaseInDC1)
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policies}, review.Options{State: review.NotAsked{}})
	return s
}

func objectWithClass(kind, class string) string {
	return fmt.Sprintf(`{"kind":%q,"metadata":{"name":"db","uid":"u","annotations":{"affinity.cozystack.io/class":%q}},"spec":{"template":{"spec":{}}}}`, kind, class)
}

func TestValidateMetadata_WarnsLikeADeployment(t *testing.T) {
	open := policy.Namespace{Mode: policy.Deny, Inject: true}
	restricted := policy.Namespace{Mode: policy.Deny, Inject: true, Restricted: true, AllowedClasses: "west"}
	for _, tt := range []struct {
		name, class string
		namespace   policy.Namespace
		want        string // empty for no warning
	}{
		{"a usable class", "west", restricted, ""},
		{"a misspelt class", "wset", open, "class=west"},
		{"a misspelt class in warn mode", "wset", policy.Namespace{Mode: policy.Warn, Inject: true}, "warn mode"},
		{"a misspelt class in a restricted namespace", "wset", restricted, "class=west"},
		{"a class outside the allowed nodes", "east", restricted, "allows only west"},
		{"a reserved class", "gpu", open, "reserved"},
		{"an invalid name", "a/b", open, "not a valid name"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := serverWithNamespace(tt.namespace)
			// The kind has the same name, so that the causes can be compared. The fix for an operator has no command.
			write := `"CREATE","object":` + objectWithClass("Deployment", tt.class)
			builtIn := decodeResponse(t, post(t, webhook.ValidateWorkload(s.config, tt.namespace.Mode), admissionReview("apps", "v1", "deployments", write)))
			custom := decodeResponse(t, post(t, webhook.ValidateMetadata(s.config), admissionReview("a.io", "v1", "deployments", write)))

			got := strings.Join(custom.Warnings, "; ")
			gotCause, _, _ := strings.Cut(got, "; ")
			wantCause, _, _ := strings.Cut(strings.Join(builtIn.Warnings, "; "), "; ")
			if gotCause != wantCause {
				t.Errorf("got the cause %q, want %q", gotCause, wantCause)
			}
			if !custom.Allowed || !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("allowed %t with the warnings %q, want %q", custom.Allowed, got, tt.want)
			}
		})
	}
}

func TestValidateMetadata_EvaluatesOnlyANewClassOfAnOperatorsResource(t *testing.T) {
	update := func(before, after string) string {
		return `"UPDATE","oldObject":` + objectWithClass("Cluster", before) + `,"object":` + objectWithClass("Cluster", after)
	}
	for _, tt := range []struct {
		name, group, write string
		warned             bool
	}{
		{"a changed class", "postgresql.cnpg.io", update("west", "wset"), true},
		{"an unchanged class", "postgresql.cnpg.io", update("wset", "wset"), false},
		{"a usable class without injection", "postgresql.cnpg.io", update("wset", "west"), false},
		{"a HelmRelease", "helm.toolkit.fluxcd.io", update("west", "wset"), false},
		{"an application", "apps.cozystack.io", update("west", "wset"), false},
	} {
		s := serverWithNamespace(policy.Namespace{Mode: policy.Deny})
		got := decodeResponse(t, post(t, webhook.ValidateMetadata(s.config), admissionReview(tt.group, "v1", "clusters", tt.write)))
		if !got.Allowed || (len(got.Warnings) > 0) != tt.warned {
			t.Errorf("%s: allowed %t with the warnings %q", tt.name, got.Allowed, got.Warnings)
		}
	}
}
