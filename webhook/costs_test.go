package webhook_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// changing has every release name a class of 16 pairs and 16 terms, after eight others of
// the like: no Pod can be held against more.
func changing(ref lineage.Ref) (*lineage.Object, error) {
	object, err := release(ref)
	object.Labels[policy.ClassLabel] = "hard0"
	var former []string
	for i := 1; i <= 8; i++ {
		former = append(former, fmt.Sprint("hard", i))
	}
	object.Annotations = map[string]string{policy.PreviousAnnotation: strings.Join(former, ",")}
	return object, err
}

func hardClasses() *policy.Snapshot {
	p := policy.New()
	for n := range 9 {
		class := &v1alpha1.AffinityClass{}
		class.Name, class.Spec.NodeSelector = fmt.Sprint("hard", n), map[string]string{}
		for i := range 16 {
			class.Spec.NodeSelector[fmt.Sprint("pair-", i)] = fmt.Sprint("v", n)
		}
		p = p.With(class)
	}
	return p
}

// tangled are terms that no pair of a class follows from, and that take long to be sure of.
func tangled(terms int) string {
	var b strings.Builder
	for i := range terms {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, `{"matchExpressions":[{"key":"k%d","operator":"NotIn","values":["%d"]}]}`, i%60, i%11)
	}
	return `,"affinity":{"nodeAffinity":{` + requiredTerms + `:{"nodeSelectorTerms":[` + b.String() + `]}}}`
}

func owners(n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(`{"apiVersion":"v1","kind":"ConfigMap","name":"c%d","uid":"%d"}`, i, i)
	}
	return `,"ownerReferences":[` + strings.Join(list, ",") + `]`
}

// crowded has so many releases in every namespace, all of class dc1.
type crowded int

func (c crowded) Releases(namespaces []string) (all []*lineage.Object) {
	for _, namespace := range namespaces {
		for i := range c {
			one, _ := release(lineage.Ref{Namespace: namespace, Name: fmt.Sprint("r", i)})
			all = append(all, one)
		}
	}
	return all
}

// narrowing is asked of a Tenant whose list loses the class of all its releases, and of those below it.
func narrowing() *server {
	s, p := serve(release), policy.New()
	for i := range 256 {
		class := &v1alpha1.AffinityClass{}
		class.Name, class.Spec.NodeSelector = fmt.Sprint("dc", i), map[string]string{"zone": fmt.Sprint(i)}
		p = p.With(class)
	}
	p = p.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"}).WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "b", Allowed: p.Names()})
	s.config.Reviewer = review.New(review.Files(getter(release)), fixed.Policies{Policy: p}, review.Options{State: review.NotAsked{}, Releases: crowded(5000)})
	return s
}

// placing asks for a class at 128 places below 16 keys, beside a text of 1 MiB.
func placing() string {
	const deep = 15
	var places strings.Builder
	for i := range 128 {
		fmt.Fprintf(&places, "%sk%d: nodeSelector\n", strings.Repeat("a.", deep), i)
	}
	return releaseWith(map[string]string{policy.ClassAnnotation: "dc1", delivery.ValuesAnnotation: places.String()},
		strings.Repeat(`{"a":`, deep)+`{"big":"`+strings.Repeat("x", 1<<20)+`"}`+strings.Repeat("}", deep))
}

// recorded has 128 places, at each of which a record that anybody can write has left the
// largest class there is among so many terms.
func recorded() string {
	var class, now, places []string
	for i := range 16 {
		class = append(class, `{"matchExpressions":[`+strings.Repeat(`{"key":"k"},`, 30)+fmt.Sprintf(`{"key":"z%d"}]}`, i))
	}
	for i := range 128 {
		now = append(now, fmt.Sprintf(`{"matchExpressions":[{"key":"k"},{"key":"m%d"}]}`, i))
	}
	affinity := func(terms []string) string {
		return `{` + requiredTerms + `:{"nodeSelectorTerms":[` + strings.Join(terms, ",") + `]}}`
	}
	var values []string
	for i := range 128 {
		places = append(places, fmt.Sprintf(`{"path":["p%d"],"part":"nodeAffinity"}`, i))
		values = append(values, fmt.Sprintf(`"p%d":%s`, i, affinity(now)))
	}
	record := `{"class":{"nodeAffinity":` + affinity(class) + `},"places":[` + strings.Join(places, ",") + `]}`
	return releaseWith(map[string]string{delivery.RecordAnnotation: record}, "{"+strings.Join(values, ",")+"}")
}

// repeating has aliases that stand for a thousand times the annotation that they are in.
func repeating() string {
	places := "a: &a " + strings.Repeat("x", 16<<10) + "\nb: [" + strings.Repeat("*a,", 4000) + "*a]\n"
	return releaseWith(map[string]string{policy.ClassAnnotation: "dc1", delivery.ValuesAnnotation: places}, "{}")
}

