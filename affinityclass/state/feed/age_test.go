package feed

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/harness"
)

// silence makes a fixture that heard of every kind so long ago.
func silence(w *Watch, long time.Duration) {
	for _, f := range w.kinds {
		f.heard.Store(time.Now().Add(-long).UnixNano())
	}
}

func TestTheAgeIsOfTheKindSilentTheLongest(t *testing.T) {
	f := feedByHand(state.TagsOnly)
	if f.Age() != 0 {
		t.Errorf("before anything is read it is %v old", f.Age())
	}
	silence(f.Watch, time.Hour)
	if age := f.Age(); age < time.Hour || age > time.Hour+time.Minute {
		t.Errorf("after an hour's silence it is %v old", age)
	}
	f.nodes.UpdateResourceVersion("7") // a bookmark
	if age := f.Age(); age < time.Hour {
		t.Errorf("nodes were heard of and Pods not, and it is %v old", age)
	}
	f.pods.UpdateResourceVersion("8")
	f.kinds[state.Namespace].UpdateResourceVersion("9")
	if age := f.Age(); age > time.Minute {
		t.Errorf("all were heard of, and it is %v old", age)
	}
}

func TestAWatchKeepsTheInventoryYoung(t *testing.T) {
	s := &stream{nodes: []*corev1.Node{node("n1")}, pods: []*corev1.Pod{pod("w1", "n1", "web")}}
	i := watching(s)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- i.Start(ctx) }()
	harness.Holds(t, "the first lists are read", func() bool { return i.HasSynced(Placed()...) && s.podWatch() != nil })
	pods := i.kinds[state.Pod]
	pods.heard.Store(time.Now().Add(-time.Hour).UnixNano())
	if i.Age() < time.Hour {
		t.Fatalf("it is %v old", i.Age())
	}
	s.podWatch().Action(watch.Bookmark, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "9"}})
	harness.Holds(t, "a bookmark makes it young", func() bool { return i.Age() < time.Minute })
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// refusing refuses every list and watch.
type refusing struct{ client.WithWatch }

func (refusing) RESTMapper() meta.RESTMapper { return mapper() }

func (refusing) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return errors.New("forbidden")
}

func (refusing) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	return nil, errors.New("forbidden")
}

func TestWhatIsRefusedKeepsNothingYoung(t *testing.T) {
	i := watching(refusing{})
	silence(i, time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := i.Start(ctx); err != nil {
		t.Error(err)
	}
	if i.Age() < time.Hour {
		t.Errorf("nothing could be read, and it is %v old", i.Age())
	}
}

// ending begins every watch and ends it at once, and lists nothing: so it is where an object
// cannot be read.
type ending struct {
	refusing
	listed chan struct{}
}

func (e ending) List(ctx context.Context, _ client.ObjectList, _ ...client.ListOption) error {
	select {
	case e.listed <- struct{}{}:
	case <-ctx.Done():
	}
	return errors.New("unreadable")
}

func (ending) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	w := watch.NewFakeWithChanSize(1, false)
	w.Error(&metav1.Status{Status: metav1.StatusFailure, Code: 500, Message: "unreadable"})
	return w, nil
}

func TestAListThatBeginsAndNeverEndsKeepsNothingYoung(t *testing.T) {
	e := ending{listed: make(chan struct{})}
	i := watching(e)
	silence(i, time.Hour)
	go i.kinds[state.Namespace].run(t.Context(), logr.Discard())
	<-e.listed // after it was tried as a stream
	if heard := time.Since(time.Unix(0, i.kinds[state.Namespace].heard.Load())); heard < time.Hour {
		t.Errorf("nothing could be read, and it was heard of %v ago", heard)
	}
}
