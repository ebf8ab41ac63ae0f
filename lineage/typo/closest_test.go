package typo

import "testing"

func TestClosest(t *testing.T) {
	candidates := []string{"dc1", "dc2", "nodeSelector", "nodeName"}
	for _, tt := range []struct {
		name, input string
		maxDistance int
		want        string
	}{
		{"missing letter", "nodeSelectr", 2, "nodeSelector"},
		{"case is ignored", "NODENAME", 0, "nodeName"},
		{"a closer candidate beats an earlier one", "dc22", 2, "dc2"},
		{"the first candidate wins a tie", "dc3", 1, "dc1"},
		{"at the maximum distance", "nodeNa", 2, "nodeName"},
		{"beyond the maximum distance", "nodeN", 2, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := Closest(tt.input, candidates, tt.maxDistance); got != tt.want {
				t.Errorf("Closest(%q, %d) = %q, want %q", tt.input, tt.maxDistance, got, tt.want)
			}
		})
	}
}
