package review_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// kept holds the contents of ConfigMaps and Secrets, by kind and name.
type kept struct {
	texts map[string]string
	err   error
	reads int
}

func (k *kept) Values(_ context.Context, _ string, from review.ValuesReference) ([]byte, error) {
	k.reads++
	text, ok := k.texts[from.Kind+" "+from.Name+" "+from.Key()]
	if !ok && k.err == nil {
		return nil, review.ErrNoValues
	}
	return []byte(text), k.err
}

func TestRelease_ClassFromValuesFrom(t *testing.T) {
	manyValues := "a: [" + strings.Repeat("1,", 40_000) + "1]"
	texts := map[string]string{
		"ConfigMap one values.yaml": "affinityClass: dc1\nreplicas: 2", "ConfigMap two values.yaml": "affinityClass: dc2",
		"ConfigMap plain values.yaml": "replicas: 2", "ConfigMap path class": "dc2", "ConfigMap bad values.yaml": "a: [", "ConfigMap seven values.yaml": "affinityClass: 7",
		"Secret hidden values.yaml":      "affinityClass: dc2",
		"ConfigMap anchored values.yaml": "where: &where dc2\naffinityClass: *where", "ConfigMap repeating values.yaml": "a: &a " + strings.Repeat("x", 16<<10) + "\nb: [" + strings.Repeat("*a,", 4000) + "*a]",
		"ConfigMap single class":     `'dc2'`,
		"ConfigMap unclosed class":   `"dc2`,
		"ConfigMap empty class":      "",
		"ConfigMap list values.yaml": "[a]",
		"ConfigMap many values.yaml": manyValues,
		"ConfigMap both values.yaml": "affinityClass: dc1\n" + manyValues,
		"ConfigMap json values.yaml": `"affinityClass": "dc2"`,
		"ConfigMap quoted class":     `"dc2"`,
		"ConfigMap long values.yaml": "a: " + strings.Repeat("x", 256<<10),
	}
	take := func(own string, references ...string) string {
		return `{"metadata":{"name":"web"},"spec":{"values":{` + own + `},"valuesFrom":[` + strings.Join(references, ",") + `]}}`
	}
	from := func(name string) string { return `{"kind":"ConfigMap","name":"` + name + `"}` }
	atPath := func(name string) string {
		return `{"kind":"ConfigMap","name":"` + name + `","valuesKey":"class","targetPath":"affinityClass"}`
	}
	for _, tt := range []struct {
		name, object string
		config       delivery.Config
		err          error
		class        string
		code         int32
		message      string
		warning      string
		reads        bool
	}{
		{name: "by the last that names one", object: take("", from("one"), from("two"), from("plain")), class: "dc2", reads: true},
		{name: "its own name wins, and nothing is read", object: take(`"affinityClass":"dc1"`, from("absent")), class: "dc1"},
		{name: "an empty annotation wins, and nothing is read", object: strings.Replace(take("", from("one")), `"name":"web"`, `"name":"web","annotations":{"affinity.cozystack.io/class":""}`, 1)},
		{name: "at a path", object: take("", `{"kind":"ConfigMap","name":"path","valuesKey":"class","targetPath":"affinityClass"}`), class: "dc2", reads: true},
		{name: "quoted at a path", object: take("", `{"kind":"ConfigMap","name":"quoted","valuesKey":"class","targetPath":"affinityClass"}`), class: "dc2", reads: true},
		{name: "literal quotes", object: take("", `{"kind":"ConfigMap","name":"quoted","valuesKey":"class","targetPath":"affinityClass","literal":true}`), code: 400, reads: true},
		{name: "another path is not looked at", object: take("", `{"kind":"ConfigMap","name":"absent","targetPath":"image.tag"}`)},
		{name: "what is optional may be absent", object: take("", `{"kind":"ConfigMap","name":"absent","optional":true}`), reads: true},
		{name: "an empty name of its own is none, and nothing is read", object: take(`"affinityClass":""`, from("one"))},
		{name: "an unreadable source is unknown", object: take("", from("one")), err: errors.New("away"), code: 503, message: "spec.valuesFrom[0], ConfigMap shop/one could not be read now", reads: true},
		{name: "so is an unreadable optional source", object: take("", `{"kind":"ConfigMap","name":"one","optional":true}`), err: errors.New("timeout"), code: 503, reads: true},
		{name: "invalid YAML is unknown", object: take("", from("bad")), code: 503, message: "ConfigMap shop/bad", reads: true},
		{name: "a source that is too long is unknown", object: take("", from("long")), code: 503, message: "ConfigMap shop/long", reads: true},
		{name: "a source whose aliases expand too far is unknown", object: take("", from("repeating")), code: 503, message: "ConfigMap shop/repeating", reads: true},
		{name: "a document that starts and ends with a quote", object: take("", from("json")), class: "dc2", reads: true},
		{name: "an alias", object: take("", from("anchored")), class: "dc2", reads: true},
		{name: "too many references", object: take("", slices.Repeat([]string{from("one")}, 17)...), code: 503,
			message: "spec.valuesFrom has 17 references, and the affinity webhook reads at most 16"},
		{name: "a name that is not a string", object: take("", from("seven")), code: 400, message: "spec.valuesFrom[0], ConfigMap shop/seven: affinityClass: it is a number", reads: true},
		{name: "Secrets are left alone", object: take("", `{"kind":"Secret","name":"hidden"}`), warning: "spec.valuesFrom[0], Secret shop/hidden, is not read, so an AffinityClass named there is ignored"},
		{name: "the platform's own Secret causes no warning", object: take("", `{"kind":"Secret","name":"cozystack-values"}`)},
		{name: "Secrets are read if that is configured", object: take("", `{"kind":"Secret","name":"hidden"}`), config: delivery.Config{ValuesFrom: []string{"Secret"}}, class: "dc2", reads: true},
		{name: "single quotes at a path", object: take("", atPath("single")), class: "dc2", reads: true},
		{name: "an unclosed quote at a path", object: take("", atPath("unclosed")), code: 400, reads: true},
		{name: "no text at a path", object: take("", atPath("empty")), reads: true},
		{name: "a list is unknown", object: take("", from("list")), code: 503, reads: true},
		{name: "too many values without a class are skipped", object: take("", from("two"), from("many")), class: "dc2", reads: true},
		{name: "too many values with a class are unknown", object: take("", from("both")), code: 503, reads: true},
		{name: "nothing is read for a remote release", object: strings.Replace(take("", from("bad")), `"spec":{`, `"spec":{"kubeConfig":{},`, 1)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, values := tenantWorld(), &kept{texts: texts, err: tt.err}
			reviewer := review.New(w.begin, w, review.Options{Values: values, Deliveries: tt.config})
			object := apply(t, tt.object, reviewer.CompleteRelease(t.Context(), &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, tt.object)}))
			v := reviewer.Release(t.Context(), &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, object)})
			if v.Code != tt.code || !strings.Contains(v.Message, tt.message) || v.Facts.Class() != tt.class {
				t.Errorf("got %d %s, class %q", v.Code, v.Message, v.Facts.Class())
			}
			if (len(v.Warnings) > 0) != (tt.warning != "") || tt.warning != "" && !strings.Contains(v.Warnings[0], tt.warning) {
				t.Errorf("warnings %q", v.Warnings)
			}
			if (values.reads > 0) != tt.reads {
				t.Errorf("%d reads", values.reads)
			}
			if tt.code != 503 {
				return
			}
			// An existing release is not blocked by it.
			again := &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, object), Old: decodeRelease(t, object)}
			if v := reviewer.Release(t.Context(), again); !v.Admits() {
				t.Errorf("an unrelated edit: %s", v.Message)
			}
		})
	}
}

