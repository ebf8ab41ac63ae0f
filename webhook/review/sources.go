package review

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/objects/class"
	"github.com/cozystack/affinityclass/webhook/internal/objects/helmrelease"
	"github.com/cozystack/affinityclass/webhook/internal/objects/tenant"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// This file exports the interfaces through which a Reviewer reads, and their simple implementations.

// Reads fetches owners and releases for one review. Get may use a cache. The Getter from Live reads
// each object from the API server, once per review.
type Reads = sources.Reads

// Begin returns the Reads for one review in a namespace.
type Begin = sources.Begin

// Policies provides classes, exemptions and tenants. Its errors wrap those of the API server.
type Policies = sources.Policies

// Deployers lists the HelmReleases that deploy into a namespace: those in the namespace, and
// those that name it as their target. The list may come from a cache.
type Deployers = sources.Deployers

// State provides the nodes and the Pods that run on them, for binary affinity and previews.
type State = sources.State

// ValuesSource reads the ConfigMaps and Secrets that spec.valuesFrom refers to. Reads are live and
// never cached.
type ValuesSource = helmrelease.ValuesSource

// Referrers lists the objects that use a class, with live reads. It returns up to limit sorted
// names, such as "HelmRelease shop/web", and the total count.
type Referrers = class.Referrers

// Subtenants lists the Tenants in a namespace with a live read. It returns up to limit sorted names
// and the total count.
type Subtenants = tenant.Subtenants

// Releases lists the cached HelmReleases of the given namespaces.
type Releases = tenant.Releases

// ErrNoValues is returned if a valuesFrom object, or its key, does not exist.
var ErrNoValues = helmrelease.ErrNoValues

// Files returns a Begin that serves both cached and live reads from one Getter.
func Files(get lineage.Getter) Begin {
	return func(string) Reads { return fileReads{get} }
}

type fileReads struct{ lineage.Getter }

func (s fileReads) Live() lineage.Getter { return s.Getter }

// Unread is a data source that has no data. Verdicts that depend on it are Unknown. It can stand
// in for State, Referrers, Subtenants, Releases and ValuesSource.
type Unread struct{}

var errUnread = errors.New("it was not read")

// Read reports that there is no snapshot, and does not call its argument.
func (Unread) Read(func(*placement.Snapshot)) bool { return false }

// Live fails.
func (Unread) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errUnread
}

// Referrers fails.
func (Unread) Referrers(context.Context, string, int) ([]string, int, error) {
	return nil, 0, errUnread
}

// Subtenants fails.
func (Unread) Subtenants(context.Context, string, int) ([]string, int, error) {
	return nil, 0, errUnread
}

// Releases returns nothing. Callers must report that no releases were read.
func (Unread) Releases([]string) []*lineage.Object { return nil }

// Values fails.
func (Unread) Values(context.Context, string, ValuesReference) ([]byte, error) { return nil, errUnread }

// NotAsked is a State that turns off the check of required binary affinity, and previews. It is for
// manifests without a cluster, and for Pods that were already admitted.
type NotAsked struct{ Unread }

// noAdmissionObjects is the default of Options.Admission. It assumes that there are no LimitRanges,
// and fails to read PriorityClasses and RuntimeClasses.
type noAdmissionObjects struct{}

func (noAdmissionObjects) LimitRanges(string) ([]*corev1.LimitRange, error) { return nil, nil }

func (noAdmissionObjects) PriorityClasses() ([]*schedulingv1.PriorityClass, error) {
	return nil, errUnread
}

func (noAdmissionObjects) RuntimeClass(string) (*nodev1.RuntimeClass, error) { return nil, errUnread }

func (noAdmissionObjects) NamespaceNodeSelector(string) string { return "" }
