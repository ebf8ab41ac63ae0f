package envtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/cozystack/affinityclass/config/crd"
)

// agree creates an object without keeping it and holds what the rules say of it
// offline to what the API server says: the verdict and each cause, with its path,
// its type and its words. It returns the server's answer.
func agree(t *testing.T, c client.Client, o client.Object) error {
	t.Helper()
	got := c.Create(t.Context(), o.DeepCopyObject().(client.Object), client.DryRunAll)
	compare(t, got, written(t, c, o), nil)
	return got
}

// agreeOnUpdate does the same of an update of old, which is stored.
func agreeOnUpdate(t *testing.T, c client.Client, o, old client.Object) error {
	t.Helper()
	updated := o.DeepCopyObject().(client.Object)
	updated.SetResourceVersion(old.GetResourceVersion())
	got := c.Update(t.Context(), updated, client.DryRunAll)
	compare(t, got, written(t, c, o), written(t, c, old))
	return got
}

// written is the object as a file has it.
func written(t *testing.T, c client.Client, o client.Object) []byte {
	t.Helper()
	o = o.DeepCopyObject().(client.Object)
	kind, err := apiutil.GVKForObject(o, c.Scheme())
	if err != nil {
		t.Fatal(err)
	}
	o.GetObjectKind().SetGroupVersionKind(kind)
	text, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func compare(t *testing.T, server error, o, old []byte) {
	t.Helper()
	broken, err := crd.Validate(t.Context(), o, old)
	if apierrors.IsBadRequest(server) && err != nil {
		return
	}
	if err != nil || server != nil && !apierrors.IsInvalid(server) {
		t.Fatalf("%.2000s:\nthe API server says %v\nthe rules cannot be asked: %v", o, server, err)
	}
	if diff := cmp.Diff(causes(server), offline(broken)); diff != "" {
		t.Errorf("%.2000s:\nwhat is wrong (-the API server +the rules):\n%s", o, diff)
	}
}

// causes are those of the API server's answer, sorted.
func causes(answer error) []metav1.StatusCause {
	var status *apierrors.StatusError
	if !errors.As(answer, &status) {
		return nil
	}
	return sorted(status.ErrStatus.Details.Causes)
}

func offline(broken field.ErrorList) []metav1.StatusCause {
	var all []metav1.StatusCause
	for _, err := range broken {
		all = append(all, metav1.StatusCause{Type: metav1.CauseType(err.Type), Field: err.Field, Message: err.ErrorBody()})
	}
	return sorted(all)
}

// sorted leaves out what is said again: of metadata that is updated the API server
// says the same up to three times.
func sorted(all []metav1.StatusCause) []metav1.StatusCause {
	key := func(c metav1.StatusCause) string { return fmt.Sprint(c.Field, " ", c.Type, " ", c.Message) }
	return slices.Compact(slices.SortedFunc(slices.Values(all), func(a, b metav1.StatusCause) int { return strings.Compare(key(a), key(b)) }))
}
