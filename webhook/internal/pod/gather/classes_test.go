package gather

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass"
)

// Every replica must reach the same verdict, so the limit on recorded classes may not depend on map order.
func TestClassesAtMutation_KeepsFirstNamesOfLongRecord(t *testing.T) {
	recorded := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	d := &Description{
		Request: &Request{},
		Record:  &affinityclass.Injection{Sources: map[string]string{}},
		Classes: Classes{}.with("current", FromAnnotation, ""),
	}
	for _, name := range recorded {
		d.Record.Sources[name] = FromAnnotation
	}
	if got, want := withClassesAtMutation(d, "")["current"], recorded[:maxRecordedClasses]; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