func TestRelease_ChildIgnoresUnreadableValuesFrom(t *testing.T) {
	w := tenantWorld()
	w.cached["HelmRelease/app"] = release("app", "dc2")
	child := strings.Replace(takesCommon, `"name":"web"`, `"name":"web","labels":{"helm.toolkit.fluxcd.io/name":"app"}`, 1)

	got, v := written(t, w, &kept{err: errors.New("timeout")}, "", child)
	if fields := derivedFields(t, got); fields != "dc2/parent/ injected" || !v.Admits() {
		t.Errorf("got %q and %s: %s", fields, v.Kind, v.Message)
	}
}

func TestRelease_ValuesFromFollowsTheRulesOfANamedClass(t *testing.T) {
	for name, tt := range map[string]struct {
		text, want string
		reason     review.Reason
	}{
		"a reserved class needs the grant": {"affinityClass: gpu", "//", review.ClassReserved},
		"an empty name gets the default":   {`affinityClass: ""`, "dc1/default/ injected", review.ClassDerived},
	} {
		for _, kind := range []string{"ConfigMap", "Secret"} {
			w := reservedWorld(t, "ml")
			w.classes = w.classes.WithNamespace(elsewhere, policy.Namespace{Mode: policy.Deny, DefaultClass: "dc1"})
			values := &kept{texts: map[string]string{kind + " common values.yaml": tt.text}}

			got, v := written(t, w, values, "", strings.Replace(takesCommon, "ConfigMap", kind, 1))
			if fields := derivedFields(t, got); fields != tt.want || v.Reason != tt.reason {
				t.Errorf("%s, in a %s: got %q and %s: %s", name, kind, fields, v.Reason, v.Message)
			}
		}
	}
}

func TestTaken_ReturnsTheReadError(t *testing.T) {
	w := tenantWorld()
	r := review.New(w.begin, w, review.Options{Values: &kept{err: context.DeadlineExceeded}})
	class, err := r.ClassFromValues(t.Context(), &review.ReleaseRequest{Namespace: elsewhere, Object: decodeRelease(t, takesCommon)})
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got the class %q and the error %v", class, err)
	}
}
