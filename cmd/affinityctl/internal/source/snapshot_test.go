package source

import (
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

func TestLoadInventory_FindsPodsThatOwnOthers(t *testing.T) {
	const pods = `{apiVersion: v1, kind: PodList, items: [
		{metadata: {name: web}}, {metadata: {name: driver}},
		{metadata: {name: executor, ownerReferences: [{apiVersion: v1, kind: Pod, name: OWNER}]}}]}`
	for owner, want := range map[string]error{"driver": nil, "deleted": lineage.ErrNotFound} {
		src := New()
		src.Files, src.Stdin = []string{"-"}, strings.NewReader(strings.Replace(pods, "OWNER", owner, 1))
		in, err := src.LoadInventory(t.Context(), InventoryOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := in.Snapshot.Get(t.Context(), lineage.Ref{GroupKind: state.Pod, Namespace: "default", Name: owner}); !errors.Is(err, want) {
			t.Errorf("owner %s: got %v, want %v", owner, err, want)
		}
	}
}
