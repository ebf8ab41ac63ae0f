package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

const deniedClass = `admission webhook "validate-affinityclass.affinity.cozystack.io" denied the request: `

func TestClassDeletion_DeniedWhileInUse(t *testing.T) {
	t.Parallel()
	ns := governed(t, "codes-delete")
	held := classWithAction("held", v1alpha1.Deny)
	createClasses(t, held)
	deploy(t, release{ns, "a", "held"})
	expectDeletionDenied(t, held, "HelmRelease codes-delete/a", 1)
	for _, name := range []string{"g", "f", "e", "d", "c", "b"} {
		deploy(t, release{ns, name, "held"})
	}
	expectDeletionDenied(t, held, "HelmRelease codes-delete/a, HelmRelease codes-delete/b, HelmRelease codes-delete/c, "+
		"HelmRelease codes-delete/d, HelmRelease codes-delete/e and 2 more", 5)
}

// expectDeletionDenied checks that a deletion and its dry run get the same denial, through both
// client-go and kubectl.
func expectDeletionDenied(t *testing.T, class *v1alpha1.AffinityClass, users string, causes int) {
	t.Helper()
	message := deniedClass + "AffinityClass held: it is in use by " + users + "; change them to another class first"
	for _, options := range [][]client.DeleteOption{nil, {client.DryRunAll}} {
		err := env.Client.Delete(t.Context(), class.DeepCopy(), options...)
		var answer apierrors.APIStatus
		if !apierrors.IsConflict(err) || !errors.As(err, &answer) || answer.Status().Code != 409 || answer.Status().Message != message {
			t.Errorf("the deletion returned\n%v\nwant 409\n%s", err, message)
			continue
		}
		if got := answer.Status().Details.Causes; len(got) != causes || got[0].Type != "Referrer" || got[0].Message != "HelmRelease codes-delete/a" {
			t.Errorf("the causes are %v, want %d", got, causes)
		}
	}
	for _, flags := range [][]string{nil, {"--dry-run=server"}} {
		_, output, err := kubectl(t, "", append([]string{"delete", "affinityclass", class.Name}, flags...)...)
		if want := "Error from server (Conflict): " + message + "\n"; err == nil || output != want {
			t.Errorf("kubectl delete %v says\n%s\nwant\n%s", flags, output, want)
		}
	}
}

func TestClassFinalizer_PresentWhileInUse(t *testing.T) {
	t.Parallel()
	ns := governed(t, "finalizer")
	held := classWithAction("finalized", v1alpha1.Deny)
	createClasses(t, held)
	web := deploy(t, release{ns, "web", held.Name})
	awaitFinalizer(t, held, true)
	remove(t, web.release.object())
	awaitFinalizer(t, held, false)
}

// A new release can race with the webhook's deletion check. The finalizer covers that case.
func TestClassDeletion_TerminatingClassIsStillEnforced(t *testing.T) {
	ns := governed(t, "terminating")
	held := classWithAction("terminated", v1alpha1.Deny)
	createClasses(t, held)
	web := deploy(t, release{ns, "web", held.Name})
	awaitFinalizer(t, held, true)
	disableDeletionCheck(t, held.Name)
	remove(t, held)
	if got := getClass(t, held.Name); got.DeletionTimestamp == nil {
		t.Fatal("the class is not being deleted")
	}
	if got, denied := tryCreate(t, web.pod()); !denied || got.Code != 403 || !strings.Contains(got.Message, `class "terminated"`) {
		t.Errorf("a Pod that breaks a terminating class: %+v", got)
	}
	if got, denied := tryCreate(t, web.inZone("dc1").pod()); denied {
		t.Errorf("a Pod that keeps a terminating class: %+v", got)
	}
	if got := getClass(t, held.Name); !slices.Equal(got.Finalizers, []string{reconcile.InUse}) {
		t.Errorf("the finalizers are %v while a release names the class", got.Finalizers)
	}
	remove(t, web.release.object())
	awaitDeleted(t, held)
}

// disableDeletionCheck stops the webhook from seeing class deletions until the test ends. This
// simulates a deletion that arrives just before a release. It waits until the API server applies the
// change.
func disableDeletionCheck(t *testing.T, class string) {
	t.Helper()
	setOperation := func(ctx context.Context, of admissionregistrationv1.OperationType) {
		config := &admissionregistrationv1.ValidatingWebhookConfiguration{}
		if err := env.Client.Get(ctx, client.ObjectKey{Name: "affinity-webhook-admission"}, config); err != nil {
			t.Fatal(err)
		}
		for i := range config.Webhooks {
			if strings.HasPrefix(config.Webhooks[i].Name, "validate-affinityclass.") {
				config.Webhooks[i].Rules[0].Operations = []admissionregistrationv1.OperationType{of}
			}
		}
		if err := env.Client.Update(ctx, config); err != nil {
			t.Fatal(err)
		}
	}
	setOperation(t.Context(), admissionregistrationv1.Update)
	t.Cleanup(func() { setOperation(context.WithoutCancel(t.Context()), admissionregistrationv1.Delete) })
	harness.Eventually(t, func() error { return env.Client.Delete(t.Context(), classWithAction(class, ""), client.DryRunAll) })
}

func awaitFinalizer(t *testing.T, class *v1alpha1.AffinityClass, want bool) {
	t.Helper()
	harness.Eventually(t, func() error {
		if got := getClass(t, class.Name); slices.Contains(got.Finalizers, reconcile.InUse) != want {
			return fmt.Errorf("AffinityClass %s has the finalizers %v", class.Name, got.Finalizers)
		}
		return nil
	})
}

func getClass(t *testing.T, name string) *v1alpha1.AffinityClass {
	t.Helper()
	class := &v1alpha1.AffinityClass{}
	if err := env.Client.Get(t.Context(), client.ObjectKey{Name: name}, class); err != nil {
		t.Fatal(err)
	}
	return class
}
