package nodeset

import (
	"math/rand/v2"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"
)

// The length checks must not reject anything that apimachinery accepts.
func TestSyntax_AgreesWithKubernetes(t *testing.T) {
	d := generator{rand.New(rand.NewPCG(7, 7)), 0}
	good := 0
	for range 50_000 {
		s := d.text()
		value := len(validation.IsValidLabelValue(s)) == 0
		key := len(validation.IsQualifiedName(s)) == 0
		name := len(validation.IsDNS1123Subdomain(s)) == 0
		if isLabelValue(s) != value || isLabelKey(s) != key || isNodeName(s) != name {
			t.Fatalf("%q: got %v %v %v, Kubernetes says %v %v %v", s, isLabelValue(s), isLabelKey(s), isNodeName(s), value, key, name)
		}
		if value && key && name {
			good++
		}
	}
	if good == 0 {
		t.Error("no string was good")
	}
}

// text returns a string that is usually valid and sometimes at or beyond a length limit.
func (d generator) text() string {
	var b strings.Builder
	for range d.IntN(6) {
		b.WriteString(one(d, "a", "b", "0", "9", "Z", "a", "0", "-", ".", "_", "/", "é", " "))
	}
	if d.chance(30) {
		b.WriteString(strings.Repeat(one(d, "a", "a", "a.", "-"), one(d, 57, 62, 63, 64, 126, 250, 253, 254)))
	}
	for range d.IntN(4) {
		b.WriteString(one(d, "a", "0", "/", "/", ".", "/a"))
	}
	return b.String()
}
