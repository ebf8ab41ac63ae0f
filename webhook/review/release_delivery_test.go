package review_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// annotatedRelease returns a release with the given annotations and spec fields.
func annotatedRelease(annotations map[string]string, spec string) string {
	text, _ := json.Marshal(annotations)
	return `{"metadata":{"name":"web","annotations":` + string(text) + `},"spec":` + spec + `}`
}

var atNodeSelector = map[string]string{delivery.FormAnnotation: "values", delivery.ValuesAnnotation: "controller.nodeSelector: nodeSelector"}

// specOf returns a release's spec with sorted keys.
func specOf(t *testing.T, release string) string {
	t.Helper()
	var object struct {
		Spec map[string]any `json:"spec"`
	}
	if err := json.Unmarshal([]byte(release), &object); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(object.Spec)
	return string(text)
}

func TestDelivery_EveryForm(t *testing.T) {
	w := tenantWorld()
	const user = `{"values":{"affinityClass":"dc1","controller":{"nodeSelector":{"disk":"ssd","zone":"dc7"}}}}`
	created, v := admit(t, w, elsewhere, "", annotatedRelease(atNodeSelector, user))
	if diff := cmp.Diff(`{"values":{"affinityClass":"dc1","controller":{"nodeSelector":{"disk":"ssd","zone":"dc1"}}}}`, specOf(t, created)); diff != "" || !v.Admits() {
		t.Fatalf("created with %s (-want +got):\n%s", v.Message, diff)
	}
	if len(v.Warnings) != 1 || !strings.Contains(v.Warnings[0], `spec.values.controller.nodeSelector: zone is set to "dc1" instead of "dc7"`) {
		t.Errorf("warnings %q", v.Warnings)
	}
	// Changing the form and the class together removes what the first form delivered.
	moved := strings.NewReplacer(`"affinityClass":"dc1"`, `"affinityClass":"dc2"`, `"affinity.cozystack.io/delivery":"values"`, `"affinity.cozystack.io/delivery":"postRenderer"`).Replace(created)
	rendered, v := admit(t, w, elsewhere, created, moved)
	if spec := specOf(t, rendered); !v.Admits() || strings.Contains(spec, `"zone":"dc1"`) || !strings.Contains(spec, `"zone":"dc7"`) || !strings.Contains(spec, `\"zone\":\"dc2\"`) {
		t.Errorf("%s: got %s", v.Message, spec)
	}
	none := strings.Replace(rendered, `"affinity.cozystack.io/delivery":"postRenderer"`, `"affinity.cozystack.io/delivery":"none"`, 1)
	left, v := admit(t, w, elsewhere, rendered, none)
	if diff := cmp.Diff(strings.Replace(user, "dc1", "dc2", 1), specOf(t, left)); diff != "" || !v.Admits() {
		t.Errorf("%s (-want +got):\n%s", v.Message, diff)
	}
}

// Server-side apply restores the manager's own fields and leaves ours.
func TestDelivery_ReapplyChangesNothing(t *testing.T) {
	const user = `{"values":{"affinityClass":"dc1","controller":{"nodeSelector":{"zone":"dc7"}}}}`
	stored, _ := admit(t, tenantWorld(), elsewhere, "", annotatedRelease(atNodeSelector, user))
	for round := range 3 {
		applied := strings.Replace(stored, `"zone":"dc1"`, `"zone":"dc7"`, 1)
		again, v := admit(t, tenantWorld(), elsewhere, stored, applied)
		if diff := cmp.Diff(specOf(t, stored), specOf(t, again)); diff != "" || !v.Admits() {
			t.Fatalf("round %d, %s (-before +after):\n%s", round, v.Message, diff)
		}
		stored = again
	}
}

func TestDelivery_NoneRestoresValues(t *testing.T) {
	stored, _ := admit(t, tenantWorld(), elsewhere, "", namesDC1)
	off := strings.Replace(stored, `"annotations":{`, `"annotations":{"affinity.cozystack.io/delivery":"none",`, 1)
	got, v := admit(t, tenantWorld(), elsewhere, stored, off)
	if diff := cmp.Diff(specOf(t, namesDC1), specOf(t, got)); diff != "" || !v.Admits() {
		t.Errorf("%s (-want +got):\n%s", v.Message, diff)
	}
}

