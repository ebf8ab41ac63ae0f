package app

import (
	"context"
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// scriptedReader returns the next of its errors from each Get.
type scriptedReader struct {
	client.Reader
	remaining []error
}

func (a *scriptedReader) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	next := a.remaining[0]
	a.remaining = a.remaining[1:]
	return next
}

func TestLiveReader_TrustsForbiddenOnlyWhenReady(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, "dc1", errors.New("no role"))
	notFound := apierrors.NewNotFound(schema.GroupResource{}, "dc1")
	notReady := errors.New("not ready")
	for _, test := range []struct {
		name    string
		answers []error
		ready   error
		want    error
	}{
		{"allowed", []error{nil}, notReady, nil},
		{"not found", []error{notFound}, notReady, notFound},
		{"forbidden during startup", []error{forbidden}, notReady, notReady},
		{"allowed after startup", []error{forbidden, nil}, nil, nil},
		{"still forbidden when ready", []error{forbidden, forbidden}, nil, forbidden},
	} {
		t.Run(test.name, func(t *testing.T) {
			reads := &scriptedReader{remaining: test.answers}
			reader := liveReader{reads, func(context.Context) error { return test.ready }}
			if err := reader.Get(t.Context(), client.ObjectKey{Name: "dc1"}, &v1alpha1.AffinityClass{}); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if len(reads.remaining) > 0 {
				t.Errorf("%d reads fewer than expected", len(reads.remaining))
			}
		})
	}
}
