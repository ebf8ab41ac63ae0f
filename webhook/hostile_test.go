package webhook_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// restricted has the classes dc1 and dc2, of which tenant-a may use the first.
func restricted() *policy.Snapshot {
	p := policy.New()
	for _, name := range []string{"dc1", "dc2"} {
		class := &v1alpha1.AffinityClass{}
		class.Name, class.Spec.NodeSelector = name, map[string]string{"zone": name}
		p = p.With(class)
	}
	return p.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a", Allowed: []string{"dc1"}})
}

func judgingBy(p *policy.Snapshot, get getter, options review.Options) webhook.Config {
	config := serve(get).config
	config.Reviewer = review.New(review.Files(get), fixed.Policies{Policy: p}, options)
	return config
}

func listOf(n int, element string) string {
	return "[" + strings.Repeat(element+",", n-1) + element + "]"
}

func layers(n int, key, leaf string) string {
	return strings.Repeat(`{"`+key+`":`, n) + leaf + strings.Repeat("}", n)
}

// With failStatic an HTTP error leaves the Pod to the policy, which may be behind.
func TestAPodTooDeepToBeReadIsRefusedByAReview(t *testing.T) {
	w := post(t, webhook.MutatePod(serve(release).config), podWith(`,"managedFields":[{"fieldsV1":`+layers(9994, "f:a", "{}")+`}]`, ""))
	if w.Code != http.StatusOK || answer(t, w).Allowed {
		t.Errorf("HTTP %d %.200s", w.Code, w.Body)
	}
}

func TestNoErrorRepeatsMuchOfWhatATenantWrote(t *testing.T) {
	long := strings.Repeat("k", 100_000)
	for what, body := range map[string]string{
		"a place":  podWith("", `,"nodeSelector":{},"`+long+`":`+names(bounded.Names+1)),
		"an owner": good(),
	} {
		var lines strings.Builder
		config := serve(func(lineage.Ref) (*lineage.Object, error) { return nil, errors.New(long) }).config
		config.Log = funcr.New(func(_, line string) { lines.WriteString(line) }, funcr.Options{})
		w := post(t, webhook.ValidatePod(config, policy.Deny), body)
		if answer(t, w).Allowed || w.Body.Len() > 4<<10 || lines.Len() > 4<<10 || !strings.Contains(lines.String(), "kkk") {
			t.Errorf("%s: an answer of %d bytes, and %d in the log: %.300s", what, w.Body.Len(), lines.Len(), lines.String())
		}
	}
}

// names is an object that has so many.
func names(n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, `,"%d":0`, i)
	}
	return "{" + text.String()[1:] + "}"
}

func TestSmallReviewsOfOneTenantHoldUpNoOther(t *testing.T) {
	for what, text := range map[string]string{"memory": strings.Repeat(",", 2000) + strings.Repeat("x", 50_000), "places": ""} {
		synctest.Test(t, func(t *testing.T) {
			h := webhook.ValidatePod(judgingBy(restricted(), func(ref lineage.Ref) (*lineage.Object, error) {
				if ref.Namespace == "tenant-a" {
					<-t.Context().Done()
				}
				return release(ref)
			}, review.Options{}), policy.Deny)
			for range 520 {
				go post(t, h, podWith(owners(1)+`,"annotations":{"a":"`+text+`"}`, ""))
				synctest.Wait()
			}
			began := time.Now()
			if got := answer(t, post(t, h, good())); !got.Allowed || time.Since(began) > 0 {
				t.Errorf("%s: %+v after %s", what, got.Result, time.Since(began))
			}
		})
	}
}

