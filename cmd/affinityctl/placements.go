package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// placementsOptions select the records.
type placementsOptions struct {
	everywhere bool   // otherwise the namespace of the source
	pod        string // optional
	release    string // optional
	server     string // where the server stores the records
}

// placementsCommand holds the parsed flags.
type placementsCommand struct {
	commonFlags
	placementsOptions
}

func (o *placementsCommand) run(cmd *cobra.Command, pod string) error {
	o.pod = pod
	report, err := runPlacements(cmd.Context(), o.sourceFor(cmd), o.placementsOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, len(report.Records) == 0)
}

func newPlacements() *cobra.Command {
	o := &placementsCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "placements [POD]",
		Short: "Show how Pods came to their nodes, by what was so when they were bound",
		Long: `Show of each Pod of a namespace, or of one, what it had to choose from when it was bound,
and what became of its binary affinity: Honoured, NoEffect where all candidates were
alike, CouldNot where a better node was no candidate, Outweighed where other scores weighed
more, Untold where it went to no candidate that was known, NotAsked without such a value.
Pods that are gone are among them.

The server records this where the chart's value placementRecords.enabled says so, in
ConfigMaps of its own namespace, as long as placementRecords.keep. They name nodes, so
whoever may read ConfigMaps there may read them. Who may not is shown what the server tells
the people of a namespace: of its latest Pods the node and what became of their binary
affinity. Nothing is written.

Exit codes: 0 there are records, 1 there are none, 2 the question was bad, 4 the records
could not be read.`,
		Example: `  # of a namespace, with the share of each outcome
  affinityctl placements -n shop

  # of one release
  affinityctl placements -n shop --release web`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return o.run(cmd, oneName(args, "pod", "pods", "po")) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.everywhere, "all-namespaces", "A", false, "Pods of all namespaces")
	f.StringVar(&o.release, "release", "", "only Pods of this HelmRelease")
	f.StringVar(&o.server, "server-namespace", "affinity-system", "namespace of the server, where the records are")
	o.bind(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

// runPlacements reads the records of how Pods came to their nodes.
func runPlacements(ctx context.Context, src *source, o placementsOptions) (*placements, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	namespace, err := cluster.in(ctx, o.everywhere)
	if err != nil {
		return nil, err
	}
	found := &placements{Records: []placement.Record{}, Outcomes: map[placement.Outcome]int{}}
	var others []string // releases
	wanted := func(r *placement.Record) bool {
		switch {
		case namespace != "" && r.Namespace != namespace, o.pod != "" && r.Pod != o.pod:
			return false
		case o.release != "" && r.Release != o.release:
			others = append(others, cmp.Or(r.Release, "no release"))
			return false
		}
		return true
	}
	stored, err := found.read(ctx, cluster, o.server, wanted)
	if apierrors.IsForbidden(err) && namespace != "" {
		if told, untold := cluster.placed(ctx, namespace); untold == nil && len(told) > 0 {
			stored, err = len(told), nil
			found.take(told, wanted)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case stored == 0:
		return nil, exit{code: exitNo, err: fmt.Errorf("no records in namespace %s: have the platform admin set placementRecords.enabled of the chart, or name the server's namespace by --server-namespace", o.server)}
	case len(found.Records) == 0 && len(others) > 0:
		slices.Sort(others)
		return nil, fmt.Errorf("no Pod of release %q is recorded, only of %s", o.release, strings.Join(slices.Compact(others), ", "))
	}
	return found, nil
}

// read takes those records that are wanted, and gives how many objects hold any.
func (p *placements) read(ctx context.Context, cluster *cluster, server string, wanted func(*placement.Record) bool) (objects int, err error) {
	err = cluster.Each(ctx, &corev1.ConfigMapList{}, func(object client.Object) error {
		held, ok := object.(*corev1.ConfigMap)
		if !ok {
			return fmt.Errorf("%T is not what was asked for", object)
		}
		objects++
		lost, err := strconv.Atoi(held.Annotations[placement.LostAnnotation])
		p.Lost += lost
		for line := range strings.Lines(held.Data[placement.RecordsKey]) {
			var r placement.Record
			if err = errors.Join(err, json.Unmarshal([]byte(line), &r)); err == nil {
				p.take([]placement.Record{r}, wanted)
			}
		}
		if err != nil {
			return fmt.Errorf("read records in ConfigMap %s: %w", client.ObjectKeyFromObject(held), err)
		}
		return nil
	}, client.InNamespace(server), client.MatchingLabels{placement.RecordsLabel: "true"})
	slices.SortStableFunc(p.Records, func(a, b placement.Record) int { return strings.Compare(a.At, b.At) })
	switch {
	case apierrors.IsForbidden(err):
		return 0, unread(fmt.Errorf("you may not read the records, which name nodes: ask the platform admin (%w)", err))
	case err != nil:
		return 0, unread(err)
	}
	return objects, nil
}

func (p *placements) take(records []placement.Record, wanted func(*placement.Record) bool) {
	for _, r := range records {
		if wanted(&r) {
			p.Records = append(p.Records, r)
			p.Outcomes[r.Outcome]++
		}
	}
}
