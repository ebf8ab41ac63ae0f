package ui

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

type told struct {
	*corev1.Node
	object
	Renamed string                    `json:"title"`
	Kept    string                    `json:"-"`
	Phase   corev1.PodPhase           `json:"phase"`
	Count   int32                     `json:"count"`
	Much    *resource.Quantity        `json:"much"`
	Terms   []corev1.NodeSelectorTerm `json:"terms,omitempty"`
	Hops    []*hop                    `json:"hops"`
	Notes   []string                  `json:"notes"`
}

type wanted struct {
	Metadata struct {
		Name, CreationTimestamp string
		Labels                  map[string]string
	}
	Name, Title, Renamed, Kept, Phase, Much, Lacking string
	Count                                            int
	Terms                                            json.RawMessage
	Hops                                             []*struct{ Name, Via string }
	Notes                                            []string
}

func TestWhatIsPickedIsWhatTheJSONHas(t *testing.T) {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n", Labels: map[string]string{"a": "b"}, CreationTimestamp: metav1.NewTime(time.Unix(1e9, 0))}}
	for _, report := range []*told{{}, {
		Node: node, object: object{Name: "o"}, Renamed: "r", Kept: "k", Phase: corev1.PodFailed, Count: 3, Much: new(resource.MustParse("2Gi")),
		Terms: []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{{Key: "k"}}}},
		Hops:  []*hop{nil, {object: object{Name: "h"}, Via: "v"}}, Notes: []string{"a note"},
	}} {
		var want wanted
		text, err := json.Marshal(report)
		if err == nil {
			err = json.Unmarshal(text, &want)
		}
		got, unpicked := pick[wanted](report)
		if diff := cmp.Diff(want, got); diff != "" || err != nil || unpicked != nil {
			t.Errorf("%v, %v; by its text (-) and picked (+):\n%s", err, unpicked, diff)
		}
	}
}

func TestAViewThatAddsANoteAddsNoneToAnother(t *testing.T) {
	report := &told{Notes: append(make([]string, 0, 2), "of the verb")}
	one, _ := pick[wanted](report)
	other, _ := pick[wanted](report)
	one.Notes, other.Notes = append(one.Notes, "of one"), append(other.Notes, "of the other")
	if one.Notes[1] == other.Notes[1] {
		t.Errorf("both have %q", one.Notes)
	}
}