// disordered has keys that the API server sorts in one way, and the canonical form of JSON in the other.
func disordered() string {
	stored := func(leaf string) string {
		return `{"metadata":{"name":"a"},"spec":{"values":{"_scheduling":` + layers(9000, "\ue000\":1,\"\U00010000", `"`+strings.Repeat(leaf, 1<<20)+`"`) + `}}}`
	}
	return asks("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"UPDATE","object":`+stored("a")+`,"oldObject":`+stored("b"))
}

func releaseWith(annotations map[string]string, values string) string {
	notes, _ := json.Marshal(annotations)
	return asks("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"CREATE","object":{"metadata":{"name":"a","annotations":`+string(notes)+`},"spec":{"values":`+values+`}}`)
}

// The table "What one request may cost" of docs/security.md has what this prints.
func TestWhatOneRequestMayCost(t *testing.T) {
	const most = overhead * 64 << 20 // bytes, garbage counted
	s, _, _ := previewing()
	hard := serve(release)
	hard.config.Reviewer = review.New(review.Files(getter(changing)), fixed.Policies{Policy: hardClasses()}, review.Options{State: review.NotAsked{}})
	long, escaped := strings.Repeat("x", 3<<19), strings.Repeat(`\u003c`, 3<<19)
	nested := strings.Repeat(`{"a":`, 100) + `"\u003c` + strings.Repeat("x", 1<<20) + `"` + strings.Repeat("}", 100)
	for _, tt := range slices.Concat(costlyReleases(), costlyNeighbours(t), []costly{
		costlyResources(),
		{"a term of 2,400 requirements that contradict each other", webhook.ValidatePod(s.config, policy.Deny), contradiction()},
		{"a dry run with a preference of 4,900 requirements", webhook.ValidatePod(s.config, policy.Deny), dry(longPreference())},
		{"a Pod of 1.5 MiB", webhook.ValidatePod(s.config, policy.Deny), podWith("", `,"containers":[{"args":["`+long+`"]}]`)},
		{"its dry run", webhook.ValidatePod(s.config, policy.Deny), dry(podWith("", `,"containers":[{"args":["`+long+`"]}]`))},
		{"its update", webhook.ValidatePod(s.config, policy.Deny), asks("", "v1", "pods", `"UPDATE","object":{"spec":{"hostname":"`+long+`"}},"oldObject":{"spec":{"hostname":"`+long+`"}}`)},
		{"its update, with each byte escaped to six", webhook.ValidatePod(s.config, policy.Deny), asks("", "v1", "pods", `"UPDATE","object":{"spec":{"hostname":"`+escaped+`"}},"oldObject":{"spec":{"hostname":"`+escaped+`"}}`)},
		{"a formula of 5,000 terms, and nine classes of 16 pairs", webhook.ValidatePod(hard.config, policy.Deny), fmt.Sprintf(podReview, "", tangled(5000))},
		{"3,000 owners", webhook.ValidatePod(s.config, policy.Deny), podWith(owners(3000), "")},
		{"values of 1 MiB, in a hundred layers", webhook.MutateRelease(s.config), releaseWith(map[string]string{policy.ClassAnnotation: "dc1"}, nested)},
		{"128 places below 16 keys, beside 1 MiB", webhook.MutateRelease(s.config), placing()},
		{"a class to be taken back from 128 places of 128 terms", webhook.MutateRelease(s.config), recorded()},
		{"aliases of a long string", webhook.MutateRelease(s.config), repeating()},
		{"the list of a tenant with 10,000 releases", webhook.ValidateTenant(narrowing().config), strings.Replace(asks("apps.cozystack.io", "v1alpha1", "tenants",
			`"UPDATE","object":{"metadata":{"name":"a"},"spec":{"allowedAffinityClasses":["dc2"]}},"oldObject":{"metadata":{"name":"a"},"spec":{}}`), `"tenant-a"`, `"tenant-root"`, 1)},
		{"two stored classes of 9,000 layers that are out of order", webhook.ValidateRelease(s.config), disordered()},
		{"as many elements as are read", webhook.ValidatePod(s.config, policy.Deny), podWith("", `,"tolerations":[`+strings.Repeat("{},", bounded.Elements-100)+`{}]`)},
	}) {
		t.Run(tt.name, func(t *testing.T) {
			answer(t, post(t, tt.h, tt.body)) // what is made once
			fastest := time.Hour
			var took uint64
			for range 2 {
				start := time.Now()
				took = allocated(func() { answer(t, post(t, tt.h, tt.body)) })
				fastest = min(fastest, time.Since(start))
			}
			t.Logf("%d KiB: %s, %.1f MiB", len(tt.body)>>10, fastest.Round(100*time.Microsecond), float64(took)/(1<<20))
			if took > most {
				t.Errorf("%d MiB, want at most %d", took>>20, most>>20)
			}
		})
	}
}
