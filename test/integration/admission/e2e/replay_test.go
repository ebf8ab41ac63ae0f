package e2e_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// secretValue must not appear in a recording.
const secretValue = "hunter2"

// A server records random reviews, and affinityctl replay must reproduce every response. With the
// class moved to the other zone, the verdicts of the Pods in both zones must flip.
func TestReplay_ReproducesRecordedReviews(t *testing.T) {
	s, _ := newGovernedTestbed(t, "replay")
	w := deploy(t, release{s.namespace, "web", "dc1"}).inZone("dc1")
	create(t, w.deployment(0))
	set := replicaSetOwner(replicaSetOf(t, w))
	s.runPods(t, testPod{name: "cache", tags: "cache", on: s.a})
	file, second := filepath.Join(t.TempDir(), "reviews.jsonl"), *env
	process, err := second.Process(t.Context(), "affinity-webhook-recording", platform.Options{Flags: []string{"--record-reviews=" + file}})
	objects.Must(t, err)
	objects.Must(t, cp.Run(t.Context(), process))

	random := rand.New(rand.NewPCG(1, 1))
	each := draws.Size(300, 5000)
	flips := 0 // Pods of the release that select one of the two zones
	for round := range 2 {
		bodies := make([][]byte, each)
		for i := range bodies {
			pod := podOf(s.namespace, fmt.Sprintf("p-%d-%d", round, i))
			pod.Annotations = map[string]string{"kubectl.kubernetes.io/last-applied-configuration": secretValue, "example.com/token": secretValue}
			pod.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "PASSWORD", Value: secretValue}}
			zoneName := []string{"", "dc1", "dc2"}[random.IntN(3)]
			if zoneName != "" {
				pod.Spec.NodeSelector = map[string]string{zone: zoneName}
			}
			if owned := random.IntN(4) > 0; owned {
				pod.OwnerReferences = append(pod.OwnerReferences, set)
				if zoneName != "" {
					flips++
				}
			} else if value := []string{"", `{"require_with_tag":["cache"]}`, `{"require_with_tag":["nobody"]}`, `{"prefer_with_tag":"cache"}`}[random.IntN(4)]; value != "" {
				pod.Annotations[binaryaffinity.Annotation] = value
			}
			bodies[i] = reviewOf(t, pod)
		}
		postAll(t, second.URL+"/validate-pod", bodies)
		createClasses(t, zoneClass(fmt.Sprintf("replay-%d", round))) // change the policy between rounds
	}
	objects.Must(t, cp.Terminate(process.Name))

	text, err := os.ReadFile(file)
	objects.Must(t, err)
	if strings.Contains(string(text), secretValue) {
		t.Error("a secret is recorded")
	}
	t.Logf("%d reviews take %.1f MB", 2*each, float64(len(text))/1e6)
	if out, errOut, code := affinityctl(t, "", "replay", file); code != 0 || out != fmt.Sprintf("Nothing changes in %d recorded reviews.\n", 2*each) {
		t.Errorf("by the same policy: exit code %d, %.2000s%s", code, out, errOut)
	}
	moved := filepath.Join(t.TempDir(), "dc1.yaml")
	objects.Must(t, os.WriteFile(moved, []byte("apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: dc1}\nspec: {nodeSelector: {"+zone+": dc2}}\n"), 0o600))
	out, errOut, code := affinityctl(t, "", "replay", file, "--with", moved)
	if want := fmt.Sprintf(" of %d recorded reviews.\n", 2*each); code != 1 || !strings.Contains(out, want) {
		t.Errorf("by another class: exit code %d, %.2000s%s", code, out, errOut)
	}
	now := 0
	flipped := regexp.MustCompile(`(?m)^(\d+) reviews?: (.*now Allowed ContractKept|Allowed ContractKept, now Denied 403 ContractBroken)$`)
	for _, entry := range flipped.FindAllStringSubmatch(out, -1) {
		count, err := strconv.Atoi(entry[1])
		objects.Must(t, err)
		now += count
	}
	if now != flips {
		t.Errorf("%d Pods changed their verdict, want %d", now, flips)
	}
}

// postAll sends the reviews concurrently, as controllers do.
func postAll(t *testing.T, url string, bodies [][]byte) {
	t.Helper()
	var wait sync.WaitGroup
	next := make(chan []byte)
	for range 16 {
		wait.Go(func() {
			for body := range next {
				if _, err := sendReview(url, body); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for _, body := range bodies {
		next <- body
	}
	close(next)
	wait.Wait()
}
