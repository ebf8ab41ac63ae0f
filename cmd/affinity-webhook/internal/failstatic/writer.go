package failstatic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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

// syncInterval is how often the ConfigMap and each AffinityReplay are brought up to date.
const syncInterval = 5 * time.Second

// Writer keeps the fail-static ConfigMap current. Only the leader runs it.
type Writer struct {
	ConfigMap types.NamespacedName
	State     *state.State
	Watch     *feed.Watch
	Reviewer  *review.Reviewer
	Reader    client.Reader // reads from the API server, not from a cache
	Client    client.Client
}

// Run updates the ConfigMap every syncInterval until ctx ends.
func (w *Writer) Run(ctx context.Context, log logr.Logger) {
	for ctx.Err() == nil {
		if err := w.sync(ctx); err != nil && ctx.Err() == nil {
			log.Info("could not update the fail-static ConfigMap; will retry", "error", err.Error())
		}
		select {
		case <-ctx.Done():
		case <-time.After(syncInterval):
		}
	}
}

// sync updates the ConfigMap once. It does nothing until all watches have synced, because selectors
// computed from only some of the releases would admit too much.
func (w *Writer) sync(ctx context.Context) error {
	if !w.Watch.HasSynced(state.AffinityClass, state.AffinityExemption, w.State.Options().Tenants.Kind().GroupKind(), state.Namespace, state.HelmRelease) {
		return nil
	}

	policies := w.State.Policy()
	governed := map[string][]string{} // the namespaces of each top-level tenant
	for namespace := range policies.Governed() {
		tenant := tenantv1.Top(namespace)
		governed[tenant] = append(governed[tenant], namespace)
	}

	selectors := w.computeSelectors(ctx, governed, w.State.Releases().All())

	// Convert each selector to the format that the admission policy reads.
	parameters := make(map[string]string, len(selectors))
	for namespace, selector := range selectors {
		parameters[namespace] = review.StaticParameter(policies, namespace, selector)
	}
	return w.updateConfigMap(ctx, parameters)
}

// tenantTimeout limits the reads for one tenant, so that slow owner lookups do not delay everyone's
// selectors. A namespace that is not resolved in time gets no selector.
const tenantTimeout = time.Second

// computeSelectors returns the selectors by namespace. governed lists the namespaces by tenant.
func (w *Writer) computeSelectors(ctx context.Context, governed map[string][]string, all []*lineage.Object) map[string]string {
	// A release concerns the tenant that it is in, and the one that it deploys into.
	releases := map[string][]*lineage.Object{}
	for _, release := range all {
		for _, tenant := range slices.Compact([]string{tenantv1.Top(release.Namespace), tenantv1.Top(release.Release.TargetNamespace)}) {
			releases[tenant] = append(releases[tenant], release)
		}
	}

	found := map[string]string{}
	for tenant, namespaces := range governed {
		ctx, cancel := context.WithTimeout(ctx, tenantTimeout)
		maps.Copy(found, w.Reviewer.Static(ctx, namespaces, releases[tenant]).Selectors)
		cancel()
	}
	return found
}

// updateConfigMap stores as many of the selectors as fit.
func (w *Writer) updateConfigMap(ctx context.Context, selectors map[string]string) error {
	configMap := &corev1.ConfigMap{}
	if err := w.Reader.Get(ctx, w.ConfigMap, configMap); err != nil {
		return fmt.Errorf("read ConfigMap %s: %w", w.ConfigMap, err)
	}

	fitting, omitted := fitSelectors(selectors)
	err := w.storeSelectors(ctx, configMap, fitting)
	if omitted > 0 {
		err = errors.Join(err, fmt.Errorf("ConfigMap %s is full and omits %d of %d namespaces; their Pods are denied while the server is down", w.ConfigMap, omitted, len(selectors)))
	}
	return err
}

// storeSelectors writes the selectors. If that fails, it tries to at least remove the outdated
// entries, because they may admit Pods that the server would now deny.
func (w *Writer) storeSelectors(ctx context.Context, configMap *corev1.ConfigMap, selectors map[string]string) error {
	if maps.Equal(configMap.Data, selectors) {
		return nil
	}
	err := w.patch(ctx, configMap, selectors)
	if err == nil {
		return nil
	}

	stillValid := maps.Clone(configMap.Data)
	maps.DeleteFunc(stillValid, func(namespace, was string) bool {
		now, found := selectors[namespace]
		return !found || now != was
	})
	if len(stillValid) == len(configMap.Data) {
		return err
	}
	return errors.Join(err, w.patch(ctx, configMap, stillValid))
}

func (w *Writer) patch(ctx context.Context, configMap *corev1.ConfigMap, data map[string]string) error {
	after := configMap.DeepCopy()
	after.Data = data
	if err := w.Client.Patch(ctx, after, client.MergeFrom(configMap)); err != nil {
		return fmt.Errorf("write ConfigMap %s: %w", w.ConfigMap, err)
	}
	return nil
}

// maxConfigMapBytes limits the size of the ConfigMap. The API server allows 1 MiB of values, and
// etcd allows 1.5 MiB for the whole object.
const maxConfigMapBytes = 1 << 20

// fitSelectors omits the longest selectors until the rest fit, so that a tenant with long selectors
// does not displace others. A namespace's name counts twice, because it is also in managedFields,
// as "f:NAME":{}.
func fitSelectors(selectors map[string]string) (fitting map[string]string, omitted int) {
	size := func(namespace string) int { return 2*len(namespace) + len(selectors[namespace]) + len(`"f:":{},`) }
	names := slices.SortedFunc(maps.Keys(selectors), func(a, b string) int {
		return cmp.Or(cmp.Compare(size(a), size(b)), cmp.Compare(a, b))
	})

	fitting = map[string]string{}
	total := 0
	for i, namespace := range names {
		total += size(namespace)
		if total > maxConfigMapBytes {
			return fitting, len(names) - i
		}
		fitting[namespace] = selectors[namespace]
	}
	return fitting, 0
}
