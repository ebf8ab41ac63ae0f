package webhook_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

type costly struct {
	name string
	h    http.Handler
	body string
}

// everyKey is the text of every ConfigMap.
type everyKey string

func (text everyKey) Values(context.Context, string, review.ValuesReference) ([]byte, error) {
	return []byte(text), nil
}

// costlyReleases are small to write and were large to read.
func costlyReleases() []costly {
	taking := func(text string) http.Handler {
		return webhook.MutateRelease(judgingBy(restricted(), release, review.Options{Values: everyKey(text)}))
	}
	of := func(rest string) string { return asks("helm.toolkit.fluxcd.io", "v2", "helmreleases", rest) }
	spec := func(text string) string {
		return of(`"CREATE","object":{"metadata":{"name":"a"},"spec":{` + text + `}}`)
	}
	forged := func(place, values string) string {
		return releaseWith(map[string]string{delivery.RecordAnnotation: `{"class":{"nodeAffinity":{` + requiredTerms + `:{}}},"places":[{"part":"nodeSelector",` + place + `}]}`}, values)
	}
	const reference = `{"kind":"ConfigMap","name":"c"}`
	stored := func(form, leaf string) string {
		return `{"metadata":{"name":"a","annotations":{"` + delivery.FormAnnotation + `":"` + form + `"}},"spec":{"valuesFrom":[` + reference +
			`],"values":{"_scheduling":` + layers(1000, strings.Repeat("~", 200), leaf) + `}}}`
	}
	h := taking("x: &a " + listOf(30_000, "a") + " #*")
	return []costly{
		{"a record of a thousand keys that are written as one", h, forged(`"path":`+listOf(1000, `"\\"`), layers(1000, `\\`, listOf(50_000, "0")))},
		{"a record that differs in the last of 3,000 layers", h, forged(`"path":["p"],"was":`+layers(3000, "~", "1.0"), layers(1, "p", layers(3000, "~", "1")))},
		{"a stored class that differs below long keys", taking("["), of(`"UPDATE","object":` + stored("scheduling", "2") + `,"oldObject":` + stored("none", "1"))},
		{"half a million places", h, releaseWith(map[string]string{delivery.ValuesAnnotation: listOf(500_000, "a")}, "{}")},
		{"sixteen references to 30,000 values", h, spec(`"valuesFrom":` + listOf(16, reference))},
		{"a million references", h, spec(`"valuesFrom":` + listOf(1_000_000, "{}"))},
		{"a million post renderers", h, spec(`"postRenderers":` + listOf(1_000_000, "{}"))},
	}
}

type emptyNodes struct{ *placement.Snapshot }

func (e emptyNodes) Read(f func(*placement.Snapshot)) bool { f(e.Snapshot); return true }

func (e emptyNodes) Live(context.Context, string) (*placement.Snapshot, error) {
	return e.Snapshot, nil
}

func nodesOfDC1(n int) emptyNodes {
	nodes := emptyNodes{placement.NewSnapshot()}
	for i := range n {
		nodes.SetNode(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("n", i), Labels: map[string]string{"zone": "dc1"}}})
	}
	return nodes
}

// costlyResources is the dry run of a Pod that each node is short of 1,500 times.
func costlyResources() costly {
	requests := make([]string, 1500)
	for i := range requests {
		requests[i] = fmt.Sprintf(`"example.org/r%d":"1"`, i)
	}
	config := judgingBy(restricted(), release, review.Options{State: nodesOfDC1(900)})
	config.Access = &access{}
	return costly{"a dry run that asks 900 nodes for 1,500 resources", webhook.ValidatePod(config, policy.Deny),
		dry(podWith("", `,"containers":[{"resources":{"requests":{`+strings.Join(requests, ",")+`}}}]`))}
}

const never, exists = `{"key":"a","operator":"Gt","values":["x"]}`, `{"key":"a","operator":"Exists"}`

// costlyNeighbours have a binary value, for which their terms are held against 200 nodes.
func costlyNeighbours(t *testing.T) []costly {
	t.Helper()
	with := func(terms string) string {
		var pod review.Pod
		if err := json.Unmarshal([]byte(`{"metadata":{"name":"a","annotations":{"affinity.cozystack.io/binary":"{\"require_without_tag\":[\"x\"]}"}},`+
			`"spec":{"nodeSelector":{"zone":"dc1"},"affinity":{"nodeAffinity":{`+requiredTerms+`:{"nodeSelectorTerms":`+terms+`}}}}}`), &pod); err != nil {
			t.Fatal(err)
		}
		pod, _ = audit.Completed(pod)
		text, _ := json.Marshal(pod)
		return asks("", "v1", "pods", `"CREATE","object":`+string(text))
	}
	h := webhook.ValidatePod(judgingBy(restricted(), release, review.Options{State: nodesOfDC1(200)}), policy.Deny)
	return []costly{
		{"a binary value, and a term of 8,000 requirements", h, with(`[{"matchExpressions":` + listOf(8000, exists) + `}]`)},
		{"a binary value, and 5,000 terms that cannot be read", h, with(listOf(5000, `{"matchExpressions":[`+never+`]}`))},
	}
}

func longPreference() string {
	return podWith("", `,"affinity":{"nodeAffinity":{`+preferredTerms+`:[{"weight":1,"preference":{"matchExpressions":[`+strings.Repeat(exists+",", 4900)+never+`]}}]}}`)
}

// contradiction can be read, and leaves no steps to say which of its requirements are to blame.
func contradiction() string {
	return podWith("", `,"affinity":{"nodeAffinity":{`+requiredTerms+`:{"nodeSelectorTerms":[{"matchExpressions":[`+
		strings.Repeat(exists+",", 2400)+`{"key":"a","operator":"DoesNotExist"}]}]}}}`)
}

func TestAPodIsNotLetInForBeingTooMuchToLookAt(t *testing.T) {
	for _, tt := range costlyNeighbours(t) {
		if got := answer(t, post(t, tt.h, tt.body)); got.Allowed || !strings.Contains(got.Result.Message, "give it fewer terms") {
			t.Errorf("%s: %+v", tt.name, got.Result)
		}
	}
}
