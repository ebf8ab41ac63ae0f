package placements

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// Options select the records.
type Options struct {
	AllNamespaces   bool   // otherwise the namespace of the source
	Pod             string // optional
	Release         string // optional
	ServerNamespace string // where the server stores the records
}

// Run reads the placement records. A user who may not read the server's ConfigMaps gets the reduced
// records that the server publishes for the namespace.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	cluster, namespace, err := o.connect(ctx, src)
	if err != nil {
		return nil, err
	}

	// wanted is the filter for the records. It also collects the releases that it rejects, so that the error
	// for a misspelled release can list the valid ones.
	var otherReleases []string
	wanted := func(r *placement.Record) bool {
		switch {
		case namespace != "" && r.Namespace != namespace:
			return false
		case o.Pod != "" && r.Pod != o.Pod:
			return false
		case o.Release != "" && r.Release != o.Release:
			otherReleases = append(otherReleases, cmp.Or(r.Release, "no release"))
			return false
		}
		return true
	}

	found := &Report{Records: []placement.Record{}, Outcomes: map[placement.Outcome]int{}}
	var configMaps int
	fromSnapshot := cluster == nil
	if fromSnapshot {
		configMaps, err = found.readFiles(src, o.ServerNamespace, wanted)
	} else {
		configMaps, err = found.readRecords(ctx, cluster, o.ServerNamespace, wanted)
	}
	serverKeepsRecords := configMaps > 0
	slices.SortStableFunc(found.Records, func(a, b placement.Record) int { return strings.Compare(a.At, b.At) })

	// Fall back to the reduced records, which are published only for a single namespace. If that finds nothing, keep
	// the first error, which says what permission is missing. cluster is not nil, because a snapshot is never Forbidden.
	if apierrors.IsForbidden(err) && namespace != "" {
		published, publishedErr := cluster.PlacementRecords(ctx, namespace)
		if publishedErr == nil && len(published) > 0 {
			found.add(published, wanted)
			serverKeepsRecords = true
			err = nil
		}
	}

	switch {
	case err != nil:
		return nil, err
	case !serverKeepsRecords:
		return nil, exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("no records in namespace %s: ask the platform admin to set the chart value placementRecords.enabled, or specify the server's namespace with --server-namespace", o.ServerNamespace)}
	case len(found.Records) == 0 && len(otherReleases) > 0:
		slices.Sort(otherReleases)
		return nil, fmt.Errorf("no records for release %q; there are records for: %s", o.Release, strings.Join(slices.Compact(otherReleases), ", "))
	}
	return found, nil
}

// connect returns the cluster, which is nil for a snapshot, and the namespace to report, which is empty for all.
func (o *Options) connect(ctx context.Context, src *source.Source) (*source.Cluster, string, error) {
	if len(src.Files) > 0 {
		if o.AllNamespaces {
			return nil, "", nil
		}
		return nil, *src.Namespace, nil
	}

	cluster, err := src.Connect()
	if err != nil {
		return nil, "", err
	}
	namespace, err := cluster.TargetNamespace(ctx, o.AllNamespaces)
	return cluster, namespace, err
}

// readRecords adds the wanted records from the server's ConfigMaps, and returns the number of
// ConfigMaps read.
func (p *Report) readRecords(ctx context.Context, cluster *source.Cluster, server string, wanted func(*placement.Record) bool) (objects int, err error) {
	err = cluster.Each(ctx, &corev1.ConfigMapList{}, func(object client.Object) error {
		configMap, ok := object.(*corev1.ConfigMap)
		if !ok {
			return fmt.Errorf("expected a ConfigMap, got %T", object)
		}
		objects++
		return p.addConfigMap(configMap, wanted)
	}, client.InNamespace(server), client.MatchingLabels{placement.RecordsLabel: "true"})

	switch {
	case apierrors.IsForbidden(err):
		return 0, exit.Unavailable(fmt.Errorf("you may not read the records, because they name nodes; ask the platform admin for access (%w)", err))
	case err != nil:
		return 0, exit.Unavailable(err)
	}
	return objects, nil
}

// readFiles is readRecords for a snapshot.
func (p *Report) readFiles(src *source.Source, server string, wanted func(*placement.Record) bool) (objects int, err error) {
	err = src.EachDocument(func(d *manifest.Document) error {
		if d.Object.GroupKind != scan.ConfigMap || d.Object.Namespace != server {
			return nil
		}

		configMap := &corev1.ConfigMap{}
		if err := json.Unmarshal(d.JSON, configMap); err != nil {
			return err
		}
		if configMap.Labels[placement.RecordsLabel] != "true" {
			return nil
		}

		objects++
		return p.addConfigMap(configMap, wanted)
	})
	return objects, err
}

// addConfigMap adds the wanted records of one ConfigMap, which has one JSON record per line. After an
// error it adds no more records, but it reports the errors of all lines.
func (p *Report) addConfigMap(configMap *corev1.ConfigMap, wanted func(*placement.Record) bool) error {
	// The annotation counts the Pods that were bound but not recorded.
	lost, err := strconv.Atoi(configMap.Annotations[placement.LostAnnotation])
	p.Lost += lost

	for line := range strings.Lines(configMap.Data[placement.RecordsKey]) {
		var r placement.Record
		err = errors.Join(err, json.Unmarshal([]byte(line), &r))
		if err == nil {
			p.add([]placement.Record{r}, wanted)
		}
	}
	if err != nil {
		return fmt.Errorf("read records in ConfigMap %s: %w", client.ObjectKeyFromObject(configMap), err)
	}
	return nil
}
