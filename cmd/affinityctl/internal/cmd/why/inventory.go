package why

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// inventory is what the command reads from: a cluster, which it reads only as far as needed, or a
// snapshot.
type inventory interface {
	// namespace returns the selected namespace.
	namespace() string
	policies() *state.State
	newEvaluator(options audit.Options) *audit.Evaluator
	// loadNamespace adds a Namespace and its Tenants to the policies. unread describes what could not
	// be read, although verdicts are still possible.
	loadNamespace(ctx context.Context, namespace string) (unread []string, err error)
	// loadNodes adds the nodes to the policies, or marks them as unread.
	loadNodes(ctx context.Context) error

	getObject(ctx context.Context, ref source.ObjectRef) (*manifest.Document, error)
	trace(ctx context.Context, from *lineage.Object) *lineagecmd.Report
	// scanner returns a Scanner with the workloads and Pods of an object's namespace. With descendants,
	// it includes the other namespaces in which the object can have some. unlisted says why there may
	// be more of those.
	scanner(ctx context.Context, of *lineage.Object, descendants bool) (scanner *audit.Scanner, namespaces []string, unlisted []error)
	explainKueue(ctx context.Context, scan *audit.Scan)
	placementState(ctx context.Context) (*state.State, error)
	placementRecords(ctx context.Context, namespace string) ([]placement.Record, error)
}

// clusterInventory reads a cluster.
type clusterInventory struct {
	cluster    *source.Cluster
	state      *state.State
	lineage    *lineagecluster.Reader
	valuesFrom *source.ValuesFromResolver // set with --mode, which treats namespaces as governed
	workloads  *audit.Scanner
	refusal    func(schema.GroupKind) error
}

func (o *Options) openCluster(ctx context.Context, src *source.Source) (*clusterInventory, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	c := &clusterInventory{cluster: cluster}
	rules := src.Rules
	rules.Extent, rules.Tentative = state.PoliciesOnly, true
	rules.Whole = []schema.GroupKind{state.Namespace, state.AffinityClass, state.Node, state.NodePool}
	if o.Mode != "" {
		c.valuesFrom = &source.ValuesFromResolver{Cluster: cluster}
		rules.Observe.Object = c.valuesFrom.Observe
	}
	c.state = state.New(rules)
	c.workloads = audit.NewScanner(c.state, audit.KnownKinds())
	c.workloads.NodePools = func(pod *corev1.Pod) []string { return source.MatchingNodePools(c.state, pod) }
	if c.lineage, err = cluster.NewLineageReader(c.state.Releases()); err != nil {
		return nil, err
	}
	if err := cluster.List(ctx, c.state, "", state.AffinityClass, state.AffinityExemption, state.RuntimeClass); err != nil {
		return nil, err
	}
	source.IgnoreUnserved(c.state, state.AffinityExemption)
	c.refusal = cluster.OwnerKindChecker(ctx)
	return c, nil
}

func (c *clusterInventory) namespace() string { return c.cluster.Namespace }

func (c *clusterInventory) policies() *state.State { return c.state }

func (c *clusterInventory) newEvaluator(options audit.Options) *audit.Evaluator {
	options.Now, options.Refusal, options.Objects = time.Now(), c.refusal, c.cluster.Objects()
	options.Options = c.cluster.ServerOptions()
	options.State, options.Deployers = liveNeighbours{c.cluster}, audit.ListDeployers(c.cluster.Cluster)
	return audit.NewEvaluator(c.state, audit.Once(c.lineage, c.workloads.Owners()), audit.KnownKinds(), options)
}

func (c *clusterInventory) loadNamespace(ctx context.Context, namespace string) (unread []string, err error) {
	err = c.cluster.LoadNamespace(ctx, c.state, namespace)
	if missing := c.state.Unread(namespace, state.AffinityClass, state.Namespace); err == nil && missing != nil {
		err = missing
	}
	if missing := c.state.Unread(namespace, c.state.Options().Tenants.Kind().GroupKind()); err == nil && missing != nil && !apierrors.IsForbidden(missing) {
		err = missing // if forbidden, the verdict reports it
	}
	if err == nil {
		unread, err = c.resolveValuesFrom(ctx, namespace)
	}
	if err != nil {
		err = exit.Unavailable(fmt.Errorf("could not determine the verdict: %w", err))
	}
	return unread, err
}

// resolveValuesFrom finds the classes that releases name through valuesFrom, in a namespace that
// only --mode treats as governed. The webhook has not labelled those releases. It does nothing if
// HelmReleases are already unread, so that a failure to read Tenants from them is not cleared.
func (c *clusterInventory) resolveValuesFrom(ctx context.Context, namespace string) (unread []string, err error) {
	governed, _ := c.state.Policy().Namespace(namespace)
	if c.valuesFrom == nil || governed.Mode != "" || c.state.Unread(namespace, state.HelmRelease) != nil {
		return nil, nil
	}
	c.valuesFrom.AssumeGoverned = []string{namespace}
	err = cmp.Or(c.cluster.List(ctx, c.state, namespace, state.HelmRelease), c.valuesFrom.Resolve(ctx, c.state, namespace))
	if missing := c.state.Unread(namespace, state.HelmRelease, audit.ConfigMap); missing != nil {
		unread = []string{"the classes named by releases: " + missing.Error()}
	}
	c.state.SetUnread(state.HelmRelease, namespace, nil)
	return unread, err
}

func (c *clusterInventory) loadNodes(ctx context.Context) error {
	return c.cluster.List(ctx, c.state, "", state.Node, state.NodePool)
}

func (c *clusterInventory) getObject(ctx context.Context, ref source.ObjectRef) (*manifest.Document, error) {
	return c.cluster.GetObject(ctx, ref)
}

