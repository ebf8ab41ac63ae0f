package webhook_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestValidatePod_Modes(t *testing.T) {
	for _, tt := range []struct {
		mode     policy.Mode
		allowed  bool
		verdict  string
		warnings int
	}{{policy.Deny, false, "Denied", 0}, {policy.Warn, true, "Warned", 1}, {policy.Audit, true, "Allowed", 0}} {
		s := newServer(releaseInDC1)
		got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, tt.mode), violatingPod()))
		if got.Allowed != tt.allowed || got.AuditAnnotations["verdict"] != tt.verdict || len(got.Warnings) != tt.warnings {
			t.Errorf("%s: got %+v", tt.mode, got)
		}
		if (got.AuditAnnotations["message"] != "") != tt.allowed || got.AuditAnnotations["reason"] != "ContractBroken" {
			t.Errorf("%s: audit annotations %v", tt.mode, got.AuditAnnotations)
		}
		if len(s.recorder.messages) != 1 {
			t.Errorf("%s: %d Events, want one in every mode", tt.mode, len(s.recorder.messages))
		}
	}
}

// asUpdate turns a Pod creation into an update whose old Pod had the given scheduling gates.
func asUpdate(review, oldGates string) string {
	return strings.Replace(strings.Replace(review, "CREATE", "UPDATE", 1), `"object":`,
		`"oldObject":{"metadata":{"name":"db-1",`+ownedByRelease+`},"spec":{"schedulingGates":[`+oldGates+`]}},"object":`, 1)
}

const ownedByRelease = `"ownerReferences":[
{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","name":"db","uid":"r1","controller":true}]`

func TestValidatePod_SchedulingGates(t *testing.T) {
	gated := func(gates string) string {
		return fmt.Sprintf(podReview, "", `,"schedulingGates":[`+gates+`]`)
	}
	const gate = `{"name":"quota"}`
	for _, tt := range []struct {
		name, body, reason string
		allowed            bool
		warnings           int
	}{
		{"a gated Pod gets a warning", gated(gate), "Gated", true, 1},
		{"removing the last gate of a violating Pod is denied", asUpdate(violatingPod(), gate), "ContractBroken", false, 0},
		{"removing the last gate of a compliant Pod is admitted", asUpdate(compliantPod(), gate), "ContractKept", true, 0},
		{"removing the owners along with the last gate does not help", strings.Replace(asUpdate(violatingPod(), gate), `"object":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"db-1",`+ownedByRelease,
			`"object":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"db-1"`, 1), "ContractBroken", false, 0},
		{"an update that leaves a gate is not evaluated", asUpdate(gated(gate), gate+`,{"name":"other"}`), "Unchanged", true, 0},
		{"an update of an ungated Pod is not evaluated", asUpdate(violatingPod(), ""), "Unchanged", true, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := decodeResponse(t, post(t, webhook.ValidatePod(newServer(releaseInDC1).config, policy.Deny), tt.body))
			if got.Allowed != tt.allowed || got.AuditAnnotations["reason"] != tt.reason || len(got.Warnings) != tt.warnings {
				t.Errorf("got allowed=%v %v warnings %q", got.Allowed, got.AuditAnnotations, got.Warnings)
			}
		})
	}
}

const deploymentReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"group":"apps","version":"v1","resource":"deployments"},"namespace":"shop","operation":"CREATE","userInfo":{"username":"jane"},
"object":{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","labels":{"helm.toolkit.fluxcd.io/name":"web"}},
"spec":{"template":{"spec":{%s}}}}}}`

func TestValidateWorkload_OnlyWarns(t *testing.T) {
	const warning = `Deployment shop/web (Postgres web): AffinityClass "dc1": nodeSelector zone=dc1 is required, found none`
	for _, tt := range []struct {
		name, spec string
		mode       policy.Mode
		want       string
	}{
		{"violating template in deny", ``, policy.Deny, warning},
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

// fakeReferrers returns a fixed list of the users of a class.
type fakeReferrers struct {
	names []string
	total int
	err   error
}

func (r fakeReferrers) Referrers(context.Context, string, int) ([]string, int, error) {
	return r.names, r.total, r.err
}

const classReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"group":"cozystack.io","version":"v1alpha1","resource":"affinityclasses"},"operation":"%s","userInfo":{"username":"jane"},%s}}`

