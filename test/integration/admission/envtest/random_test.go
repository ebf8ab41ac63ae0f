package envtest

import (
	"math/rand/v2"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// The objects are built from values at and around every limit, so that about half of them are
// valid.
func TestValidationParity_RandomObjects(t *testing.T) {
	count := draws.Size(300, 20_000)
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	c := adminClient(t)
	for what, one := range map[string]func() client.Object{
		"classes":    func() client.Object { return randomClass(random) },
		"exemptions": func() client.Object { return randomExemption(random) },
		"tenants":    func() client.Object { return randomTenant(random) },
	} {
		good := 0
		for range count {
			if checkCreateParity(t, c, one()) == nil {
				good++
			}
			if t.Failed() {
				t.FailNow()
			}
		}
		t.Logf("%d of %d %s were good", good, count, what)
		if good < count/10 || good > count-count/10 {
			t.Error("nearly all objects are valid, or nearly all are invalid")
		}
	}
}

func randomClass(random *rand.Rand) *v1alpha1.AffinityClass {
	name := randomText(random, "ab0-", []int{1, 2, 8, 62, 63, 64}, "a")
	c := objects.Class(name, randomPairs(random))
	c.Spec.NodeSelectorTerms = randomList(random, func() v1alpha1.NodeSelectorTerm { return randomTerm(random) })
	c.Spec.Tolerations = randomList(random, func() v1alpha1.Toleration { return randomToleration(random) })
	return c
}

func randomTenant(random *rand.Rand) *tenantv1.Tenant {
	class := func() string {
		return randomText(random, "abcdefghijklmnopqrstuvwxyz0-", []int{0, 1, 8, 62, 63, 64}[1-min(1, random.IntN(40)):], "a")
	}
	name := randomText(random, "ab0", []int{1, 8, 62, 63, 64}, "a")
	return newTenant(pickMostlyValid(random, []string{name}, []string{"a-" + name}), pickMostlyValid(random, []string{class()}, []string{""}), randomList(random, class)...)
}

func randomPairs(random *rand.Rand) map[string]string {
	pairs := map[string]string{}
	for range []int{0, 1, 1, 1, 1, 2, 3, 15, 16, 17}[random.IntN(10)] {
		pairs[randomKey(random)] = randomValue(random)
	}
	return pairs
}

func randomValue(random *rand.Rand) string {
	return randomText(random, "aB0-_.", []int{0, 1, 2, 62, 63, 64}, "B")
}

func randomKey(random *rand.Rand) string {
	name := randomText(random, "aB0-_.", []int{1, 2, 3, 62, 63, 64}, "k")
	if random.IntN(2) == 0 {
		return name
	}
	return randomText(random, "ab0-.", []int{1, 3, 252, 253, 254}, "a") + "/" + name
}

// randomText returns a string of one of the lengths. It usually puts filler where the syntax is
// strict, so that long strings can be valid. One time in 40 it inserts an invalid character.
func randomText(random *rand.Rand, alphabet string, lengths []int, filler string) string {
	length := lengths[random.IntN(len(lengths)-min(1, random.IntN(8)))]
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[random.IntN(len(alphabet))]
		strict := i == 0 || i == length-1 || strings.IndexByte("-._", text[i]) >= 0
		if strict && random.IntN(20*length) != 0 {
			text[i] = filler[0]
		}
	}
	if length > 0 && random.IntN(40) == 0 {
		text[random.IntN(length)] = " /:A\n"[random.IntN(5)]
	}
	return string(text)
}
