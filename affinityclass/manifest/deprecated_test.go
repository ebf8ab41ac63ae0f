package manifest

import (
	"errors"
	"strings"
	"testing"
)

func TestAhead_FiltersByKind(t *testing.T) {
	const text = "{apiVersion: v1, kind: Secret}\n---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n"
	kinds := map[string]bool{"Namespace": true}
	found, err := Ahead(strings.NewReader(text), kinds)
	if err != nil || len(found) != 1 || found[0].Object.Name != "shop" {
		t.Errorf("got %v, %v; want only the Namespace", found, err)
	}
	if _, err := Ahead(strings.NewReader("apiVersion: v1\n"), kinds); !errors.Is(err, ErrNoKind) {
		t.Errorf("got %v, want %v", err, ErrNoKind)
	}
}
