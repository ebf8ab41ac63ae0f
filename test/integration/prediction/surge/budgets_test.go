package surge_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// budgetCases returns the number of random sets of budgets to try on the same Pods.
func budgetCases() int { return draws.Size(25, 500) }

// Responses of the eviction API, and names used by the test.
const (
	goes    = "may go"
	waits   = "not now"        // 429
	refuses = "more than one"  // 500
	guarded = "guarded"        // the node whose Pods are evicted
	share   = "share"          // the label by which budgets overlap
	own     = "app"            // the label that identifies an application
	unready = "guarded-absent" // the application that has no Ready Pod
)

// The budgets use minAvailable and maxUnavailable, as numbers and percentages, and may overlap. The
// audit must report a Pod as blocked exactly when the eviction API rejects its eviction.
func TestBudgets_MatchEvictionAPI(t *testing.T) {
	start := draws.Seed(t)
	d := &generator{Rand: rand.New(rand.NewPCG(start, 2))}
	addNodes(t, inPool(guarded, guarded))
	for i, name := range []string{"guarded-one", "guarded-two", "guarded-three", unready} {
		app := service(name, guarded, "10m", int32(i+1))
		app.Spec.Template.Labels[share] = strconv.Itoa(i % 2)
		create(t, app)
		t.Cleanup(func() { remove(t, name) })
		awaitBound(t, name, guarded, i+1)
	}
	markNotReady(t)
	answers := map[string]int{}
	for range budgetCases() {
		budgets := d.budgets()
		for _, b := range budgets {
			create(t, b)
		}
		awaitBudgetStatus(t, len(budgets))
		want, got := compareEvictions(t)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-eviction API +audit):\n%s", describeBudgets(budgets), diff)
		}
		for _, answer := range want {
			answers[answer]++
		}
		for _, b := range budgets {
			if err := api.Delete(cleanupContext(t), b); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Logf("%d cases: %v", budgetCases(), answers)
	if answers[goes] == 0 || answers[waits] == 0 || answers[refuses] == 0 {
		t.Errorf("%v: the generated cases do not cover every outcome", answers)
	}
}

// markNotReady marks the Pods of one application as not Ready.
func markNotReady(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error {
		for _, pod := range pods(t, client.HasLabels{share}) {
			for _, c := range pod.Status.Conditions {
				if c.Type == corev1.PodReady && c.Status != corev1.ConditionTrue {
					return fmt.Errorf("pod %s is not Ready", pod.Name)
				}
			}
			if pod.Status.Phase != corev1.PodRunning {
				return fmt.Errorf("pod %s is %s", pod.Name, pod.Status.Phase)
			}
		}
		return nil
	})
	for _, pod := range pods(t, client.MatchingLabels{own: unready}) {
		for i := range pod.Status.Conditions {
			if pod.Status.Conditions[i].Type == corev1.PodReady {
				pod.Status.Conditions[i].Status = corev1.ConditionFalse
			}
		}
		if err := api.Status().Update(cleanupContext(t), &pod); err != nil {
			t.Fatal(err)
		}
	}
}

// budgets generates one to three budgets, each for one application or a group of them.
func (d *generator) budgets() []*policyv1.PodDisruptionBudget {
	var all []*policyv1.PodDisruptionBudget
	for i := range 1 + d.IntN(3) {
		b := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: "budget-" + strconv.Itoa(i), Labels: map[string]string{share: ""}}}
		key, value := own, pick(d, "guarded-one", "guarded-two", "guarded-three", unready)
		if d.oneIn(3) {
			key, value = share, pick(d, "0", "1")
		}
		b.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{key: value}}
		amount := pick(d, intstr.FromInt32(int32(d.IntN(4))), intstr.FromString(pick(d, "0%", "34%", "50%", "100%")))
		if d.oneIn(2) {
			b.Spec.MinAvailable = &amount
		} else {
			b.Spec.MaxUnavailable = &amount
		}
		if d.oneIn(3) {
			b.Spec.UnhealthyPodEvictionPolicy = new(pick(d, policyv1.AlwaysAllow, policyv1.IfHealthyBudget))
		}
		all = append(all, b)
	}
	return all
}

// awaitBudgetStatus waits until the controller has seen every budget.
func awaitBudgetStatus(t *testing.T, many int) {
	t.Helper()
	harness.Eventually(t, func() error {
		var list policyv1.PodDisruptionBudgetList
		if err := api.List(cleanupContext(t), &list, client.InNamespace(space), client.HasLabels{share}); err != nil {
			return err
		}
		for i := range list.Items {
			if b := &list.Items[i]; b.Status.ObservedGeneration != b.Generation || len(b.Status.Conditions) == 0 {
				return fmt.Errorf("budget %s is not seen yet", b.Name)
			}
		}
		if len(list.Items) != many {
			return fmt.Errorf("%d budgets, want %d", len(list.Items), many)
		}
		return nil
	})
}

// compareEvictions returns the eviction API's response and the audit's prediction for each Pod. It
// retries if a budget's status changed in between.
func compareEvictions(t *testing.T) (want, got map[string]string) {
	t.Helper()
	for {
		q := readDrainRequest(t, guarded, surge.DrainSized)
		before := budgetVersions(t, q)
		report := audit(t, q)
		want, got = map[string]string{}, map[string]string{}
		for _, key := range report.Leaving {
			got[key.Name] = goes
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
			want[key.Name] = evictionResult(t, api.SubResource("eviction").Create(cleanupContext(t), pod, &policyv1.Eviction{}, client.DryRunAll))
		}
		for _, hold := range report.Holds {
			for _, key := range hold.Pods {
				switch {
				case hold.Why == surge.Shared:
					got[key.Name] = refuses
				case hold.Stops():
					got[key.Name] = waits
				}
			}
		}
		if cmp.Equal(before, budgetVersions(t, nil)) {
			return want, got
		}
	}
}

// budgetVersions returns the resourceVersions of the budgets, and adds the budgets to q unless it
// is nil.
func budgetVersions(t *testing.T, q *surge.Question) map[string]string {
	t.Helper()
	var list policyv1.PodDisruptionBudgetList
	if err := api.List(cleanupContext(t), &list, client.InNamespace(space), client.HasLabels{share}); err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	for i := range list.Items {
		found[list.Items[i].Name] = list.Items[i].ResourceVersion
		if q != nil {
			q.Survey.AddBudget(&list.Items[i])
		}
	}
	return found
}

func evictionResult(t *testing.T, err error) string {
	t.Helper()
	var status apierrors.APIStatus
	switch {
	case err == nil:
		return goes
	case apierrors.IsTooManyRequests(err):
		return waits
	case errors.As(err, &status) && status.Status().Code == 500:
		return refuses
	}
	t.Fatal(err)
	return ""
}

func describeBudgets(budgets []*policyv1.PodDisruptionBudget) string {
	text := ""
	for _, b := range budgets {
		text += fmt.Sprintf("%s of %v: min %v, max %v; ", b.Name, b.Spec.Selector.MatchLabels, b.Spec.MinAvailable, b.Spec.MaxUnavailable)
	}
	return text
}
