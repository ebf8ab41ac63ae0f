package controlplane

import "testing"

func TestFreePort_NeverRepeats(t *testing.T) {
	seen := map[int]bool{}
	for range 1000 {
		number, err := FreePort()
		if err != nil {
			t.Fatal(err)
		}
		if seen[number] {
			t.Fatalf("port %d was returned twice", number)
		}
		seen[number] = true
	}
}
