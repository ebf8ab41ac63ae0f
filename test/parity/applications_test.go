package parity_test

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
	"github.com/cozystack/affinityclass/webhook/review"
)

// applications are objects of the platform that name a class, in a tenant's namespace and in
// one that is no tenant's.
func applications() *world {
	const home = "tenant-acme"
	w := &world{name: "applications", objects: append(classes(), class("void", `{}`), tenant("tenants", "acme", `{allowedAffinityClasses: [dc1, dc9]}`),
		namespace("shop", "affinity.cozystack.io/enforce: deny"), namespace(home, `affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"`))}
	for _, in := range []string{"shop", home} {
		for i, spec := range []string{`{affinityClass: dc1}`, `{affinityClass: dc2}`, `{affinityClass: dc9}`, `{affinityClass: void}`, `{affinityClass: Dc_1}`, `{affinityClass: 7}`, `{affinityClass: ""}`, `{}`} {
			w.cases = append(w.cases, &asked{about: "application", object: read(fmt.Sprintf("{apiVersion: apps.cozystack.io/v1alpha1, kind: Postgres, metadata: {name: a%d, namespace: %s}, spec: %s}", i, in, spec))[0]})
		}
	}
	return w
}

// taking are releases that name their class in a ConfigMap, and Pods of them.
func taking() *world {
	w := &world{name: "values from elsewhere", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"),
		read(`{apiVersion: v1, kind: ConfigMap, metadata: {name: values, namespace: shop}, data: {values.yaml: "affinityClass: dc1", other.yaml: "replicas: 1", name: dc2}}`)[0])}
	for i, from := range []string{
		`{kind: ConfigMap, name: values}`, `{kind: ConfigMap, name: values, valuesKey: other.yaml}`, `{kind: ConfigMap, name: values, valuesKey: name, targetPath: affinityClass}`,
		`{kind: ConfigMap, name: none, optional: true}`, `{kind: ConfigMap, name: none}`,
	} {
		name := fmt.Sprintf("r%d", i)
		made := release("shop", name, "")
		made["spec"] = object{"valuesFrom": []any{read(from)[0]}}
		w.cases = append(w.cases, &asked{about: "values", object: made})
		for n, spec := range []string{in("dc1"), in("dc2")} {
			w.cases = append(w.cases, &asked{about: "values", object: pod("shop", fmt.Sprintf("p%d-%d", i, n), name, spec)})
		}
	}
	return w
}

// untaken are releases that may name their class in what the server may not read by now.
func untaken() *world {
	w := taking()
	w.name, w.cases = "values forbidden", slices.DeleteFunc(w.cases, (*asked).ofPods)
	for _, a := range w.cases {
		a.about = "unread values"
	}
	w.fault = func(cluster *apiserver.Server, _ *state.State) { cluster.Forbid("configmaps") }
	return w
}

// valuesFrom reads what releases take values from, as the server does.
type valuesFrom struct{ client.Reader }

func (v valuesFrom) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	text, found, err := feed.ReadValuesKey(ctx, v, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err == nil && !found {
		err = review.ErrNoValues
	}
	return text, err
}