func TestDelivery_InvalidFormIsDeniedWithPath(t *testing.T) {
	const user = `{"values":{"affinityClass":"dc1"}}`
	for field, annotations := range map[string]map[string]string{
		delivery.FormAnnotation:   {delivery.FormAnnotation: "magic"},
		delivery.ValuesAnnotation: {delivery.ValuesAnnotation: "a: selector"},
	} {
		_, v := admit(t, tenantWorld(), elsewhere, "", annotatedRelease(annotations, user))
		if v.Code != 400 || v.Reason != review.ClassMalformed || !strings.Contains(v.Message, "metadata.annotations["+field+"]: ") {
			t.Errorf("got %d %s: %s", v.Code, v.Reason, v.Message)
		}
		// A release that was stored like this without admission can still be updated.
		if _, v := admit(t, tenantWorld(), elsewhere, annotatedRelease(annotations, user), annotatedRelease(annotations, user[:len(user)-2]+`,"a":1}}`)); !v.Admits() {
			t.Errorf("an unrelated edit: %s", v.Message)
		}
	}
}

// When the deliveries configuration changes to none, the delivered value is removed.
func TestDelivery_ConfigChangeRemovesValues(t *testing.T) {
	w := tenantWorld()
	delivered, _ := admit(t, w, atHome, "", namesDC1)
	now := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "closed", Delivery: delivery.Delivery{Form: delivery.None}}}}
	reviewer := review.New(w.begin, w, review.Options{Deliveries: now})

	for name, tt := range map[string]struct {
		stored string
		keeps  bool
	}{
		"the server's value":                 {delivered, false},
		"the user's value for another class": {apply(t, delivered, []review.PatchOp{{Op: "add", Path: "/spec/values/_scheduling/affinityClass", Value: "dc2"}}), true},
		"the user's value without a class":   {`{"metadata":{"name":"web"},"spec":{"values":{"_scheduling":{"tolerations":[]}}}}`, true},
	} {
		stored := strings.Replace(tt.stored, `"spec":{`, `"spec":{"chart":{"spec":{"chart":"closed"}},`, 1)
		touched := apply(t, stored, reviewer.CompleteRelease(t.Context(), &review.ReleaseRequest{Namespace: atHome, Object: decodeRelease(t, stored), Old: decodeRelease(t, stored)}))
		if !strings.Contains(stored, "_scheduling") || strings.Contains(touched, "_scheduling") != tt.keeps {
			t.Errorf("%s: %s\nbecomes\n%s", name, stored, touched)
		}
	}
}

func TestDelivery_RestoresTheUsersLatestValue(t *testing.T) {
	const selector, notes = "/spec/values/controller/nodeSelector/zone", "/metadata/annotations/affinity.cozystack.io~1"
	for name, tt := range map[string]struct {
		update review.PatchOp
		want   string
	}{
		"an update drops the record": {review.PatchOp{Op: "remove", Path: notes + "delivered"}, "dc7"},
		"an update sets a new value": {review.PatchOp{Op: "add", Path: selector, Value: "dc8"}, "dc8"},
	} {
		w := tenantWorld()
		created, _ := admit(t, w, elsewhere, "", annotatedRelease(atNodeSelector, `{"values":{"affinityClass":"dc1","controller":{"nodeSelector":{"zone":"dc7"}}}}`))
		updated, _ := admit(t, w, elsewhere, created, apply(t, created, []review.PatchOp{tt.update}))

		left, _ := admit(t, w, elsewhere, updated, apply(t, updated, []review.PatchOp{{Op: "add", Path: notes + "delivery", Value: "none"}}))
		if spec := specOf(t, left); !strings.Contains(spec, `"zone":"`+tt.want+`"`) {
			t.Errorf("%s: got %s, want the zone %s", name, spec, tt.want)
		}
	}
}

// Patches from an earlier version of the server stay, so that Flux does not upgrade the release. A
// failed release gets the current ones, because the earlier ones may be the cause.
func TestDelivery_EarlierPatchesStayUntilReleaseFails(t *testing.T) {
	w := tenantWorld()
	created, _ := admit(t, w, elsewhere, "", annotatedRelease(map[string]string{delivery.FormAnnotation: "postRenderer"}, `{"values":{"affinityClass":"dc1"}}`))
	for ready, kept := range map[string]bool{"True": true, "False": false} {
		stored := strings.ReplaceAll(created, "CronJob", "EarlierVersion")
		stored = `{"status":{"conditions":[{"type":"Ready","status":"` + ready + `"}]},` + stored[1:]
		if got, v := admit(t, w, elsewhere, stored, stored); strings.Contains(got, "EarlierVersion") != kept || !v.Admits() {
			t.Errorf("Ready=%s: want the stored patches kept: %t; verdict %s", ready, kept, v.Kind)
		}
	}
}

// injectingWorld has a namespace "injected" with injection, a default class and a list of allowed classes.
func injectingWorld() *world {
	w := tenantWorld()
	w.classes = w.classes.WithNamespace("injected", policy.Namespace{Mode: policy.Deny, Inject: true, DefaultClass: "dc2", Restricted: true, AllowedClasses: "dc1,dc2"})
	w.liveClasses = w.classes
	return w
}

