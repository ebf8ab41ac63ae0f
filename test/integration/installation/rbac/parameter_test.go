package rbac_test

import (
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// withdrawParameter makes the leader delete the parameter of waitForServer, by adding a replica that marks no Pods.
func withdrawParameter(t *testing.T, world *platform.Platform) {
	t.Helper()
	get := func() error {
		return world.Client.Get(t.Context(), client.ObjectKey{Name: parameter}, &admissionv1.ValidatingAdmissionPolicy{})
	}
	harness.Eventually(t, get)

	replica := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: platform.Namespace, Name: "replica", Labels: map[string]string{"pod-template-hash": "old"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: platform.Server + "-old", UID: "set", Controller: new(true)}},
		Finalizers:      []string{"example.org/keep"}, // the ReplicaSet does not exist
	}}
	replica.Spec.Containers = []corev1.Container{{Name: platform.Server, Image: "server"}}
	objects.Must(t, world.Client.Create(t.Context(), replica))
	harness.Holds(t, "the leader has withdrawn the parameter", func() bool { return apierrors.IsNotFound(get()) })
}

const minimalParameter = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: ` + parameter + `}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "true"}]
`

// With another policy or a binding, the server could lift the guards of its own account, or reject any request.
func TestRoles_ServerWritesNoPolicyButItsParameter(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()})
	_, err := platform.Prepare(t.Context(), cp, platform.Options{})
	objects.Must(t, err)
	rendered, err := platform.Rendered(t.Context(), nil, "policy/*")
	objects.Must(t, err)

	config, err := cp.ConfigFor(platform.Account)
	objects.Must(t, err)
	live, err := client.New(config, client.Options{})
	objects.Must(t, err)
	server := client.NewDryRunClient(live)

	// renamed returns the spec of the object under a name.
	renamed := func(object *unstructured.Unstructured, name string) *unstructured.Unstructured {
		made := &unstructured.Unstructured{Object: map[string]any{"spec": object.DeepCopy().Object["spec"]}}
		made.SetGroupVersionKind(object.GroupVersionKind())
		made.SetName(name)
		return made
	}
	apply := func(object *unstructured.Unstructured) error {
		return server.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("server"), client.ForceOwnership)
	}

	// This also shows that the denials below are not those of a role that is still missing.
	own := &unstructured.Unstructured{}
	objects.Must(t, yaml.Unmarshal([]byte(minimalParameter), own))
	harness.Eventually(t, func() error { return apply(own.DeepCopy()) })

	checked := 0
	for _, object := range rendered {
		if object.GroupVersionKind().Group != admissionv1.GroupName {
			continue
		}
		checked++
		results := map[string]error{
			"apply":         apply(renamed(object, object.GetName())),
			"update":        server.Update(t.Context(), object.DeepCopy()),
			"delete":        server.Delete(t.Context(), object.DeepCopy()),
			"create a copy": server.Create(t.Context(), renamed(object, "copy")),
			"apply a copy":  apply(renamed(object, "copy")),
		}
		if object.GetKind() == "ValidatingAdmissionPolicyBinding" {
			results["apply it with the parameter's name"] = apply(renamed(object, parameter))
			if bound, _, _ := unstructured.NestedString(object.Object, "spec", "policyName"); bound == parameter {
				t.Errorf("%s binds the parameter, so the server could reject any request", object.GetName())
			}
		}
		for request, err := range results {
			if !apierrors.IsForbidden(err) {
				t.Errorf("%s %s: %s: got %v, want Forbidden", object.GetKind(), object.GetName(), request, err)
			}
		}
	}
	if checked == 0 {
		t.Error("the chart has no admission policy")
	}
}
