package parity_test

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/webhook/review"
)

// applicationScenario has Cozystack applications that name a class, in a tenant's namespace and in
// an ordinary one.
func applicationScenario() *scenario {
	const home = "tenant-acme"
	w := &scenario{name: "applications", objects: append(classes(), class("void", `{}`), tenant("tenants", "acme", `{allowedAffinityClasses: [dc1, dc9]}`),
		namespace("shop", "affinity.cozystack.io/enforce: deny"), namespace(home, `affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"`))}
	for _, in := range []string{"shop", home} {
		for i, spec := range []string{`{affinityClass: dc1}`, `{affinityClass: dc2}`, `{affinityClass: dc9}`, `{affinityClass: void}`, `{affinityClass: Dc_1}`, `{affinityClass: 7}`, `{affinityClass: ""}`, `{}`} {
			w.cases = append(w.cases, &testCase{about: "application", object: parseYAML(fmt.Sprintf("{apiVersion: apps.cozystack.io/v1alpha1, kind: Postgres, metadata: {name: a%d, namespace: %s}, spec: %s}", i, in, spec))[0]})
		}
	}
	return w
}

// valuesFromScenario has releases that name their class in a ConfigMap, and Pods of those releases.
func valuesFromScenario() *scenario {
	w := &scenario{name: "valuesFrom", objects: append(classes(), namespace("shop", "affinity.cozystack.io/enforce: deny"),
		parseYAML(`{apiVersion: v1, kind: ConfigMap, metadata: {name: values, namespace: shop}, data: {values.yaml: "affinityClass: dc1", other.yaml: "replicas: 1", name: dc2}}`)[0])}
	for i, from := range []string{
		`{kind: ConfigMap, name: values}`, `{kind: ConfigMap, name: values, valuesKey: other.yaml}`, `{kind: ConfigMap, name: values, valuesKey: name, targetPath: affinityClass}`,
		`{kind: ConfigMap, name: none, optional: true}`, `{kind: ConfigMap, name: none}`,
	} {
		name := fmt.Sprintf("r%d", i)
		obj := release("shop", name, "")
		obj["spec"] = object{"valuesFrom": []any{parseYAML(from)[0]}}
		w.cases = append(w.cases, &testCase{about: "values", object: obj})
		for n, spec := range []string{zoneSelector("dc1"), zoneSelector("dc2")} {
			w.cases = append(w.cases, &testCase{about: "values", object: pod("shop", fmt.Sprintf("p%d-%d", i, n), name, spec)})
		}
	}
	return w
}

// forbiddenValuesScenario has the releases of valuesFromScenario, but reading ConfigMaps is
// forbidden.
func forbiddenValuesScenario() *scenario {
	w := valuesFromScenario()
	w.name, w.cases = "values forbidden", slices.DeleteFunc(w.cases, (*testCase).producesPods)
	for _, a := range w.cases {
		a.about = "unread values"
	}
	w.fault = func(cluster *apiserver.Server, _ *state.State) { cluster.Forbid("configmaps") }
	return w
}

// valuesFrom resolves the valuesFrom references of a release in the same way as the server.
type valuesFrom struct{ client.Reader }

func (v valuesFrom) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	text, found, err := feed.ReadValuesKey(ctx, v, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err == nil && !found {
		err = review.ErrNoValues
	}
	return text, err
}