func TestValidateClass(t *testing.T) {
	class := func(zone string) string {
		return `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{"nodeSelector":{"zone":"` + zone + `"}}}`
	}
	used := fakeReferrers{names: []string{"HelmRelease shop/a", "HelmRelease shop/b"}, total: 7}
	for _, tt := range []struct {
		name, body string
		who        fakeReferrers
		code       int32
		message    string
	}{
		{"a valid class", fmt.Sprintf(classReview, "CREATE", `"object":`+class("dc1")), used, 0, ""},
		{"a deletion while it is used", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), used, 409,
			"AffinityClass dc1: it is in use by HelmRelease shop/a, HelmRelease shop/b and 5 more; have them name another class first"},
		{"a deletion of an unused one", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), fakeReferrers{}, 0, ""},
		{"a deletion when its users cannot be read", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), fakeReferrers{err: context.DeadlineExceeded}, 503, "could not be read now"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(releaseInDC1)
			s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New(&v1alpha1.AffinityClass{})}, review.Options{Referrers: tt.who})
			got := decodeResponse(t, post(t, webhook.ValidateClass(s.config), tt.body))
			if got.Allowed != (tt.code == 0) {
				t.Fatalf("got %+v", got)
			}
			if !got.Allowed && (got.Result.Code != tt.code || !strings.Contains(got.Result.Message, tt.message)) {
				t.Errorf("got %d %s", got.Result.Code, got.Result.Message)
			}
		})
	}
}

// noDeployers reports that no HelmRelease deploys into any namespace.
type noDeployers struct{}

func (noDeployers) Deploying(context.Context, string) ([]*lineage.Object, error) { return nil, nil }

// The namespace has no class and no fence, so the owner cannot change the verdict even in deny mode.
func TestValidatePod_ReportsPodAdmittedWithUnreadableOwner(t *testing.T) {
	for reason, err := range map[string]error{"OwnerUnreadable": errors.New("timeout"), "OwnerBroken": lineage.ErrNotFound} {
		for _, mode := range modes() {
			t.Run(reason+"/"+string(mode), func(t *testing.T) {
				get := getter(func(lineage.Ref) (*lineage.Object, error) { return nil, err })
				s := newServer(get)
				s.config.Reviewer = review.New(review.Files(get), fixed.Policies{Policy: policy.New()}, review.Options{Deployers: noDeployers{}})
				log := s.captureLog()
				got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, mode), podWith(ownedByReplicaSet, "")))
				if !got.Allowed || len(got.Warnings) == 0 {
					t.Errorf("got %+v, want it admitted with a warning", got)
				}
				if want := []string{"ReplicaSet tenant-a/web-1 " + reason}; !slices.Equal(s.recorder.targets, want) {
					t.Errorf("got Events %q, want %q", s.recorder.targets, want)
				}
				if !strings.Contains(log.String(), `"reason"="`+reason+`"`) {
					t.Errorf("the log does not have the reason: %s", log)
				}
				// The alerts on denials select the verdicts Denied and Unknown.
				if all, warned := s.counter(t, "affinity_review_total"), s.counter(t, "affinity_review_total", "verdict=Warned", "reason="+reason); all != 1 || warned != 1 {
					t.Errorf("counted %v reviews, %v of them as Warned; want 1 and 1", all, warned)
				}
			})
		}
	}
}

func TestValidateRelease_UnreadableParentByMode(t *testing.T) {
	body := admissionReview("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"CREATE","object":{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease",`+
		`"metadata":{"name":"part",`+ownedByRelease+`}}`)
	for _, mode := range modes() {
		s := newServer(func(lineage.Ref) (*lineage.Object, error) { return nil, errors.New("timeout") })
		got := decodeResponse(t, post(t, webhook.ValidateReleaseInMode(s.config, mode), body))
		if got.Allowed != (mode != policy.Deny) {
			t.Errorf("%s: got %+v", mode, got)
		}
		if want := []string{"HelmRelease tenant-a/part OwnerUnreadable"}; got.Allowed && (len(got.Warnings) == 0 || !slices.Equal(s.recorder.targets, want)) {
			t.Errorf("%s: got warnings %q and Events %q, want a warning and %q", mode, got.Warnings, s.recorder.targets, want)
		}
	}
}
