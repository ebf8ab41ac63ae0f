package workload

import (
	"os"
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

func TestOperators_EveryKindHasTestManifests(t *testing.T) {
	for _, suffix := range []string{".good.yaml", ".bad.yaml"} {
		shown := map[schema.GroupKind]bool{}
		files, err := filepath.Glob("../../test/testdata/operators/*" + suffix)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.Open(file)
			if err != nil {
				t.Fatal(err)
			}
			documents, err := manifest.Read(file, text)
			text.Close()
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range documents {
				shown[d.Object.GroupKind] = true
			}
		}
		for kind, entry := range Operators().entries {
			if !shown[kind] && len(entry.Roles) > 0 {
				t.Errorf("no *%s shows %s", suffix, kind)
			}
		}
	}
}

func TestOperators_DisabledShardingHasNoConfigServers(t *testing.T) {
	kind := schema.GroupKind{Group: "psmdb.percona.com", Kind: "PerconaServerMongoDB"}
	found, _, err := Operators().Find(kind, []byte(`{"spec":{"sharding":{"enabled":false,"configsvrReplSet":{"hidden":{"enabled":true}}}}}`))
	if err != nil || len(found) > 0 {
		t.Errorf("got %v, %v, want no templates", found, err)
	}
}
