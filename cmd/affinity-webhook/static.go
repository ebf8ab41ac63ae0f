package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// staticEvery is how far behind what is written may be.
const staticEvery = 5 * time.Second

// failStatic keeps the ConfigMap by which an admission policy lets Pods in while no replica
// answers: the nodeSelectors that keep the class of whatever application a Pod is of.
type failStatic struct {
	into     types.NamespacedName
	state    *state.State
	watch    *feed.Watch
	reviewer *review.Reviewer
	reader   client.Reader
	writer   client.Client
}

// Set makes the ConfigMap a flag: namespace/name.
func (f *failStatic) Set(text string) error {
	namespace, name, ok := strings.Cut(text, "/")
	if !ok || namespace == "" || name == "" {
		return errors.New("must be namespace/name")
	}
	f.into = types.NamespacedName{Namespace: namespace, Name: name}
	return nil
}

func (f *failStatic) String() string { return strings.Trim(f.into.String(), "/") }

// Type is shown in the help.
func (f *failStatic) Type() string { return "configmap" }

func (f *failStatic) enabled() bool { return f.into.Name != "" }

// run writes what has changed until ctx ends.
func (f *failStatic) run(ctx context.Context, log logr.Logger) {
	for ctx.Err() == nil {
		if err := f.write(ctx); err != nil && ctx.Err() == nil {
			log.Info("what is let in while no replica answers is not kept now", "error", err.Error())
		}
		select {
		case <-ctx.Done():
		case <-time.After(staticEvery):
		}
	}
}

// write waits for all that decides: of a part of the releases, more would be let in.
func (f *failStatic) write(ctx context.Context) error {
	if !f.watch.HasSynced(state.AffinityClass, state.AffinityExemption, f.state.Options().Tenants.Kind().GroupKind(), state.Namespace, state.HelmRelease) {
		return nil
	}
	governed := map[string][]string{}
	for namespace := range f.state.Policy().Governed() {
		tenant := tenantv1.Top(namespace)
		governed[tenant] = append(governed[tenant], namespace)
	}
	return f.keep(ctx, f.selectors(ctx, governed, f.state.Releases().All()))
}

// staticPatience is how long the reads for one tenant may take. What is not known by then has no
// selector: else releases without a parent could keep those of everybody from being renewed.
const staticPatience = time.Second

// selectors are those of some namespaces, which are given by tenant.
func (f *failStatic) selectors(ctx context.Context, governed map[string][]string, all []*lineage.Object) map[string]string {
	found, releases := map[string]string{}, map[string][]*lineage.Object{}
	for _, release := range all {
		for _, tenant := range slices.Compact([]string{tenantv1.Top(release.Namespace), tenantv1.Top(release.Release.TargetNamespace)}) {
			releases[tenant] = append(releases[tenant], release)
		}
	}
	for tenant, namespaces := range governed {
		ctx, end := context.WithTimeout(ctx, staticPatience)
		maps.Copy(found, f.reviewer.Static(ctx, namespaces, releases[tenant]).Selectors)
		end()
	}
	return found
}

// keep has the ConfigMap say this. What it says otherwise and cannot be told anew is taken out
// at least: it may let in what is refused by now.
func (f *failStatic) keep(ctx context.Context, selectors map[string]string) error {
	config := &corev1.ConfigMap{}
	if err := f.reader.Get(ctx, f.into, config); err != nil {
		return fmt.Errorf("read ConfigMap %s: %w", f.into, err)
	}
	fitting, without := fit(selectors)
	err := f.store(ctx, config, fitting)
	if without > 0 {
		err = errors.Join(err, fmt.Errorf("ConfigMap %s has no room for %d of %d namespaces: their Pods wait for the server", f.into, without, len(selectors)))
	}
	return err
}

func (f *failStatic) store(ctx context.Context, config *corev1.ConfigMap, selectors map[string]string) error {
	if maps.Equal(config.Data, selectors) {
		return nil
	}
	err := f.patch(ctx, config, selectors)
	if err == nil {
		return nil
	}
	holds := maps.Clone(config.Data)
	maps.DeleteFunc(holds, func(namespace, was string) bool {
		now, found := selectors[namespace]
		return !found || now != was
	})
	if len(holds) == len(config.Data) {
		return err
	}
	return errors.Join(err, f.patch(ctx, config, holds))
}

func (f *failStatic) patch(ctx context.Context, config *corev1.ConfigMap, data map[string]string) error {
	after := config.DeepCopy()
	after.Data = data
	if err := f.writer.Patch(ctx, after, client.MergeFrom(config)); err != nil {
		return fmt.Errorf("write ConfigMap %s: %w", f.into, err)
	}
	return nil
}

// staticRoom is what the ConfigMap may take, in bytes: the API server lets its values have a
// MiB, and etcd all of it a half more.
const staticRoom = 1 << 20

// fit leaves out the longest where not all have room, and says how many these are: whoever
// has much to say takes the room of nobody else. A name counts twice, since it stands among
// the fields that we manage as well.
func fit(selectors map[string]string) (fitting map[string]string, without int) {
	size := func(namespace string) int { return 2*len(namespace) + len(selectors[namespace]) + len(`"f:":{},`) }
	names := slices.SortedFunc(maps.Keys(selectors), func(a, b string) int {
		return cmp.Or(cmp.Compare(size(a), size(b)), cmp.Compare(a, b))
	})
	fitting, taken := map[string]string{}, 0
	for i, namespace := range names {
		if taken += size(namespace); taken > staticRoom {
			return fitting, len(names) - i
		}
		fitting[namespace] = selectors[namespace]
	}
	return fitting, 0
}
