package output

import "testing"

func TestRemoveNewlines_FollowsCyclesOnce(t *testing.T) {
	type node struct {
		Text string
		Next *node
	}
	first := &node{Text: "a\nb"}
	first.Next = &node{Text: "c\nd", Next: first}

	removeNewlines(first)
	if first.Text != "a b" || first.Next.Text != "c d" {
		t.Errorf("got %q and %q", first.Text, first.Next.Text)
	}
}
