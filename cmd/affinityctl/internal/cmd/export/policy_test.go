package export

import (
	"strings"
	"testing"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types/ref"
	"k8s.io/apiserver/pkg/cel/environment"
	"sigs.k8s.io/yaml"
)

type expression struct{ Name, Expression, MessageExpression string }

// rules evaluates the policy's CEL expressions in the API server's environment.
type rules struct {
	t                                       *testing.T
	env                                     *cel.Env
	MatchConditions, Variables, Validations []expression
}

func newRules(t *testing.T) *rules {
	t.Helper()
	r := &rules{t: t}
	if err := yaml.Unmarshal(staticPolicy, r); err != nil {
		t.Fatal(err)
	}
	var known []cel.EnvOption
	for _, name := range []string{"object", "oldObject", "request", "params", "variables"} {
		known = append(known, cel.Variable(name, cel.DynType))
	}
	var err error
	if r.env, err = environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion()).StoredExpressionsEnv().Extend(known...); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rules) eval(expression string, given object) any {
	r.t.Helper()
	return r.evalValue(expression, given).Value()
}

func (r *rules) evalValue(expression string, given object) ref.Val {
	r.t.Helper()
	compiled, issues := r.env.Compile(expression)
	if issues.Err() != nil {
		r.t.Fatal(issues.Err())
	}
	program, err := r.env.Program(compiled)
	if err != nil {
		r.t.Fatal(err)
	}
	value, _, err := program.Eval(given)
	if err != nil {
		r.t.Fatalf("%s: %v", expression, err)
	}
	return value
}

// denial returns the message or expression of the first failing validation, or "" if the policy
// admits the Pod.
func (r *rules) denial(namespace string, pod, selectors object) string {
	r.t.Helper()
	return r.updateDenial(namespace, nil, pod, selectors)
}

// updateDenial is denial for an update of old, or for a create if old is nil.
func (r *rules) updateDenial(namespace string, old, pod, selectors object) string {
	r.t.Helper()
	request, variables := object{"namespace": namespace, "userInfo": object{}, "operation": "CREATE"}, object{}
	if old != nil {
		request["operation"] = "UPDATE"
	}
	given := object{"object": pod, "oldObject": old, "params": object{"data": selectors}, "request": request, "variables": variables}
	for _, each := range r.Variables {
		variables[each.Name] = r.evalValue(each.Expression, given)
	}
	for _, each := range r.MatchConditions {
		if r.eval(each.Expression, given) == false {
			return ""
		}
	}
	for _, each := range r.Validations {
		if r.eval(each.Expression, given) == true {
			continue
		}
		if each.MessageExpression != "" {
			return r.eval(each.MessageExpression, given).(string)
		}
		return each.Expression
	}
	return ""
}

func TestPolicy_Validations(t *testing.T) {
	selectors := object{"one": "zone=dc1", "two": "disk=ssd,zone=dc1", "either": "zone=dc1|disk=ssd,zone=dc2", "free": ""}
	dc1, ssd := object{"zone": "dc1"}, object{"zone": "dc2", "disk": "ssd", "size": "l"}
	rules := newRules(t)
	for _, tt := range []struct {
		namespace string
		selector  object
		want      string
	}{
		{"one", dc1, ""}, {"one", ssd, "zone=dc1"}, {"one", nil, "zone=dc1"},
		{"two", dc1, "disk=ssd, zone=dc1"}, {"two", object{"zone": "dc1", "disk": "ssd"}, ""},
		{"either", dc1, ""}, {"either", ssd, ""}, {"either", object{"zone": "dc2"}, "zone=dc1 or disk=ssd, zone=dc2"},
		{"free", nil, ""}, {"unknown", dc1, "variables.selectors != 'none'"},
	} {
		podSpec := object{}
		if tt.selector != nil {
			podSpec["nodeSelector"] = tt.selector
		}
		got := rules.denial(tt.namespace, object{"metadata": object{"name": "p"}, "spec": podSpec}, selectors)
		if (got == "") != (tt.want == "") || !strings.HasSuffix(got, tt.want) {
			t.Errorf("%s, %v: got %q, want %q", tt.namespace, tt.selector, got, tt.want)
		}
	}
	asking := object{"metadata": object{"annotations": object{"affinity.cozystack.io/binary": "{}"}}, "spec": object{}}
	if got := rules.denial("free", asking, selectors); got != rules.Validations[1].Expression {
		t.Errorf("a binary value: got %q", got)
	}
	mirror := object{"metadata": object{"annotations": object{"kubernetes.io/config.mirror": "x"}}, "spec": object{}}
	if got := rules.denial("free", mirror, selectors); got != rules.Validations[2].Expression {
		t.Errorf("a mirror: got %q", got)
	}
	for namespace, want := range map[string]string{"free": "", "one": rules.Validations[4].Expression} {
		if got := rules.denial(namespace, object{"metadata": object{}, "spec": object{"nodeSelector": dc1, "nodeName": "n"}}, selectors); got != want {
			t.Errorf("with a node in %s: got %q, want %q", namespace, got, want)
		}
	}
	for from, want := range map[string]string{"free": "", "one": rules.Validations[3].Expression} {
		of := object{"metadata": object{"labels": object{"helm.toolkit.fluxcd.io/namespace": from}}, "spec": object{}}
		if got := rules.denial("free", of, selectors); got != want {
			t.Errorf("of a release in %s: got %q, want %q", from, got, want)
		}
	}
}

func TestPolicy_ClassAnnotationsAndExclusiveTaints(t *testing.T) {
	entries, rules := object{"free": "", "reserved": ";gpu,spot", "annotated": ";;dc1;/a"}, newRules(t)
	pod := func(metadata, spec object) object { return object{"metadata": metadata, "spec": spec} }
	tolerating := func(toleration object) object { return pod(object{}, object{"tolerations": []any{toleration}}) }
	named := pod(object{"annotations": object{"affinity.cozystack.io/class": "dc1"}}, object{"nodeName": "n"})
	for _, tt := range []struct {
		name, namespace string
		old, pod        object
		denied          bool
	}{
		{"a class annotation", "free", nil, named, true},
		{"an exclusive taint", "reserved", nil, tolerating(object{"key": "spot"}), true},
		{"every taint", "reserved", nil, tolerating(object{"operator": "Exists"}), true},
		{"another taint", "reserved", nil, tolerating(object{"key": "gp"}), false},
		{"every taint, with no exclusive class", "annotated", nil, tolerating(object{"operator": "Exists"}), false},
		{"a node name", "reserved", nil, pod(object{}, object{"nodeName": "n"}), true},
		{"an update that adds an exclusive taint", "reserved", pod(object{}, object{}), tolerating(object{"key": "gpu"}), true},
		{"an update that keeps it", "reserved", tolerating(object{"key": "gpu"}), tolerating(object{"key": "gpu"}), false},
		{"an update that adds another taint to a bound Pod", "reserved", named, pod(named["metadata"].(object), object{"nodeName": "n", "tolerations": []any{object{"key": "a"}}}), false},
	} {
		if got := rules.updateDenial(tt.namespace, tt.old, tt.pod, entries); (got != "") != tt.denied {
			t.Errorf("%s: got %q, want a denial: %v", tt.name, got, tt.denied)
		}
	}
}
