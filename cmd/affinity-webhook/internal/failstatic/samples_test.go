package failstatic

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
)

func podJSON(kind, owner, rack string) []byte {
	restart := "Always"
	if kind == "Job" {
		restart = "Never"
	}
	return fmt.Appendf(nil, `{"metadata":{"ownerReferences":[{"kind":%q,"name":%q,"uid":%[2]q}]},"spec":{"restartPolicy":%q,"nodeSelector":{"rack":%q}}}`,
		kind, owner, restart, rack)
}

// decidedEntry returns an entry with a decision of about 2 KiB, which no other owner shares.
func decidedEntry(kind, owner, rack string, seen time.Time) *entry {
	e := newEntry(podJSON(kind, owner, rack), seen)
	e.decision = &decisions.Decision{ID: e.ID, Record: owner + strings.Repeat("x", 2<<10)}
	e.decision.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: owner, UID: e.Owner}}
	return e
}

func TestSampleSet_JobsDoNotDisplaceServices(t *testing.T) {
	var set sampleSet
	var job *entry
	now := time.Now()
	for i := range 20_000 {
		job = decidedEntry("Job", fmt.Sprint("job-", i), "a", now.Add(time.Duration(i)))
		if set.add(job); set.bytes > 2*maxSampleBytes {
			t.Fatalf("the set holds %d bytes", set.bytes)
		}
	}
	service := decidedEntry("ReplicaSet", "web", "a", now.Add(time.Hour))
	set.add(service)
	spec := set.spec(policy.Namespace{})
	if text, _ := json.Marshal(spec); len(text) > decisions.MaxBytes*101/100 {
		t.Errorf("the spec has %d bytes", len(text))
	}
	if len(spec.Compact.Owners["web"]) != 1 {
		t.Error("the service has no decision")
	}
	if got := spec.Compact.Owners[job.Owner]; got != nil || !spec.Full {
		t.Errorf("the newest Job has the entries %v, and Full is %t", got, spec.Full)
	}
}

func TestSampleSet_LimitsTheDecisionsOfOneOwner(t *testing.T) {
	var set sampleSet
	for i := range decisions.MaxPerOwner + 1 {
		set.add(decidedEntry("DaemonSet", "logs", fmt.Sprint(i), time.Now()))
	}
	if spec := set.spec(policy.Namespace{}); len(spec.Compact.Owners["logs"]) != decisions.MaxPerOwner || !spec.Full {
		t.Errorf("got %d decisions and Full=%t", len(spec.Compact.Owners["logs"]), spec.Full)
	}
}

func TestSampleSet_SampleOutlivesItsPods(t *testing.T) {
	var set sampleSet
	now := time.Now()
	set.add(decidedEntry("ReplicaSet", "web", "a", now))
	set.add(decidedEntry("Job", "once", "a", now))
	for _, step := range []struct {
		after time.Duration
		want  int
	}{{-time.Second, 2}, {time.Hour, 1}, {time.Hour + retention, 1}, {time.Hour + retention + time.Second, 0}} {
		if set.mergeList(&sampleSet{}, now.Add(step.after)); len(set.byID) != step.want {
			t.Errorf("an empty list after %s leaves %d samples, want %d", step.after, len(set.byID), step.want)
		}
	}
}

func TestWorker_JobChurnWaitsForTheNextList(t *testing.T) {
	var w worker
	if w.addNewPod(podJSON("Job", "once", "a")); len(w.inbox.created.byID) != 0 || len(w.batch.byID) != 1 || !w.wantsList.Load() {
		t.Error("a Job's Pod must be kept for the next list")
	}
	if w.addNewPod(podJSON("ReplicaSet", "web", "a")); len(w.inbox.created.byID) != 1 {
		t.Error("a ReplicaSet's Pod must be published at the next sync")
	}
}

// Running Pods get many status updates. None of them may cause reads of the owners.
func TestSampleSet_UpdateOfAKnownPodKeepsItsDecision(t *testing.T) {
	var set, updated sampleSet
	now := time.Now()
	known := decidedEntry("ReplicaSet", "web", "a", now)
	set.add(known)
	adopted := newEntry(podJSON("ReplicaSet", "adopter", "a"), now)
	updated.add(newEntry(podJSON("ReplicaSet", "web", "a"), now))
	updated.add(adopted)
	set.mergeMissing(&updated)
	if set.byID[known.ID] != known || set.byID[adopted.ID] != adopted {
		t.Errorf("got %v, want the known entry unchanged and the adopted one added", set.byID)
	}
}

func TestSampleSet_InheritedSampleExpiresAndYieldsToAPod(t *testing.T) {
	now := time.Now()
	spec := &decisions.Spec{Owners: map[types.UID][]*decisions.Decision{}}
	for _, owner := range []string{"idle", "returning"} {
		input := decisions.Input{OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: owner, UID: types.UID(owner)}}}
		input.Before.NodeSelector = map[string]string{"rack": "a"}
		spec.Owners[types.UID(owner)] = []*decisions.Decision{{Input: input}}
	}
	var set, listed sampleSet
	set.mergeMissing(inheritedSamples(spec, now))
	returning := newEntry(podJSON("ReplicaSet", "returning", "a"), now)
	listed.add(returning)
	set.mergeList(&listed, now.Add(retention))
	if len(set.byID) != 2 || returning.MayBeTied {
		t.Errorf("got %d samples and MayBeTied=%t, want 2 and the claims of the real Pod", len(set.byID), returning.MayBeTied)
	}
	set.mergeList(&listed, now.Add(retention+time.Second))
	if len(set.byID) != 1 || set.byID[returning.ID] == nil {
		t.Errorf("got %v, want only the sample that has a Pod", set.byID)
	}
}

// A decision that requires the cluster's default would strand a Pod on Fargate, and ignore an opt-out.
func TestNewEntry_MarksPodsThatMayLeaveTheDefault(t *testing.T) {
	const pod = `{"metadata":{"ownerReferences":[{"kind":"ReplicaSet","name":"web","uid":"web"}],"annotations":{%s}},"spec":{"schedulerName":%q}}`
	for _, tt := range []struct {
		annotations, scheduler string
		want                   bool
	}{
		{"", "default-scheduler", false},
		{"", "fargate-scheduler", true},
		{`"affinity.cozystack.io/class":""`, "default-scheduler", true},
		{`"affinity.cozystack.io/class":"dc1"`, "fargate-scheduler", false},
	} {
		e := newEntry(fmt.Appendf(nil, pod, tt.annotations, tt.scheduler), time.Now())
		if e.MayBeTied != tt.want {
			t.Errorf("%+v: got MayBeTied=%t", tt, e.MayBeTied)
		}
	}
}
