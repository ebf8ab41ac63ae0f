package conformance_test

import (
	"context"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/testing/defaults"
	"k8s.io/kubernetes/pkg/scheduler/backend/cache"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/nodevolumelimits"
	"k8s.io/kubernetes/pkg/scheduler/framework/runtime"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// scheduler runs kube-scheduler's framework and plugins on a scene.
type scheduler struct {
	framework.Framework
	client *fake.Clientset
	nodes  []fwk.NodeInfo
	ctx    context.Context
}

// profile returns the profile of the scene's configuration, or a filter-only profile if it has none.
func (c *scene) profile(t testing.TB) *config.KubeSchedulerProfile {
	if c.configuration == nil {
		return filters(c.devices)
	}
	t.Helper()
	return loadProfile(t, c.configuration)
}

// filters returns a profile with the filter plugins. All but NodeName have a PreFilter.
// VolumeBinding also binds, as does the device plugin if the scene has devices.
func filters(devices bool) *config.KubeSchedulerProfile {
	var before, binds config.PluginSet
	binds.Enabled = []config.Plugin{{Name: names.VolumeBinding}}
	if devices {
		binds.Enabled = append(binds.Enabled, config.Plugin{Name: names.DynamicResources})
		before.Enabled = binds.Enabled[1:]
	}
	for _, name := range []string{names.NodeUnschedulable, names.TaintToleration, names.NodeAffinity, names.NodePorts,
		names.NodeResourcesFit, names.VolumeRestrictions, names.NodeVolumeLimits, names.VolumeBinding, names.VolumeZone, names.PodTopologySpread, names.InterPodAffinity} {
		before.Enabled = append(before.Enabled, config.Plugin{Name: name})
	}
	filter := config.PluginSet{Enabled: append(slices.Clone(before.Enabled), config.Plugin{Name: names.NodeName})}
	only := func(name string) config.PluginSet {
		return config.PluginSet{Enabled: []config.Plugin{{Name: name}}}
	}
	return &config.KubeSchedulerProfile{
		SchedulerName: "conformance", PluginConfig: defaults.PluginConfigsV1,
		Plugins: &config.Plugins{PreFilter: before, Filter: filter, Reserve: binds, PreBind: binds,
			QueueSort: only(names.PrioritySort), Bind: only(names.DefaultBinder)},
	}
}

// newScheduler starts a scheduler that runs until the test ends or the returned function is called.
func newScheduler(t testing.TB, c *scene) (*scheduler, func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	client := fake.NewClientset()
	factory := informers.NewSharedInformerFactory(client, 0)
	c.fillInformers(t, factory)
	snapshot := cache.NewSnapshot(c.pods, c.nodes)
	f, err := runtime.NewFramework(ctx, plugins.NewInTreeRegistry(), c.profile(t),
		runtime.WithSnapshotSharedLister(snapshot), runtime.WithInformerFactory(factory), runtime.WithClientSet(client),
		runtime.WithSharedCSIManager(nodevolumelimits.NewCSIManager(factory.Storage().V1().CSINodes().Lister())),
		runtime.WithSharedDRAManager(c.manager(ctx, t)), runtime.WithEventRecorder(&events.FakeRecorder{}))
	if err != nil {
		t.Fatalf("%v of\n%s", err, c.configuration)
	}
	addStorageObjects(t, factory, c.storage)
	nodes, err := snapshot.NodeInfos().List()
	if err != nil {
		t.Fatal(err)
	}
	return &scheduler{f, client, nodes, ctx}, stop
}

// fillInformers fills the informers with the objects, other than nodes and Pods, that the plugins
// read.
func (c *scene) fillInformers(t testing.TB, factory informers.SharedInformerFactory) {
	t.Helper()
	add := func(to toolscache.SharedIndexInformer, object any) {
		if err := to.GetStore().Add(object); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.namespaces {
		add(factory.Core().V1().Namespaces().Informer(), n)
	}
	for _, s := range c.sets {
		add(factory.Apps().V1().StatefulSets().Informer(), s)
	}
	for _, s := range c.replicas {
		add(factory.Apps().V1().ReplicaSets().Informer(), s)
	}
	for _, s := range c.replicators {
		add(factory.Core().V1().ReplicationControllers().Informer(), s)
	}
}

// feasible returns the sorted names of the nodes that pass all filters.
func (s *scheduler) feasible(p *v1.Pod) []string { return s.filter(framework.NewCycleState(), p) }

func (s *scheduler) filter(state fwk.CycleState, p *v1.Pod) []string {
	chosen, status, _ := s.RunPreFilterPlugins(s.ctx, state, p)
	if !status.IsSuccess() && !status.IsSkip() {
		return nil
	}
	var found []string
	for _, n := range s.nodes {
		if chosen != nil && !chosen.AllNodes() && !chosen.NodeNames.Has(n.Node().Name) {
			continue
		}
		if s.RunFilterPlugins(s.ctx, state, p, n).IsSuccess() {
			found = append(found, n.Node().Name)
		}
	}
	slices.Sort(found)
	return found
}

// schedulerFeasibleNodes returns the nodes that kube-scheduler finds feasible for the Pod and for
// each following Pod. Earlier Pods are bound to the node that package placement chose.
func schedulerFeasibleNodes(t testing.TB, c *scene) []string {
	s, stop := newScheduler(t, c)
	defer stop()
	found := s.feasible(c.pod)
	if len(c.then) == 0 {
		return found
	}
	_, winner := rank(c)
	next := *c
	if winner != "" {
		if !slices.Contains(found, winner) {
			return found
		}
		next = *s.place(t, c, c.pod, winner)
	}
	next.pod, next.then = c.then[0], c.then[1:]
	return append(append(found, "then"), schedulerFeasibleNodes(t, &next)...)
}

// placementFeasibleNodes returns the same result as theirs, computed by package placement.
func placementFeasibleNodes(c *scene) []string {
	found, _ := rank(c)
	return found
}

func rank(c *scene) (found []string, winner string) {
	var requests []*placement.Request
	for _, p := range append([]*v1.Pod{c.pod}, c.then...) {
		r, err := placement.FromPod(p)
		if err != nil {
			return nil, "" // kube-scheduler does not schedule such a Pod either
		}
		requests = append(requests, r)
	}
	for i, p := range placement.Rank(snapshotOf(c), requests, placement.Options{}) {
		var nodes []string
		for _, candidate := range p.Candidates {
			nodes = append(nodes, candidate.Node)
		}
		slices.Sort(nodes)
		if i == 0 {
			found, winner = nodes, p.Winner
			continue
		}
		found = append(append(found, "then"), nodes...)
	}
	return found, winner
}

func snapshotOf(c *scene) *placement.Snapshot {
	s := placement.NewSnapshot()
	for _, n := range c.nodes {
		s.SetNode(n)
	}
	for _, p := range c.pods {
		s.SetPod(p)
	}
	for _, n := range c.namespaces {
		s.SetNamespace(n)
	}
	for _, object := range c.storage {
		s.Set(object)
	}
	for _, kind := range []placement.ObjectKind{placement.PersistentVolumeClaims, placement.PersistentVolumes, placement.StorageClasses,
		placement.CSINodes, placement.CSIDrivers, placement.CSIStorageCapacities, placement.VolumeAttachments,
		placement.ResourceClaims, placement.ResourceSlices, placement.DeviceClasses, placement.DeviceTaintRules} {
		s.SetRead(kind, true)
	}
	return s
}