func TestDelivery_WhereInjectionIsOn(t *testing.T) {
	w := injectingWorld()
	earlier, _ := admit(t, w, elsewhere, "", namesDC1)
	rejected := `{"status":{"conditions":[{"type":"Ready","status":"False","message":"additional properties '_scheduling' not allowed"}]},` + earlier[1:]
	failed := `{"status":{"conditions":[{"type":"Ready","status":"False","message":"timed out"}]},` + earlier[1:]
	form := func(name string) string {
		return annotatedRelease(map[string]string{delivery.FormAnnotation: name}, `{"values":{"affinityClass":"dc1"}}`)
	}
	for _, tt := range []struct {
		name, namespace, before, object string
		want                            string // "injected" here means that the values have _scheduling
	}{
		{"a new release gets no values", "injected", "", namesDC1, "dc1/explicit/"},
		{"it takes the namespace's default", "injected", "", namesNone, "dc2/default/"},
		{"it can ask for values", "injected", "", form("scheduling"), "dc1/explicit/ injected"},
		{"a release that has values keeps them", "injected", earlier, earlier, "dc1/explicit/ injected"},
		{"also if the update drops them", "injected", earlier, namesDC2, "dc2/explicit/dc1 injected"},
		{"but not if its schema rejects them", "injected", rejected, rejected, "dc1/explicit/"},
		{"or if it asks for pod", "injected", earlier, strings.Replace(earlier, `"annotations":{`, `"annotations":{"affinity.cozystack.io/delivery":"pod",`, 1), "dc1/explicit/"},
		{"pod needs no namespace label", elsewhere, "", form("pod"), "dc1/explicit/"},
		{"a target namespace without injection needs values", "injected", "", `{"metadata":{"name":"web"},"spec":{"targetNamespace":"shop"}}`, "dc2/default/ injected"},
		{"a target namespace with injection does not", elsewhere, "", `{"metadata":{"name":"web"},"spec":{"targetNamespace":"injected","values":{"affinityClass":"dc1"}}}`, "dc1/explicit/"},
		{"a release that fails for another reason keeps its values", "injected", failed, failed, "dc1/explicit/ injected"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, v := admit(t, w, tt.namespace, tt.before, tt.object)
			if fields := derivedFields(t, got); fields != tt.want || !v.Admits() {
				t.Errorf("got %q, want %q; %s %s", fields, tt.want, v.Kind, v.Message)
			}
		})
	}
}

func TestRelease_MustSatisfyNamespaceAllowList(t *testing.T) {
	w := injectingWorld()
	if _, v := admit(t, w, "injected", "", strings.Replace(namesDC1, "dc1", "dc3", 1)); v.Reason != review.ClassNotAllowed {
		t.Errorf("a class outside the list: got %s %s", v.Kind, v.Reason)
	}
	for label, want := range map[string]string{"dc1": "dc1//", "dc3": "//"} {
		got, _ := admit(t, w, "injected", namesNone, `{"metadata":{"name":"web","labels":{"`+policy.ClassLabel+`":"`+label+`"}},"spec":{}}`)
		if fields := derivedFields(t, got); fields != want {
			t.Errorf("class label %s set by hand: got %q, want %q", label, fields, want)
		}
	}
}

func TestRelease_WithoutClassInARestrictedNamespaceIsLeftAlone(t *testing.T) {
	const own = `{"metadata":{"name":"web"},"spec":{"values":{"_scheduling":{"tolerations":[]}}}}`
	w := tenantWorld()
	w.classes = w.classes.WithNamespace(elsewhere, policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: "dc1"})
	if got, v := admit(t, w, elsewhere, "", own); got != own || v.Reason != review.NoClass {
		t.Errorf("got %s and %s", got, v.Reason)
	}
}

func TestDelivery_PodWarnsThatRunningPodsStay(t *testing.T) {
	w := injectingWorld()
	created, v := admit(t, w, "injected", "", namesDC1)
	if len(v.Warnings) > 0 {
		t.Errorf("warnings on creation: %q", v.Warnings)
	}
	if _, v = admit(t, w, "injected", created, namesDC2); len(v.Warnings) != 1 || !strings.Contains(v.Warnings[0], "rollout restart") {
		t.Errorf("warnings on a class change: %q", v.Warnings)
	}
}