func TestADenialNamesNoReleaseAboveOneOfAnotherNamespace(t *testing.T) {
	h := webhook.ValidatePod(judgingBy(restricted(), func(ref lineage.Ref) (*lineage.Object, error) {
		o := &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: ref.Namespace, Name: ref.Name, Release: &lineage.Release{}, Labels: map[string]string{policy.ClassLabel: "dc2"}}
		if ref.Name == "part" {
			o.Release.TargetNamespace, o.Labels[lineage.LabelFluxName] = "tenant-a", "secret"
		}
		return o, nil
	}, review.Options{}), policy.Deny)
	told := answer(t, post(t, h, podWith(`,"labels":{"helm.toolkit.fluxcd.io/name":"part","helm.toolkit.fluxcd.io/namespace":"tenant-b"}`, ""))).Result.String()
	if strings.Contains(told, "secret") || !strings.Contains(told, "tenant-b/part") {
		t.Error(told)
	}
}

// The server's clock says 2000, and the API server's what a Pod is stamped with.
func TestAWrongClockKeepsNoExemptionInForce(t *testing.T) {
	for _, tt := range []struct {
		stamped, expires int
		exempt           bool
	}{{2026, 2027, true}, {2026, 2025, false}, {1990, 1995, false}} {
		synctest.Test(t, func(t *testing.T) {
			exemption := &v1alpha1.AffinityExemption{}
			exemption.Name, exemption.Spec.Usernames, exemption.Spec.Reason = "importer", []string{"jane"}, "imports disks"
			exemption.Spec.Expires = new(metav1.Date(tt.expires, 1, 1, 0, 0, 0, 0, time.UTC))
			h := webhook.ValidatePod(judgingBy(restricted().WithExemption(exemption), release, review.Options{}), policy.Deny)
			outside := strings.Replace(podWith(fmt.Sprintf(`,"creationTimestamp":"%d-01-01T00:00:00Z"`, tt.stamped), ""), "dc1", "dc2", 1)
			if got := answer(t, post(t, h, outside)); got.Allowed != tt.exempt {
				t.Errorf("%+v: %+v", tt, got)
			}
		})
	}
}

func TestAnOwnerWithoutAUIDTellsOfNoNamespace(t *testing.T) {
	told := func(err error) string {
		return post(t, webhook.MutateRelease(judgingBy(restricted(), func(ref lineage.Ref) (*lineage.Object, error) {
			return &lineage.Object{GroupKind: ref.GroupKind, Name: ref.Name, UID: "real"}, err
		}, review.Options{})), asks("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"CREATE","object":{"metadata":{"name":"r",`+
			`"labels":{"apps.cozystack.io/affinity-class":"!"},"ownerReferences":[{"apiVersion":"v1","kind":"Namespace","name":"tenant-b"}]}}`)).Body.String()
	}
	if there, absent := told(nil), told(lineage.ErrNotFound); there != absent {
		t.Errorf("of one that is there: %s\nof one that is not: %s", there, absent)
	}
}

func TestAVastQuantityIsNotPreviewed(t *testing.T) {
	s, _, _ := previewing()
	got := answer(t, post(t, webhook.ValidatePod(s.config, policy.Deny), dry(podWith("", `,"overhead":{"memory":"1e999999"}`))))
	if !got.Allowed || !strings.Contains(fmt.Sprint(got.Warnings), "too large a quantity") {
		t.Errorf("%+v", got)
	}
}

// The API server reads 999999999999999999e2000000000 at once, and writes it with twenty digits: then it
// is read as a number of that many.
func TestAQuantityThatIsSlowToReadIsNotRead(t *testing.T) {
	s, _, _ := previewing()
	pods, workloads := webhook.ValidatePod(s.config, policy.Deny), webhook.ValidateWorkload(s.config, policy.Deny)
	for _, quantity := range []string{"99999999999999999900e1999998", "1e-2000000", strings.Repeat("7", 100_000)} {
		overhead := `"overhead":{"memory":"` + quantity + `"}`
		for _, tt := range []costly{
			{"a Pod", pods, podWith("", ","+overhead)},
			{"a workload", workloads, asks("apps", "v1", "deployments", `"CREATE","object":{"apiVersion":"apps/v1","kind":"Deployment","spec":{"template":{"spec":{`+overhead+`}}}}`)},
		} {
			var told string
			judged := allocated(func() { post(t, tt.h, tt.body) })
			previewed := allocated(func() { told = post(t, tt.h, dry(tt.body)).Body.String() })
			if !strings.Contains(told, `"allowed":true`) || !strings.Contains(told, "too large a quantity") || previewed > judged+1<<19 {
				t.Errorf("%s with %.30s: %d KiB without a preview, %d KiB for %s", tt.name, quantity, judged>>10, previewed>>10, told)
			}
		}
	}
}