func (c *clusterInventory) trace(ctx context.Context, from *lineage.Object) *lineagecmd.Report {
	return lineagecmd.Trace(ctx, c.lineage, from)
}

func (c *clusterInventory) scanner(ctx context.Context, of *lineage.Object, descendants bool) (_ *audit.Scanner, namespaces []string, unlisted []error) {
	if namespaces = []string{of.Namespace}; descendants {
		namespaces, unlisted = lineagecmd.TargetNamespaces(ctx, c.cluster, c.lineage, of)
	}
	for _, namespace := range namespaces {
		err := c.workloads.Load(ctx, c.cluster.Objects(), nil, namespace)
		if err == nil && c.workloads.LacksPods() {
			if err = c.cluster.VisitEvents(ctx, namespace, source.DenialsTo(c.workloads)); apierrors.IsForbidden(err) {
				err = nil
			}
		}
		if err != nil {
			unlisted = append(unlisted, err)
		}
	}
	return c.workloads, namespaces, unlisted
}

func (c *clusterInventory) explainKueue(ctx context.Context, scan *audit.Scan) {
	source.ExplainKueue(ctx, c.cluster, scan)
}

func (c *clusterInventory) placementState(ctx context.Context) (*state.State, error) {
	st := state.New(state.Options{})
	err := c.cluster.List(ctx, st, "", append(state.Placing(), state.Storage(st.Options())...)...)
	if missing := st.Unread("", state.Placing()...); err == nil && missing != nil {
		err = missing
	}
	return st, err
}

func (c *clusterInventory) placementRecords(ctx context.Context, namespace string) ([]placement.Record, error) {
	return c.cluster.PlacementRecords(ctx, namespace)
}

// liveNeighbours lists the nodes and scheduled Pods that are needed to check the binary affinity of
// a Pod. It has no cache.
type liveNeighbours struct{ cluster *source.Cluster }

// Read returns false, because there is no cached snapshot.
func (liveNeighbours) Read(func(*placement.Snapshot)) bool { return false }

// Live lists the nodes, and the scheduled Pods in the namespace that have tags.
func (n liveNeighbours) Live(ctx context.Context, namespace string) (*placement.Snapshot, error) {
	now := state.New(state.Options{Extent: state.TagsOnly})
	err := n.cluster.List(ctx, now, "", state.Node)
	if err == nil {
		err = n.cluster.List(ctx, now, namespace, state.Pod)
	}
	if missing := now.Unread(namespace, state.Node, state.Pod); err == nil && missing != nil {
		err = missing
	}
	return now.Placement(), err
}

// snapshotInventory reads a snapshot.
type snapshotInventory struct {
	snapshot  *source.Snapshot
	workloads *audit.Scanner
	selected  string
}

// openSnapshot reads the files. Of the Pods, it keeps the document of the one that arg names.
func openSnapshot(ctx context.Context, src *source.Source, arg string) (*snapshotInventory, error) {
	ref, _ := source.ParseObjectRef(arg) // explainObject reports the error
	in, err := src.LoadInventory(ctx, source.InventoryOptions{Placement: true, KeepPod: ref.Matches})
	if err != nil {
		return nil, err
	}
	return &snapshotInventory{in.Snapshot, in.Scanner, cmp.Or(*src.Namespace, metav1.NamespaceDefault)}, nil
}

func (s *snapshotInventory) namespace() string { return s.selected }

func (s *snapshotInventory) policies() *state.State { return s.snapshot.State }

func (s *snapshotInventory) newEvaluator(options audit.Options) *audit.Evaluator {
	return s.snapshot.NewEvaluator(options)
}

func (s *snapshotInventory) loadNamespace(_ context.Context, namespace string) (unread []string, err error) {
	if err := s.snapshot.CheckNamespace(namespace); err != nil {
		return nil, err
	}
	if mismatch := source.RulesMismatch(s.snapshot.State, namespace); mismatch != nil {
		return nil, exit.Unavailable(fmt.Errorf("could not determine the verdict: %w", mismatch))
	}
	if unresolved := s.snapshot.UnresolvedClasses(namespace); unresolved != nil {
		unread = append(unread, unresolved.Error())
	}
	return unread, nil
}

func (s *snapshotInventory) loadNodes(context.Context) error { return nil }

func (s *snapshotInventory) getObject(_ context.Context, ref source.ObjectRef) (*manifest.Document, error) {
	return s.snapshot.GetObject(ref, s.selected)
}

func (s *snapshotInventory) trace(ctx context.Context, from *lineage.Object) *lineagecmd.Report {
	return lineagecmd.NewReport(from, lineage.Trace(ctx, from, s.snapshot))
}

func (s *snapshotInventory) scanner(ctx context.Context, of *lineage.Object, descendants bool) (_ *audit.Scanner, namespaces []string, _ []error) {
	namespaces = []string{of.Namespace}
	for _, release := range s.snapshot.State.Releases().All() {
		if target := release.Release.TargetNamespace; descendants && target != "" && !slices.Contains(namespaces, target) && lineagecmd.PassesThrough(s.trace(ctx, release), of) {
			namespaces = append(namespaces, target)
		}
	}
	for _, namespace := range namespaces {
		s.workloads.ListedIn(namespace)
	}
	return s.workloads, namespaces, nil
}

func (s *snapshotInventory) explainKueue(ctx context.Context, scan *audit.Scan) {
	source.ExplainKueue(ctx, nil, scan)
}

func (s *snapshotInventory) placementState(context.Context) (*state.State, error) {
	return s.snapshot.State, source.UnreadError(s.snapshot.State, state.Node)
}

func (s *snapshotInventory) placementRecords(context.Context, string) ([]placement.Record, error) {
	return nil, nil // the server's records are not read from files
}
