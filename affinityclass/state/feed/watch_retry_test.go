package feed

import (
	"errors"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

func TestRetryWatch_GivesUpAfterConsecutiveRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts, failures := 0, 0
		retryWatch(t.Context(), "nodes", func(error) { failures++ }, func() error {
			if attempts++; attempts == maxRefusals { // another error resets the count
				return apierrors.NewServiceUnavailable("restarting")
			}
			if attempts > 10*maxRefusals {
				t.Fatal("retryWatch does not give up")
			}
			return apierrors.NewForbidden(corev1.Resource("nodes"), "", errors.New("no permission"))
		})
		if want := 2 * maxRefusals; attempts != want || failures != want {
			t.Errorf("got %d attempts and %d failures, want %d of each", attempts, failures, want)
		}
	})
}
