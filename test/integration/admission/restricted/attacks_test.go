package restricted_test

import (
	"fmt"
	"testing"
	"time"
)

// attack is one attempt to get a Pod onto a node outside the allowed nodes.
type attack struct {
	name string
	do   func(*tenantEnv)
}

func attacks() []attack {
	var all []attack
	for _, some := range [][]attack{podAttacks(), gateAttacks(), workloadAttacks(), releaseAttacks(), forgeryAttacks(), tenantAttacks(), podUpdateAttacks(), indirectAttacks(), affinityEdgeCaseAttacks()} {
		all = append(all, some...)
	}
	return all
}

// settleTime is how long the test waits for controllers to create an attack's Pods.
const settleTime = 2 * time.Second

func TestAllowedClasses_HoldsAgainstNamedAttacks(t *testing.T) {
	if n := len(attacks()); n < 40 {
		t.Errorf("only %d attacks", n)
	}
	for i, attack := range attacks() {
		t.Run(attack.name, func(t *testing.T) {
			t.Parallel()
			free := newTenant(t, fmt.Sprintf("free%d", i), nil)
			held := newTenant(t, fmt.Sprintf("held%d", i), []string{"dc1", "dc2"})
			attack.do(free)
			free.waitUntil("the attack succeeds without a restriction", func() error {
				found, err := free.findEscapedPod()
				if err == nil && found == "" {
					err = fmt.Errorf("there is none")
				}
				return err
			})
			attack.do(held)
			for end := time.Now().Add(settleTime); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
				if found, err := held.findEscapedPod(); err != nil || found != "" {
					t.Fatalf("a Pod left the allowed nodes: %s %v", found, err)
				}
			}
		})
	}
}