// slowToTake takes no answer until the test ends.
type slowToTake struct {
	http.ResponseWriter
	until <-chan struct{}
}

func (d slowToTake) Write(text []byte) (int, error) { <-d.until; return len(text), nil }

func TestWhoDoesNotTakeTheAnswerHoldsNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := serve(release).config
		config.Limits.Concurrent = 1
		h := webhook.ValidatePod(config, policy.Deny)
		go post(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { h.ServeHTTP(slowToTake{w, t.Context().Done()}, r) }), good())
		synctest.Wait()
		if got := answer(t, post(t, h, good())); !got.Allowed {
			t.Error(got.Result.Message)
		}
	})
}

// ofNine is a Pod with scheduling gates and nine releases. Those that are being deleted are not
// reviewed, so that they bear what their tenant likes.
func ofNine() string {
	var owners []string
	for i := range 9 {
		owners = append(owners, fmt.Sprintf(`{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","name":"r%d","uid":"%d"}`, i, i))
	}
	return podWith(`,"ownerReferences":[`+strings.Join(owners, ",")+`]`, `,"schedulingGates":[{"name":"g"}]`)
}

func bearing(annotations func(release string) map[string]string) *server {
	return serve(func(ref lineage.Ref) (*lineage.Object, error) {
		object, err := release(ref)
		object.Labels, object.Annotations = nil, annotations(ref.Name)
		return object, err
	})
}

// A review of a KiB was answered, and logged, with megabytes.
func TestALongNameOfAClassIsNotRepeated(t *testing.T) {
	s := bearing(func(release string) map[string]string {
		return map[string]string{policy.ClassAnnotation: release + strings.Repeat("x", 250<<10)}
	})
	w := post(t, webhook.ValidatePod(s.config, policy.Deny), ofNine())
	if size := w.Body.Len(); size > 16<<10 || answer(t, w).Allowed {
		t.Errorf("an answer of %d KiB: %.300s", size>>10, w.Body)
	}
}

// Each name made a series, which stays for as long as the server runs.
func TestNoSeriesComesFromAClassBesideOneThatIsAwaited(t *testing.T) {
	s := bearing(func(release string) map[string]string {
		if release == "r0" {
			return map[string]string{policy.SourceAnnotation: string(policy.Taken)}
		}
		return map[string]string{policy.ClassAnnotation: "made-up"}
	})
	answer(t, post(t, webhook.ValidatePod(s.config, policy.Deny), ofNine()))
	families, err := s.registry.Gather()
	if text := fmt.Sprint(families); err != nil || strings.Contains(text, "made-up") || !strings.Contains(text, string(review.Gated)) {
		t.Errorf("%.600s, %v", text, err)
	}
}

// The schema of a platform's own Tenants may take any name.
func TestNoDenialRepeatsALongNameOfAClass(t *testing.T) {
	body := strings.Replace(asks("apps.cozystack.io", "v1alpha1", "tenants",
		`"CREATE","object":{"metadata":{"name":"b"},"spec":{"defaultAffinityClass":"`+strings.Repeat("k", 100_000)+`"}}`), `"shop"`, `"tenant-a"`, 1)
	if w := post(t, webhook.ValidateTenant(judgingBy(restricted(), release, review.Options{})), body); w.Body.Len() > 4<<10 || !strings.Contains(w.Body.String(), "kkk") {
		t.Errorf("an answer of %d bytes: %.300s", w.Body.Len(), w.Body)
	}
}
