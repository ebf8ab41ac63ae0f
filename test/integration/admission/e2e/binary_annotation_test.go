package e2e_test

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const binaryPath = "metadata.annotations[affinity.cozystack.io/binary]"

// binaryEntry is one entry of values.yaml. The header of that file describes the fields.
type binaryEntry struct {
	Value, Verdict, Path, Says, Becomes string
	Pad                                 int
}

func (e binaryEntry) text() string {
	return e.Value + strings.Repeat(" ", max(0, e.Pad-len(e.Value)))
}

func binaryCorpus(t *testing.T) []binaryEntry {
	t.Helper()
	data, err := os.ReadFile("../../../testdata/binary-affinity/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var entries []binaryEntry
	if err := yaml.UnmarshalStrict(data, &entries); err != nil || len(entries) < 200 {
		t.Fatalf("a corpus of %d values: %v", len(entries), err)
	}
	return entries
}

// podWithBinaryAffinity returns a Pod without owners that has the given annotation value.
func podWithBinaryAffinity(in, name, value string) *corev1.Pod {
	pod := podOf(in, name)
	pod.Annotations = map[string]string{binaryaffinity.Annotation: value}
	return pod
}

// Every malformed value is rejected with status 400 and its field path, on create and on update, in
// deny and in audit mode. The test goes through the API server because it drops or truncates parts
// of a webhook response.
func TestBinaryAnnotation_MalformedValuesAreRejectedWithPath(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"deny", "audit"} {
		ns := createNamespace(t, "malformed-"+mode, map[string]string{enforce: mode})
		stored := podWithBinaryAffinity(ns, "stored", "{}")
		stored.Spec.SchedulerName = "nobody"
		create(t, stored)
		count := 0
		for _, e := range binaryCorpus(t) {
			if e.Verdict != "malformed" {
				continue
			}
			count++
			e.expectRejected(t, "create", env.Client.Create(t.Context(), podWithBinaryAffinity(ns, "new", e.text())))
			patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{binaryaffinity.Annotation: e.text()}}})
			objects.Must(t, err)
			e.expectRejected(t, "update", env.Client.Patch(t.Context(), stored.DeepCopy(), client.RawPatch(types.MergePatchType, patch)))
		}
		t.Logf("%d values in mode %s", count, mode)
	}
}

func (e binaryEntry) expectRejected(t *testing.T, verb string, err error) {
	t.Helper()
	var answer apierrors.APIStatus
	if !errors.As(err, &answer) {
		t.Errorf("%s with %q: %v", verb, e.Value, err)
		return
	}
	status := answer.Status()
	if status.Code != 400 || status.Details == nil || len(status.Details.Causes) == 0 {
		t.Errorf("%s with %q returned %d: %s", verb, e.Value, status.Code, status.Message)
		return
	}
	if cause := status.Details.Causes[0]; cause.Field != binaryPath+e.Path || !strings.Contains(cause.Message, e.Says) || !strings.Contains(status.Message, e.Says) {
		t.Errorf("%s with %q returned %s: %s", verb, e.Value, cause.Field, status.Message)
	}
}

func TestBinaryAnnotation_ValidValuesAreTranslated(t *testing.T) {
	t.Parallel()
	ns := governed(t, "wellformed")
	for _, e := range binaryCorpus(t) {
		if e.Verdict == "malformed" {
			continue
		}
		parsed, errs := binaryaffinity.Parse(e.Becomes, nil)
		if len(errs) > 0 {
			t.Fatal(errs)
		}
		if parsed.Value.Requires() {
			continue // a requirement can be denied because no node satisfies it
		}
		pod := podWithBinaryAffinity(ns, "new", e.text())
		if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			t.Errorf("%q: %v", e.Value, err)
			continue
		}
		want, record := binaryaffinity.Translate(parsed.Value, nil).Append(nil), e.Becomes
		if parsed.Value.Empty() {
			record = ""
		}
		if diff := cmp.Diff(want, pod.Spec.Affinity); diff != "" || pod.Annotations[binaryaffinity.TranslatedAnnotation] != record {
			t.Errorf("%q, recorded as %q: %s", e.Value, pod.Annotations[binaryaffinity.TranslatedAnnotation], diff)
		}
	}
}

// Changing the annotation of an existing Pod returns a warning and leaves its terms unchanged. The
// API server does not call the webhook for other updates.
func TestBinaryAnnotation_UpdateKeepsExistingTerms(t *testing.T) {
	t.Parallel()
	ns := governed(t, "another")
	pod := podWithBinaryAffinity(ns, "web", `{"prefer_with_tag":["a"]}`)
	pod.Spec.SchedulerName = "nobody"
	create(t, pod)
	before := pod.Spec.Affinity.DeepCopy()
	const next = "Pod another/web: " + binaryPath + " applies only to new Pods; this Pod keeps the affinity terms that it was created with"
	const weights = binaryPath + ` has weights, which are deprecated; only their sign is used; write {"prefer_with_tag":["b"]}`
	annotate := func(patch string) func(client.Client) error {
		return func(c client.Client) error {
			return c.Patch(t.Context(), pod, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{`+patch+`}}}`)))
		}
	}
	log := openAuditLog(t)
	jane, h := newRecordingClient(t, "jane")
	for _, tt := range []struct {
		patch string
		want  []string
	}{
		{`"other":"x"`, nil},
		{`"affinity.cozystack.io/binary":"{\"b\":7}"`, []string{weights, next}},
		{`"other":"y"`, nil},
		{`"affinity.cozystack.io/binary":null`, []string{next}},
	} {
		if diff := cmp.Diff(tt.want, h.during(t, annotate(tt.patch), jane)); diff != "" {
			t.Errorf("%s, (-want +got):\n%s", tt.patch, diff)
		}
	}
	if diff := cmp.Diff(before, pod.Spec.Affinity); diff != "" {
		t.Errorf("the terms changed: %s", diff)
	}
	changed := map[string]string{"verdict": "Allowed", "reason": "BinaryChanged"}
	if diff := cmp.Diff([]map[string]string{{}, changed, {}, changed}, log.podRequests(t, ns, "patch")); diff != "" {
		t.Errorf("audit annotations, (-want +got):\n%s", diff)
	}
}
