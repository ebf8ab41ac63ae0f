package manifest

import (
	"strings"
	"testing"
)

func TestSplitConcatenated(t *testing.T) {
	const text = "# nodes\napiVersion: v1\nkind: Node\nmetadata:\n  name: a\n  annotations:\n    note: |\n      apiVersion: v1\n" +
		"apiVersion: v1\nkind: Node\nmetadata: {name: b}\n---\nkind: Node\napiVersion: v1\nmetadata: {name: c}\n"
	all, err := Read("nodes", strings.NewReader(text), SplitConcatenated())
	if err != nil || len(all) != 3 || all[0].Object.Name != "a" || all[1].Line != 9 || all[2].Object.Name != "c" {
		t.Errorf("got %+v, %v; want the Nodes a, b and c, with b on line 9", all, err)
	}
	if all, err = Read("nodes", strings.NewReader(text)); err != nil || len(all) != 2 || len(all[0].DuplicateFields) == 0 {
		t.Errorf("without the option, got %+v, %v; want duplicate fields", all, err)
	}
}
