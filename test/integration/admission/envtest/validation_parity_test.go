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

// checkCreateParity creates the object as a dry run, and checks that offline validation (package
// config/crd) reports the same errors as the API server: path, type and message. It returns the API
// server's error.
func checkCreateParity(t *testing.T, c client.Client, o client.Object) error {
	t.Helper()
	got := c.Create(t.Context(), o.DeepCopyObject().(client.Object), client.DryRunAll)
	compareValidation(t, got, marshalWithKind(t, c, o), nil)
	return got
}

// checkUpdateParity is checkCreateParity for an update of the stored object old.
func checkUpdateParity(t *testing.T, c client.Client, o, old client.Object) error {
	t.Helper()
	updated := o.DeepCopyObject().(client.Object)
	updated.SetResourceVersion(old.GetResourceVersion())
	got := c.Update(t.Context(), updated, client.DryRunAll)
	compareValidation(t, got, marshalWithKind(t, c, o), marshalWithKind(t, c, old))
	return got
}

// marshalWithKind returns the object as JSON with apiVersion and kind, as in a manifest.
func marshalWithKind(t *testing.T, c client.Client, o client.Object) []byte {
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

func compareValidation(t *testing.T, server error, o, old []byte) {
	t.Helper()
	broken, err := crd.Validate(t.Context(), o, old)
	if apierrors.IsBadRequest(server) && err != nil {
		return
	}
	if err != nil || server != nil && !apierrors.IsInvalid(server) {
		t.Fatalf("%.2000s:\nAPI server error: %v\noffline validation error: %v", o, server, err)
	}
	if diff := cmp.Diff(serverCauses(server), offlineCauses(broken)); diff != "" {
		t.Errorf("%.2000s:\ncauses (-API server +offline):\n%s", o, diff)
	}
}

// serverCauses returns the sorted causes of an API server error.
func serverCauses(answer error) []metav1.StatusCause {
	var status *apierrors.StatusError
	if !errors.As(answer, &status) {
		return nil
	}
	return sortCauses(status.ErrStatus.Details.Causes)
}

func offlineCauses(broken field.ErrorList) []metav1.StatusCause {
	var all []metav1.StatusCause
	for _, err := range broken {
		all = append(all, metav1.StatusCause{Type: metav1.CauseType(err.Type), Field: err.Field, Message: err.ErrorBody()})
	}
	return sortCauses(all)
}

// sortCauses sorts the causes and removes duplicates. On an update, the API server repeats a
// metadata error up to three times.
func sortCauses(all []metav1.StatusCause) []metav1.StatusCause {
	key := func(c metav1.StatusCause) string { return fmt.Sprint(c.Field, " ", c.Type, " ", c.Message) }
	return slices.Compact(slices.SortedFunc(slices.Values(all), func(a, b metav1.StatusCause) int { return strings.Compare(key(a), key(b)) }))
}
