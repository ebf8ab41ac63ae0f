package manifest

import "testing"

func TestNumber_ContinuesFromEarlierDocuments(t *testing.T) {
	if got := Number([]Document{{Index: 1}, {Index: 2}}, 5); got[0].Index != 6 || got[1].Index != 7 {
		t.Errorf("indexes are %d and %d, want 6 and 7", got[0].Index, got[1].Index)
	}
}
