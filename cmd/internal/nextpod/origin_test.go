package nextpod

import "testing"

func TestOriginOf(t *testing.T) {
	podLabels := map[string]string{"controller-revision-hash": "a", "pod-template-generation": "1"}
	for template, want := range map[Template]Origin{
		{Kind: "StatefulSet", Revision: "a"}:     Current,
		{Kind: "StatefulSet", Revision: "b"}:     Older,
		{Kind: "StatefulSet", NeverEdited: true}: Unknown,
		{Kind: "DaemonSet", Revision: "1"}:       Current,
		{Kind: "DaemonSet", Revision: "2"}:       Older,
		{Kind: "Job"}:                            Current,
		{Kind: "ReplicaSet", NeverEdited: true}:  Current,
		{Kind: "ReplicaSet"}:                     Unknown,
	} {
		if got := template.OriginOf(podLabels); got != want {
			t.Errorf("%+v: got %v, want %v", template, got, want)
		}
	}
}
