package sequences_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// sequence holds the state of one random sequence.
type sequence struct {
	ctx   context.Context
	dice  *rand.Rand
	model *model
	tried []string
	seen  map[string]int // counts the situations that occurred; a run that misses one fails
}

// steps returns the number of steps in a normal or a long run.
func steps() int { return draws.Size(150, 5000) }

func TestSequences_ClusterMatchesModel(t *testing.T) {
	number := draws.Seed(t)
	p := &sequence{ctx: t.Context(), dice: rand.New(rand.NewPCG(number, 0)), model: newModel(), seen: map[string]int{}}
	taken := 0
	for ; taken < steps() || len(p.unseen()) > 0 && taken < 10*steps(); taken++ {
		tried, err := p.step()
		p.tried = append(p.tried, tried)
		if err != nil {
			t.Fatalf("step %d: %v\nafter\n%s", taken, err, p.last())
		}
		for _, space := range spaces {
			p.model.syncChildReleases(space)
		}
		if err := p.awaitModelState(); err != nil {
			t.Fatalf("step %d: %v\nafter\n%s", taken, err, p.last())
		}
		p.count()
	}
	t.Logf("%d steps: %v", taken, p.seen)
	if unseen := p.unseen(); len(unseen) > 0 {
		t.Errorf("nothing of this run was %q", unseen)
	}
}

// unseen returns the situations that have not occurred yet. About one run in eight needs extra steps
// to reach them all.
func (p *sequence) unseen() []string {
	return slices.DeleteFunc([]string{"explicit", "default", "parent", "former classes", "refused"},
		func(what string) bool { return p.seen[what] > 0 })
}

func (p *sequence) count() {
	for _, r := range p.model.releases {
		p.seen[r.source]++
		if len(r.previous) > 0 {
			p.seen["former classes"]++
		}
	}
}

func (p *sequence) last() string { return strings.Join(p.tried[max(0, len(p.tried)-12):], "\n") }

// lag is the time allowed for the webhook's watches to catch up.
const lag = 40 * time.Millisecond

// awaitModelState waits until the cluster matches the model.
func (p *sequence) awaitModelState() error {
	time.Sleep(lag)
	var err error
	space := pick(p.dice, spaces...)
	for deadline := time.Now().Add(retryTimeout); time.Now().Before(deadline); time.Sleep(lag) {
		if err = p.compare(); err == nil {
			err = p.pods(space)
		}
		if err == nil {
			return nil
		}
	}
	return err
}

func (p *sequence) compare() error {
	want, got := map[string]string{}, map[string]string{}
	for key, r := range p.model.releases {
		want[key] = fmt.Sprintf("label %q source %q previous %q given %s", r.label, r.source, strings.Join(r.previous, ","), r.given.text())
	}
	all := &unstructured.UnstructuredList{}
	all.SetGroupVersionKind(newRelease("", "").GroupVersionKind())
	if err := world.Client.List(p.ctx, all); err != nil {
		return err
	}
	for i := range all.Items {
		r := &all.Items[i]
		scheduling, _, _ := unstructured.NestedFieldNoCopy(r.Object, "spec", "values", "_scheduling")
		text, err := json.Marshal(scheduling)
		if err != nil {
			return err
		}
		notes := r.GetAnnotations()
		got[r.GetNamespace()+"/"+r.GetName()] = fmt.Sprintf("label %q source %q previous %q given %s",
			r.GetLabels()["apps.cozystack.io/affinity-class"], notes["affinity.cozystack.io/class-source"], notes["affinity.cozystack.io/previous-class"], text)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		return fmt.Errorf("releases (-model +cluster):\n%s", diff)
	}
	return nil
}

// text returns _scheduling as JSON with all keys present and sorted.
func (g deliveredClass) text() string {
	if g.class == "" {
		return "null"
	}
	tolerations := "[]"
	if g.tolerate != "" {
		tolerations = fmt.Sprintf(`[{"effect":"NoSchedule","key":%q,"operator":"Exists"}]`, g.tolerate)
	}
	selector := fmt.Sprintf(`{%q:%q}`, zone, g.class)
	if g.class == termsOnlyClass {
		selector = "{}"
	}
	return fmt.Sprintf(`{"affinityClass":%q,"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[`+
		`{"matchExpressions":[{"key":%q,"operator":"In","values":[%q]}]}]}},"nodeSelector":%s,"tolerations":%s}`, g.class, zone, g.class, selector, tolerations)
}

// pods checks which Pods a restricted namespace admits.
func (p *sequence) pods(space string) error {
	for _, name := range append(classes, "") {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: "probe"}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}}}
		if name != "" {
			pod.Spec.NodeSelector = map[string]string{zone: name}
		}
		inside := !p.model.restricted(space) || name != "" && p.model.classes[name] && p.model.allows(space, name)
		err := world.Client.Create(p.ctx, pod, client.DryRunAll)
		if inside && err != nil || !inside && !apierrors.IsForbidden(err) {
			return fmt.Errorf("a Pod of %s in zone %q: the model says inside=%v, the API server %v", space, name, inside, err)
		}
	}
	return nil
}

// awaitDeletion waits until a deleted object no longer exists.
func (p *sequence) awaitDeletion(object client.Object) {
	for range 500 {
		if apierrors.IsNotFound(world.Client.Get(p.ctx, client.ObjectKeyFromObject(object), object)) {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}