// Cozystack's API server builds the HelmRelease again on each update, without our fields.
func TestRelease_RebuiltObjectKeepsDerivedFields(t *testing.T) {
	const stored = `{"metadata":{"name":"web","labels":{"apps.cozystack.io/affinity-class":"dc2"},` +
		`"annotations":{"affinity.cozystack.io/class-source":"default","affinity.cozystack.io/previous-class":"dc3"}},"spec":{"values":{"_scheduling":{}}}}`
	got, v := admit(t, tenantWorld(), atHome, stored, namesNone) // the tenant's default is now dc1
	if fields := derivedFields(t, got); fields != "dc2/default/dc3 injected" || !v.Admits() {
		t.Errorf("got %q, %s", fields, v.Kind)
	}
}

func TestDelivery_MatchesChartOfInlineOCIRepository(t *testing.T) {
	w := tenantWorld()
	config := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "redis", Delivery: delivery.Delivery{Form: delivery.Pod}}}}
	reviewer := review.New(w.begin, w, review.Options{Deliveries: config})

	for chart, getsValues := range map[string]bool{"redis": false, "other": true} {
		written := `{"metadata":{"name":"web"},"spec":{"chart":{"kind":"OCIRepository","spec":{"url":"oci://example.com/charts/` + chart + `"}},"values":{"affinityClass":"dc1"}}}`
		created := apply(t, written, reviewer.CompleteRelease(t.Context(), &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, written)}))
		if strings.Contains(created, "_scheduling") != getsValues {
			t.Errorf("chart %s: want _scheduling in its values: %t, got %s", chart, getsValues, created)
		}
	}
}

func TestDelivery_MatchesInstalledChart(t *testing.T) {
	w := tenantWorld()
	config := delivery.Config{Deliveries: []delivery.ForChart{{Chart: "redis", Delivery: delivery.Delivery{Form: delivery.Pod}}}}
	reviewer := review.New(w.begin, w, review.Options{Deliveries: config})
	touch := func(stored, installedChart string) string {
		req := &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, stored), Old: decodeRelease(t, stored), InstalledChart: installedChart}
		return apply(t, stored, reviewer.CompleteRelease(t.Context(), req))
	}
	created := touch(`{"metadata":{"name":"web"},"spec":{"chartRef":{"name":"artifact-1"},"values":{"affinityClass":"dc1"}}}`, "")
	installed := touch(created, "redis")
	reinstalling, replaced := touch(installed, ""), touch(installed, "other")
	for name, tt := range map[string]struct {
		release string
		want    delivery.Form
	}{
		"before the first install": {created, delivery.Scheduling}, "installed": {installed, delivery.Pod},
		"history cleared": {reinstalling, delivery.Pod}, "another chart": {replaced, delivery.Scheduling},
	} {
		// The Pod webhook selects the form from the spec and the annotations alone.
		how, err := config.For("artifact-1", decodeRelease(t, tt.release).Metadata.Annotations)
		if err != nil || how.Form != tt.want || strings.Contains(tt.release, "_scheduling") != (tt.want == delivery.Scheduling) {
			t.Errorf("%s: form %s, %v: %s", name, how.Form, err, tt.release)
		}
	}
}

// The mutating webhook is skipped here, so nothing restores what the update removes.
func TestDelivery_UpdateCannotRemoveTheDeliveredClass(t *testing.T) {
	for path, annotations := range map[string]map[string]string{
		"/spec/values/controller":  atNodeSelector,
		"/spec/postRenderers":      {delivery.FormAnnotation: "postRenderer"},
		"/spec/values/_scheduling": {delivery.FormAnnotation: "scheduling"},
		"/metadata/labels":         {delivery.FormAnnotation: "pod"},
	} {
		w := tenantWorld()
		stored, _ := admit(t, w, elsewhere, "", annotatedRelease(annotations, `{"values":{"affinityClass":"dc1"}}`))
		removed := apply(t, stored, []review.PatchOp{{Op: "remove", Path: path}})

		for updated, want := range map[string]review.Reason{stored: review.Unchanged, removed: review.ClassUnderived} {
			req := &review.ReleaseRequest{Namespace: elsewhere, Old: decodeRelease(t, stored), Object: decodeRelease(t, updated)}
			if v := review.New(w.begin, w, review.Options{}).Release(t.Context(), req); v.Reason != want {
				t.Errorf("%s: got %s, want %s", path, v.Reason, want)
			}
		}
	}
}

func TestDelivery_NoValuesIfInjectionIsOnEverywhere(t *testing.T) {
	w := tenantWorld()
	req := &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, namesDC1)}
	patch := review.New(w.begin, w, review.Options{Inject: true}).CompleteRelease(t.Context(), req)
	if got := derivedFields(t, apply(t, namesDC1, patch)); got != "dc1/explicit/" {
		t.Errorf("got %q, want the class without _scheduling", got)
	}
}
