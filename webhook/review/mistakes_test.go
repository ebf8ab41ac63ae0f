package review_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

const ownPrefix = "affinity.cozystack.io/"

// keyed returns an object named web whose labels and annotations are lists of KEY=VALUE, with @ for
// the prefix of our keys.
func keyed(kind, labels, annotations string) *lineage.Object {
	parse := func(list string) map[string]string {
		entries := map[string]string{}
		for entry := range strings.FieldsSeq(strings.ReplaceAll(list, "@", ownPrefix)) {
			key, value, _ := strings.Cut(entry, "=")
			entries[key] = value
		}
		return entries
	}
	o := &lineage.Object{GroupKind: schema.ParseGroupKind(kind), Namespace: "shop", Name: "web", Labels: parse(labels), Annotations: parse(annotations)}
	if kind == "Namespace" {
		o.Namespace = ""
	}
	return o
}

func TestKeyMistakes_NameTheValidKey(t *testing.T) {
	type mistake struct {
		Reason      review.Reason
		Field, Edit string
	}
	const deployment, release = "Deployment.apps", "HelmRelease.helm.toolkit.fluxcd.io"
	unknown, misplaced := review.KeyUnknown, review.KeyMisplaced
	for _, tt := range []struct {
		name, kind, labels, annotations string
		want                            []mistake
	}{
		{"a valid Namespace", "Namespace", "@enforce=deny @inject=true team=a", "@allowed-classes=dc1 @default-class=dc1", nil},
		{"a valid release", release, "", "@class=dc1 @class-source=explicit @delivery=pod @inject-values=false", nil},
		{"a Pod's labels on its workload", deployment, "@workload=web tag.@db=", "@class=dc1", nil},
		{"an operator's resource that passes annotations on", "Cluster.postgresql.cnpg.io", "", "@binary={}", nil},
		{"a misspelled allow-list", "Namespace", "", "@allowed-class=dc1,gpu",
			[]mistake{{unknown, "metadata.annotations[@allowed-class]", "replace it with the annotation @allowed-classes"}}},
		{"a misspelled mode", "Namespace", "@enforced=deny", "",
			[]mistake{{unknown, "metadata.labels[@enforced]", "replace it with the label @enforce"}}},
		{"the mode as an annotation", "Namespace", "", "@enforce=deny",
			[]mistake{{misplaced, "metadata.annotations[@enforce]", "set it as a label"}}},
		{"the key of workloads on a Namespace", "Namespace", "", "@class=dc1",
			[]mistake{{misplaced, "metadata.annotations[@class]", "replace it with the annotation @default-class"}}},
		{"misspelled and a label", deployment, "@affinityClass=gpu", "",
			[]mistake{{unknown, "metadata.labels[@affinityClass]", "replace it with the annotation @class"}}},
		{"the valid key is not overwritten", deployment, "", "@class=dc1 @clazz=gpu",
			[]mistake{{unknown, "metadata.annotations[@clazz]", "remove it, because annotation @class is set"}}},
		{"no valid key is close", deployment, "", "@priority=high",
			[]mistake{{unknown, "metadata.annotations[@priority]", "remove it; the nearest valid key is @class"}}},
		{"a release", release, "", "@delivry=pod",
			[]mistake{{unknown, "metadata.annotations[@delivry]", "replace it with the annotation @delivery"}}},
		{"a Pod's key on its workload", deployment, "", "@binary={}", []mistake{{misplaced, "metadata.annotations[@binary]", "set it as an annotation of the Pod template"}}},
		{"a wrong prefix", deployment, "", "cozystack.io/class=gpu",
			[]mistake{{unknown, "metadata.annotations[cozystack.io/class]", "replace it with the annotation @class"}}},
		{"a misspelled prefix", "Namespace", "afinity.cozystack.io/enforce=deny", "",
			[]mistake{{unknown, "metadata.labels[afinity.cozystack.io/enforce]", "replace it with the label @enforce"}}},
		{"Cozystack's keys", "Namespace", "cozystack.io/system=true scheduler.cozystack.io/scheduling-class=a namespace.cozystack.io/host=a", "", nil},
		{"a tag as an annotation", "Pod", "", "tag.@db=", []mistake{{misplaced, "metadata.annotations[tag.@db]", "set it as a label"}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			short := strings.NewReplacer(ownPrefix, "@").Replace
			var got []mistake
			for _, m := range review.KeyMistakes(keyed(tt.kind, tt.labels, tt.annotations)) {
				got = append(got, mistake{m.Reason, short(m.Field), short(m.Fix.Text)})
				t.Log(m.Warning())
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestKeyMistakes_AreBounded(t *testing.T) {
	o := keyed("Pod", "", "")
	for i := range 10_000 {
		o.Annotations[fmt.Sprint(ownPrefix, i, strings.Repeat("x", 300))] = ""
	}
	found := review.KeyMistakes(o)
	if len(found) != 4 || len(found[0].Warning()) > 256 {
		t.Errorf("%d mistakes: %.500v", len(found), found)
	}
}

func TestKeyMistakes_AcceptEveryDocumentedKey(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/labels-and-annotations.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `affinity.cozystack.io/([a-z-]+)` \\| (label|annotation)[^|]*\\| (\\w+)").FindAllStringSubmatch(string(page), -1)
	if len(rows) < 20 {
		t.Fatalf("only %d keys were found in the reference", len(rows))
	}
	for _, row := range rows {
		entries := map[string]string{row[2]: "@" + row[1] + "=a"}
		kind := strings.NewReplacer("HelmRelease", lineage.HelmRelease.String(), "AffinityClass", "AffinityClass.cozystack.io").Replace(row[3])
		if found := review.KeyMistakes(keyed(kind, entries["label"], entries["annotation"])); len(found) > 0 {
			t.Errorf("add the key to ownKeys: %s", found[0].Warning())
		}
	}
}

func TestPod_ReportsKeysOfTemplateAndTopLevelOwner(t *testing.T) {
	fields := func(v review.Verdict) (found []string) {
		for _, m := range v.Facts.Mistakes {
			found = append(found, m.Object.Kind+" "+m.Field)
		}
		return found
	}
	c := newInjectionCase(t)
	c.deployment.Annotations = map[string]string{ownPrefix + "clazz": "dc1"}
	c.namespace.Restricted, c.namespace.AllowedClasses = true, "dc1,dc2"
	denied := c.reviewer().Pod(t.Context(), c.req)
	onOwner := "Deployment metadata.annotations[" + ownPrefix + "clazz]"
	if denied.Admits() || !slices.Equal(fields(denied), []string{onOwner}) || !slices.Equal(denied.Warnings, denied.Facts.Ignored) {
		t.Errorf("a Pod is %s with the mistakes %q and the warnings %q", denied.Kind, fields(denied), denied.Warnings)
	}

	c.req.Pod, c.req.Template = review.Pod{}, &review.Template{Owner: c.deployment, Path: "spec.template"}
	c.req.Pod.Metadata.Labels = classAnnotation("dc1")
	want := []string{"Deployment spec.template.metadata.labels[" + policy.ClassAnnotation + "]", onOwner}
	if diff := cmp.Diff(want, fields(c.reviewer().Template(t.Context(), c.req))); diff != "" {
		t.Errorf("the mistakes of a template (-want +got):\n%s", diff)
	}
}

func TestExemptionMistakes_BuiltInControllerInAllNamespaces(t *testing.T) {
	const system = "system:serviceaccount:kube-system:"
	now := time.Unix(1_800_000_000, 0)
	type spec = v1alpha1.AffinityExemptionSpec
	for name, tt := range map[string]struct {
		spec spec
		want int
	}{
		"limited only by ownerKind": {spec{Usernames: []string{"ops", system + "replicaset-controller"}, OwnerKind: &v1alpha1.OwnerKind{Group: "apps", Kind: "ReplicaSet"}}, 1},
		"all of kube-system":        {spec{Usernames: []string{system + "*"}}, 1},
		"the controller manager":    {spec{Usernames: []string{"system:kube-controller-manager"}}, 1},
		"limited to a namespace":    {spec{Usernames: []string{system + "job-controller"}, Namespaces: []string{"backup"}}, 0},
		"expired":                   {spec{Usernames: []string{system + "job-controller"}, Expires: &metav1.Time{Time: now}}, 0},
		"another controller":        {spec{Usernames: []string{"system:serviceaccount:cdi:cdi-sa"}}, 0},
	} {
		if got := review.ExemptionMistakes("e", tt.spec, now); len(got) != tt.want || tt.want > 0 && got[0].Reason != review.ExemptionUnscoped {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
