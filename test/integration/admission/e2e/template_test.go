package e2e_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// warningRecorder collects the warnings that a client receives.
type warningRecorder struct {
	mu       sync.Mutex
	warnings []string
}

func (h *warningRecorder) HandleWarningHeader(_ int, _ string, text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.warnings = append(h.warnings, text)
}

// during calls do and returns the warnings that it received, without previews.
func (h *warningRecorder) during(t *testing.T, do func(client.Client) error, of client.Client) []string {
	t.Helper()
	h.warnings = nil
	if err := do(of); err != nil {
		t.Fatal(err)
	}
	output, _ := h.split()
	return output
}

// split separates the preview warnings from the others.
func (h *warningRecorder) split() (output, previews []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, text := range h.warnings {
		if strings.HasPrefix(text, "preview: ") {
			previews = append(previews, text)
		} else {
			output = append(output, text)
		}
	}
	return output, previews
}

// newRecordingClient returns a client for a cluster administrator with the given name, and the
// recorder of its warnings.
func newRecordingClient(t *testing.T, user string) (client.Client, *warningRecorder) {
	t.Helper()
	config, err := cp.ConfigFor(user, "system:masters")
	if err != nil {
		t.Fatal(err)
	}
	h := &warningRecorder{}
	config.WarningHandler = rest.WarningHandler(h)
	c, err := client.New(config, client.Options{Scheme: env.Client.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	return c, h
}

// workloadsByKind returns one object of each of five kinds that have a Pod template.
func workloadsByKind(w workload) map[string]client.Object {
	return map[string]client.Object{
		"Deployment": w.deployment(0), "StatefulSet": w.statefulSet(), "DaemonSet": w.daemonSet(),
		"Job": w.job(), "CronJob": w.cronJob("0 0 29 2 *"),
	}
}

// awaitWarnings repeats do until it gets the wanted warnings. It retries because the workload
// webhook fails open after one second, which a busy machine can exceed.
func awaitWarnings(t *testing.T, user, what string, want []string, do func(client.Client) error) {
	t.Helper()
	c, h := newRecordingClient(t, user)
	harness.Eventually(t, func() error {
		if diff := cmp.Diff(want, h.during(t, do, c)); diff != "" {
			return fmt.Errorf("%s, (-want +got):\n%s", what, diff)
		}
		return nil
	})
}

func TestTemplate_ViolationGetsWarning(t *testing.T) {
	ns := governed(t, "template")
	bare := deploy(t, release{ns, "web", "dc1"})
	lost := deploy(t, release{ns, "lost", "dc8"})
	audited := deploy(t, release{audited(t, "template-audit"), "web", "dc1"})
	for kind, object := range workloadsByKind(bare) {
		want := []string{kind + " template/web (Bucket web): its Pods will be denied: " + lacksZone("dc1") + "; " + deliverToPods("web")}
		if kind == "DaemonSet" { // its fix names two ways, so it does not fit into the same warning
			want = []string{"DaemonSet template/web: its Pods will be denied on forbidden nodes: " + lacksZone("dc1"), editDaemonSet}
		}
		awaitWarnings(t, "jane", kind, want, dryCreate(t, object))
	}
	for kind, object := range workloadsByKind(lost) {
		awaitWarnings(t, "jane", kind, []string{kind + ` template/lost (Bucket lost): its Pods will be denied: AffinityClass "dc8" not found; as an admin, create it`}, dryCreate(t, object))
	}
	before := countTemplateReviews(t)
	for kind, object := range workloadsByKind(bare.inZone("dc1")) {
		awaitWarnings(t, "jane", kind+" that satisfies its class", nil, dryCreate(t, object))
	}
	for kind, object := range workloadsByKind(audited) {
		awaitWarnings(t, "jane", kind+" in audit mode", nil, dryCreate(t, object))
	}
	if asked := countTemplateReviews(t) - before; asked != 10 {
		t.Errorf("%v templates were reviewed, want 10", asked)
	}
	for kind, object := range workloadsByKind(bare) {
		awaitWarnings(t, "system:serviceaccount:kube-system:cronjob-controller", kind+" by a controller of Kubernetes", nil, dryCreate(t, object))
	}
	if asked := countTemplateReviews(t) - before; asked != 10 {
		t.Error("templates were reviewed that a controller of Kubernetes wrote")
	}
}

// countTemplateReviews returns the number of workload reviews of all kinds.
func countTemplateReviews(t *testing.T) float64 {
	t.Helper()
	sum := 0.0
	for line := range strings.Lines(scrapeMetrics(t)) {
		series, value, _ := cutLast(strings.TrimSpace(line))
		if strings.HasPrefix(series, "affinity_review_total{") && !strings.Contains(series, `resource="pods"`) && !strings.Contains(series, `resource="affinityclasses"`) {
			number, err := strconv.ParseFloat(value, 64)
			if err != nil {
				t.Fatal(err)
			}
			sum += number
		}
	}
	return sum
}

func dryCreate(t *testing.T, object client.Object) func(client.Client) error {
	return func(c client.Client) error {
		return c.Create(t.Context(), object.DeepCopyObject().(client.Object), client.DryRunAll)
	}
}

func TestTemplate_OnlyTemplateUpdatesAreReviewed(t *testing.T) {
	ns := governed(t, "template-edit")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	create(t, w.deployment(0))
	replicaSetOf(t, w) // wait until the controller has annotated the Deployment
	before := sumMetric(t, deploymentSeries)
	edit := func(change func(*appsv1.Deployment)) func(client.Client) error {
		return func(c client.Client) error {
			return retry.RetryOnConflict(retry.DefaultBackoff, func() error { // the controller may still be updating it
				object := w.deployment(0)
				if err := c.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
					return err
				}
				change(object)
				return c.Update(t.Context(), object, client.DryRunAll)
			})
		}
	}
	awaitWarnings(t, "jane", "an edit outside the template", nil, edit(func(d *appsv1.Deployment) { d.Annotations["note"] = "x"; d.Spec.Replicas = new(int32(3)) }))
	if asked := sumMetric(t, deploymentSeries) - before; asked != 0 {
		t.Errorf("an edit outside the template was reviewed %v times", asked)
	}
	awaitWarnings(t, "jane", "an edit that drops the selector",
		[]string{`Deployment template-edit/web (Bucket web): its Pods will be denied: ` + lacksZone("dc1") + "; " + deliverToPods("web")},
		edit(func(d *appsv1.Deployment) { d.Spec.Template.Spec.NodeSelector = nil }))
}

const deploymentSeries = `affinity_review_total{action="Deny",class="dc1",reason="ContractBroken",resource="deployments"`

func TestTemplate_WarningShownByKubectl(t *testing.T) {
	ns := governed(t, "template-shell")
	w := deploy(t, release{ns, "web", "dc1"})
	want := `Warning: Deployment template-shell/web (Bucket web): its Pods will be denied: ` + lacksZone("dc1") + "; " + deliverToPods("web") + "\n"
	harness.Eventually(t, func() error {
		out, output, err := kubectl(t, toManifest(t, w.deployment(0)), "apply", "--dry-run=server", "-f", "-")
		if err != nil || output != want || !strings.Contains(out, "deployment.apps/web created") {
			return fmt.Errorf("kubectl apply: %v\n%s%s", err, out, output)
		}
		return nil
	})
}
