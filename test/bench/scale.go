package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// clusterSize describes the size of a cluster. Tenants are nested five levels deep.
type clusterSize struct{ releases, tenants, classes int }

// fullSize is the largest cluster that the design aims to review in constant time.
var fullSize = clusterSize{releases: 10_000, tenants: 1_000, classes: 200}

// measureScaling prints the cost of a warm review in a full-size cluster, relative to clusters with
// a tenth of the releases, tenants or classes. It also prints the cost of one policy update.
func measureScaling(ctx context.Context) error {
	large, err := newTestCluster(fullSize)
	if err != nil {
		return err
	}
	fmt.Printf("time of a warm review with %d releases, %d tenants and %d classes, relative to a cluster with a tenth of the\n", fullSize.releases, fullSize.tenants, fullSize.classes)
	for _, tenth := range []struct {
		of string
		clusterSize
	}{
		{"releases", clusterSize{fullSize.releases / 10, fullSize.tenants, fullSize.classes}},
		{"tenants", clusterSize{fullSize.releases, fullSize.tenants / 10, fullSize.classes}},
		{"classes", clusterSize{fullSize.releases, fullSize.tenants, fullSize.classes / 10}},
	} {
		small, err := newTestCluster(tenth.clusterSize)
		if err != nil {
			return err
		}
		fmt.Printf("  %-9s %.2f\n", tenth.of, reviewTimeRatio(ctx, large, small))
	}
	fmt.Printf("  slowest update plus next review: %s for a class, %s for a tenant\n",
		large.timeSlowestUpdate(ctx, func(p *policy.Snapshot) *policy.Snapshot { return p.With(zoneClass(0)) }),
		large.timeSlowestUpdate(ctx, func(p *policy.Snapshot) *policy.Snapshot { return p.WithTenant(tenantAt(0)) }))
	return nil
}

// testCluster is an in-memory cluster with one Pod, whose release belongs to a fifth-level tenant.
type testCluster struct {
	policies fixed.Policies
	reviewer *review.Reviewer
	pod      *review.Request
}

func newTestCluster(s clusterSize) (*testCluster, error) {
	p := policy.New()
	for i := range s.classes {
		p = p.With(zoneClass(i))
	}
	for i := range s.tenants {
		tenant := tenantAt(i)
		namespace, _ := tenant.Governs()
		p = p.WithTenant(tenant).WithNamespace(namespace, policy.Namespace{Mode: policy.Deny, Tenant: true})
	}
	releases := manyReleases{}
	for i := range s.releases {
		tenant := tenantAt(i % s.tenants)
		namespace, _ := tenant.Governs()
		releases.add(namespace, fmt.Sprintf("app-%d", i))
	}
	reader, err := cluster.New(cluster.Options{Config: &rest.Config{Host: "http://127.0.0.1:1"}, Releases: releases})
	if err != nil {
		return nil, err
	}
	const deep = 4 // index of the fifth tenant in a chain
	tenant := tenantAt(deep)
	namespace, _ := tenant.Governs()
	pod := &review.Request{Namespace: namespace}
	pod.Pod.Metadata.Name = "web-1"
	pod.Pod.Metadata.Labels = map[string]string{lineage.LabelFluxName: fmt.Sprintf("app-%d", deep)}
	pod.Pod.Spec.NodeSelector = map[string]string{"zone": "zone-0"}
	c := &testCluster{policies: fixed.Policies{Policy: p}, pod: pod}
	c.reviewer = review.New(func(namespace string) review.Reads { return reader.Begin(namespace) }, &c.policies, review.Options{State: review.NotAsked{}})
	return c, nil
}

// reviewTimeRatio returns the median review time of a divided by that of b, measured in alternation.
func reviewTimeRatio(ctx context.Context, a, b *testCluster) float64 {
	const rounds, reviews = 41, 2000
	var slow, fast []time.Duration
	for range rounds {
		slow, fast = append(slow, a.timeReviews(ctx, reviews)), append(fast, b.timeReviews(ctx, reviews))
	}
	slices.Sort(slow)
	slices.Sort(fast)
	return float64(slow[rounds/2]) / float64(fast[rounds/2])
}

func (c *testCluster) timeReviews(ctx context.Context, n int) time.Duration {
	start := time.Now()
	for range n {
		if v := c.reviewer.Pod(ctx, c.pod); v.Reason != review.ContractKept {
			panic(v.Message)
		}
	}
	return time.Since(start)
}

// timeSlowestUpdate returns the longest time that a policy change and the following review took in
// 200 runs.
func (c *testCluster) timeSlowestUpdate(ctx context.Context, change func(*policy.Snapshot) *policy.Snapshot) time.Duration {
	var worst time.Duration
	for range 200 {
		start := time.Now()
		c.policies.Policy = change(c.policies.Policy)
		c.timeReviews(ctx, 1)
		worst = max(worst, time.Since(start))
	}
	return worst.Round(time.Microsecond)
}

func zoneClass(i int) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{}
	class.Name = fmt.Sprintf("class-%d", i)
	class.Spec.NodeSelector = map[string]string{"zone": fmt.Sprintf("zone-%d", i)}
	return class
}

// tenantAt returns the i-th tenant. Tenants form chains of five, each nested in the previous one.
func tenantAt(i int) policy.Tenant {
	parent := "tenant-root"
	for level := range i % 5 {
		if level == 0 {
			parent = "tenant"
		}
		parent += fmt.Sprintf("-t%d", i-i%5+level)
	}
	return policy.Tenant{Namespace: parent, Name: fmt.Sprintf("t%d", i), Allowed: []string{"class-0", "class-1", "class-2"}, Default: "class-0"}
}

// manyReleases is a fake release cache. The real one uses the same kind of map.
type manyReleases map[types.NamespacedName]*lineage.Object

// Release looks up a release by namespace and name.
func (m manyReleases) Release(namespace, name string) (*lineage.Object, bool) {
	found, ok := m[types.NamespacedName{Namespace: namespace, Name: name}]
	return found, ok
}

func (m manyReleases) add(namespace, name string) {
	m[types.NamespacedName{Namespace: namespace, Name: name}] = &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: namespace, Name: name, UID: types.UID(namespace + "/" + name),
		Labels: map[string]string{policy.ClassLabel: "class-0", lineage.LabelApplicationGroup: "g",
			lineage.LabelApplicationKind: "k", lineage.LabelApplicationName: name},
		Release: &lineage.Release{},
	}
}
