package workload_test

import (
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/cozystack/affinityclass/affinityclass/workload"
)

func TestBuiltIn_MatchesTheAPITypes(t *testing.T) {
	kinds := workload.BuiltInKinds()
	for i, resource := range workload.BuiltIn() {
		if kinds[i] != resource.GroupKind() {
			t.Errorf("BuiltInKinds()[%d] = %s, want %s", i, kinds[i], resource.GroupKind())
		}
		if want, _ := meta.UnsafeGuessKindToResource(resource.GroupVersionKind); resource.Plural != want.Resource {
			t.Errorf("%s: Plural = %q, want %q", resource.Kind, resource.Plural, want.Resource)
		}
		typ, ok := scheme.Scheme.AllKnownTypes()[resource.GroupVersionKind]
		if !ok {
			t.Fatalf("client-go has no type for %s", resource.GroupVersionKind)
		}
		for name := range strings.SplitSeq(resource.TemplatePath, ".") {
			field, ok := typ.FieldByNameFunc(func(goName string) bool { return strings.EqualFold(goName, name) })
			if !ok {
				t.Fatalf("%s: %s has no field %s", resource.Kind, typ, name)
			}
			if typ = field.Type; typ.Kind() == reflect.Pointer {
				typ = typ.Elem()
			}
		}
		if typ != reflect.TypeFor[corev1.PodTemplateSpec]() {
			t.Errorf("%s: %s is a %s, want a PodTemplateSpec", resource.Kind, resource.TemplatePath, typ)
		}
	}
}
