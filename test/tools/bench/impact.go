package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// This file measures "affinityctl impact" on an idle cluster, where it tries a new Pod for each namespace and class.

const (
	idleNamespaces = 1000
	idleClasses    = 100
	idleNodes      = 1000
	idleGrants     = 64 // for each reservation
	impactRuns     = 7
)

// measureImpact compares bin/affinityctl with another build. Random grants give most namespaces different access.
func measureImpact(ctx context.Context, baseline string) error {
	dir, err := os.MkdirTemp("", "bench-impact")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	snapshot := filepath.Join(dir, "snapshot.json")

	// The change drops the toleration of a class.
	const change = `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"pool-0"},"spec":{"nodeSelector":{"pool":"pool-0"},"tolerations":[]}}`
	measure := func(program string) (usage, error) {
		return medianRun(impactRuns, func() (usage, error) {
			command := exec.CommandContext(ctx, program, "impact", "-f", "-", "--snapshot", snapshot, "--fail-on=none",
				"--platform-all=warn", "--platform-inject", "--reserved-nodes=deny")
			command.Stdin = strings.NewReader(change)
			return runCommand(command)
		})
	}

	for _, reservations := range []int{0, 20} {
		if err := os.WriteFile(snapshot, []byte(idleSnapshot(reservations)), 0o600); err != nil {
			return err
		}
		old, err := measure(baseline)
		if err != nil {
			return err
		}
		ours, err := measure("bin/affinityctl")
		if err != nil {
			return err
		}
		fmt.Printf("%d reservations: %.2f s of CPU time (%.2f times the baseline), %.0f MiB (anonymous memory: %.2f times)\n",
			reservations, ours.cpu.Seconds(), ours.cpu.Seconds()/old.cpu.Seconds(), ours.peakMiB, ours.dataMiB/old.dataMiB)
	}
	return nil
}

// idleSnapshot returns tainted pools with a class each, of which the last are reserved. The others are the defaults of
// the namespaces.
func idleSnapshot(reservations int) string {
	var items []string
	add := func(format string, args ...any) { items = append(items, fmt.Sprintf(format, args...)) }
	taints := func(pool int) string {
		return fmt.Sprintf(`[{"key":"pool","value":"pool-%d","effect":"NoSchedule"}]`, pool)
	}
	shared := idleClasses - reservations

	rng := rand.New(rand.NewPCG(1, 1))
	for pool := range idleClasses {
		exclusive := ""
		if pool >= shared {
			var grants []string
			for _, n := range rng.Perm(idleNamespaces)[:idleGrants] {
				grants = append(grants, fmt.Sprintf(`"team-%d"`, n))
			}
			exclusive = fmt.Sprintf(`,"exclusive":{"taints":%s,"namespaces":[%s]}`, taints(pool), strings.Join(grants, ","))
		}
		add(`{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"pool-%d"},
"spec":{"nodeSelector":{"pool":"pool-%[1]d"},"tolerations":%s%s}}`, pool, taints(pool), exclusive)
	}

	for n := range idleNodes {
		add(`{"apiVersion":"v1","kind":"Node","metadata":{"name":"node-%d","labels":{"pool":"pool-%d"}},"spec":{"taints":%s},
"status":{"allocatable":{"cpu":"16","memory":"64Gi","pods":"110"},"conditions":[{"type":"Ready","status":"True"}]}}`, n, n%idleClasses, taints(n%idleClasses))
	}
	for n := range idleNamespaces {
		add(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"team-%d","annotations":{"affinity.cozystack.io/default-class":"pool-%d"}}}`, n, n%shared)
	}
	return `{"apiVersion":"v1","kind":"List","items":[` + strings.Join(items, ",") + "]}"
}
