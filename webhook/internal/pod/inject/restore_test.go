package inject_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
)

func TestRestore_PutsBackOnlyTheInjection(t *testing.T) {
	const (
		own   = "{key: own, operator: Exists}"
		gpu   = "{key: gpu, operator: Exists}"
		added = "{key: new, operator: Exists}"
		gated = "schedulingGates: [{name: example.org/queue}], "
	)
	ssd := in("disk", "ssd")
	rack := in("rack", "r1")
	inZoneA := ssd + "," + in("zone", "a")
	inZoneB := ssd + "," + in("zone", "b")

	tests := []struct {
		name, class string
		created     string // the spec before injection
		update      string // the spec in the update, which has no record
		want        string // "" if the update is left as it is
	}{
		{
			name: "an unchanged manifest", class: "gpu",
			created: "{nodeSelector: {disk: ssd}, tolerations: [" + own + "]}",
			update:  "{nodeSelector: {disk: ssd}, tolerations: [" + own + "]}",
			want:    "{nodeSelector: {disk: ssd, pool: gpu}, tolerations: [" + own + "," + gpu + "]}",
		},
		{
			name: "an added toleration follows the stored ones", class: "gpu",
			created: "{tolerations: [" + own + "]}",
			update:  "{tolerations: [" + own + "," + added + "]}",
			want:    "{nodeSelector: {pool: gpu}, tolerations: [" + own + "," + gpu + "," + added + "]}",
		},
		{
			name: "an update that drops the Pod's own toleration", class: "gpu",
			created: "{tolerations: [" + own + "]}",
			update:  "{nodeSelector: {pool: gpu}, tolerations: [" + added + "]}",
		},
		{
			name: "an update that changes an injected value", class: "dc1",
			created: "{}",
			update:  "{nodeSelector: {zone: dc2}}",
		},
		{
			name: "the Pod's own terms", class: "either",
			created: "{" + required(ssd) + "}",
			update:  "{" + required(ssd) + "}",
			want:    "{" + required(inZoneA, inZoneB) + "}",
		},
		{
			name: "a gated Pod adds a requirement", class: "either",
			created: "{" + gated + required(ssd) + "}",
			update:  "{" + gated + required(ssd+","+rack) + "}",
			want:    "{" + gated + required(inZoneA+","+rack, inZoneB+","+rack) + "}",
		},
		{
			name: "a Pod without gates adds a requirement", class: "either",
			created: "{" + required(ssd) + "}",
			update:  "{" + required(ssd+","+rack) + "}",
		},
		{
			name: "a gated Pod drops its own requirement", class: "either",
			created: "{" + gated + required(ssd) + "}",
			update:  "{" + gated + required(rack) + "}",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			created := podWith(t, tt.created, tt.class, "")
			stored := patched(t, created, planFor(t, injecting, created).Patch)
			record := stored.Annotations[affinityclass.InjectedAnnotation]
			if record == "" {
				t.Fatal("the class was not injected")
			}

			update := podWith(t, tt.update, tt.class, "")
			got := patched(t, update, inject.Restore(decode(t, update), decode(t, stored)))

			want := update
			if tt.want != "" {
				want = podWith(t, tt.want, tt.class, record)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("unexpected Pod (-want +got):\n%s", diff)
			}
		})
	}
}
