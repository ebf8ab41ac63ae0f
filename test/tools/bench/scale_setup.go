package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file fills the cluster in which scale is measured. The first namespace of each zone is created
// through the API server and the webhook. The others are copies that are written directly to etcd,
// which takes seconds instead of minutes. No scheduler, controller or kubelet runs.

const (
	zones                 = 2
	podsPerNode           = 30
	replicas              = 10
	workloadsPerNamespace = 10

	teamLabel = "example.com/team" // on each namespace that fill adds
)

func teamName(n int) string { return fmt.Sprint("team-", n) }

type scaleCluster struct {
	platform *platform.Platform
	server   controlplane.Process
	chart    []*unstructured.Unstructured // the objects that install has applied
	// originals holds the first Namespace of each zone and its objects, owners first.
	originals [zones][]client.Object
	placed    [zones]int // number of Pods
	podBytes  int        // as compact JSON, with managedFields

	nodes, namespaces int
}

func (c *scaleCluster) pods() int { return c.placed[0] + c.placed[1] }

func newScaleCluster(ctx context.Context, cp *controlplane.ControlPlane) (*scaleCluster, error) {
	p, err := platform.Prepare(ctx, cp, platform.Options{})
	if err != nil {
		return nil, err
	}
	for zone := range zones {
		if err := p.Client.Create(ctx, classOfZone(zoneName(zone))); err != nil {
			return nil, err
		}
	}
	c := &scaleCluster{platform: p}
	return c, c.install(ctx)
}

// install is like Platform.Start, but keeps the server's process, so that it can restart with another environment.
func (c *scaleCluster) install(ctx context.Context) error {
	p := c.platform
	prerequisites, err := platform.Rendered(ctx, nil, "rbac/*", "policy/*", "readers/*")
	if err != nil {
		return err
	}

	if c.server, err = p.Process(ctx, platform.Server, platform.Options{}); err != nil {
		return err
	}
	if err := p.Issue(time.Time{}); err != nil {
		return err
	}
	if err := p.ControlPlane.Run(ctx, c.server); err != nil {
		return err
	}

	webhooks, err := platform.Rendered(ctx, nil, "webhook/*")
	if err != nil {
		return err
	}
	if err := p.Point(ctx, p.URL, webhooks...); err != nil {
		return err
	}
	c.chart = slices.Concat(webhooks, prerequisites)
	return p.Enforced(ctx)
}

// uninstall does the work of Helm and of the garbage collector.
func (c *scaleCluster) uninstall(ctx context.Context) error {
	api := c.platform.Client
	if err := c.platform.ControlPlane.Terminate(platform.Server); err != nil {
		return err
	}
	for _, object := range c.chart {
		if err := api.Delete(ctx, object); client.IgnoreNotFound(err) != nil {
			return err
		}
	}

	var published v1alpha1.NamespaceAffinityList
	if err := api.List(ctx, &published); err != nil {
		return err
	}
	for i := range published.Items {
		if err := api.Delete(ctx, &published.Items[i]); err != nil {
			return err
		}
	}
	return nil
}

// setMode sets the enforce label of the first namespaces that fill has added.
func (c *scaleCluster) setMode(ctx context.Context, namespaces int, mode policy.Mode) error {
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata": {"labels": {%q: %q}}}`, policy.EnforceLabel, mode))
	for n := range namespaces {
		if err := c.platform.Client.Patch(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: teamName(n)}}, patch); err != nil {
			return err
		}
	}
	return nil
}

// fill adds nodes, and namespaces whose Pods fill them.
func (c *scaleCluster) fill(ctx context.Context, nodes int) error {
	if err := c.addNodes(ctx, nodes); err != nil {
		return err
	}
	for ; c.pods() < nodes*podsPerNode; c.namespaces++ {
		add, name := c.copyNamespace, teamName(c.namespaces)
		if c.namespaces < zones {
			add = c.createNamespace
		}
		if err := add(ctx, name, c.namespaces%zones); err != nil {
			return fmt.Errorf("fill namespace %s: %w", name, err)
		}
	}
	return wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, 3*time.Minute, true, func(ctx context.Context) (bool, error) {
		var cached corev1.PodList // by the API server
		err := c.platform.Client.List(ctx, &cached, &client.ListOptions{Namespace: teamName(c.namespaces - 1), Raw: &metav1.ListOptions{ResourceVersion: "0"}})
		return len(cached.Items) == workloadsPerNamespace*replicas, err
	})
}

func (c *scaleCluster) addNodes(ctx context.Context, count int) error {
	for range count {
		if err := c.platform.Client.Create(ctx, scaleNode(c.nodes)); err != nil {
			return err
		}
		c.nodes++
	}
	return nil
}

// addMovingNamespace adds a namespace whose Pods run on new nodes of the first zone, and then makes the second
// its default class.
func (c *scaleCluster) addMovingNamespace(ctx context.Context, name string, size scaleSize) error {
	if err := c.addNodes(ctx, size.smallNodes); err != nil {
		return err
	}
	object := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	err := c.platform.Client.Create(ctx, object)
	for i := 0; i < size.adoptedWorkloads && err == nil; i++ {
		err = c.createWorkload(ctx, scaleDeployment(name, i), 0)
	}
	if err != nil {
		return err
	}

	patch := client.MergeFrom(object.DeepCopy())
	object.Annotations = map[string]string{policy.DefaultClassAnnotation: zoneName(1)}
	return c.platform.Client.Patch(ctx, object, patch)
}

// nextNode returns the node for the next Pod of a zone. It fills as many nodes at a time as a workload
// has replicas, so that no two of them share a node.
func (c *scaleCluster) nextNode(zone int) string {
	n := c.placed[zone]
	c.placed[zone]++
	return nodeName((n/(replicas*podsPerNode)*replicas+n%replicas)*zones + zone)
}

// createNamespace creates a namespace whose default class is a zone. In the first zone, it is also restricted.
func (c *scaleCluster) createNamespace(ctx context.Context, name string, zone int) error {
	object := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{policy.DefaultClassAnnotation: zoneName(zone)}}}
	object.Labels = map[string]string{teamLabel: "true"}
	if zone == 0 {
		object.Labels[policy.EnforceLabel] = string(policy.Deny)
		object.Annotations[policy.AllowedClassesAnnotation] = zoneName(zone)
	}

	err := c.platform.Client.Create(ctx, object)
	c.originals[zone] = append(c.originals[zone], object)
	for i := 0; i < workloadsPerNamespace && err == nil; i++ {
		err = c.createWorkload(ctx, scaleDeployment(name, i), zone)
	}
	return err
}

// createWorkload creates a Deployment, and does the work of the controllers, scheduler and kubelet.
func (c *scaleCluster) createWorkload(ctx context.Context, top *appsv1.Deployment, zone int) error {
	api := c.platform.Client
	create := func(object client.Object, setStatus func() error) error {
		c.originals[zone] = append(c.originals[zone], object)
		if err := api.Create(ctx, object); err != nil {
			return err
		}
		if err := setStatus(); err != nil {
			return err
		}
		return api.Status().Update(ctx, object)
	}
	childOf := func(owner client.Object, kind string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: top.Namespace, GenerateName: owner.GetName() + "-", Labels: top.Spec.Template.DeepCopy().Labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, appsv1.SchemeGroupVersion.WithKind(kind))}}
	}
	err := create(top, func() error {
		top.Status = appsv1.DeploymentStatus{Replicas: replicas, UpdatedReplicas: replicas, ReadyReplicas: replicas, AvailableReplicas: replicas}
		return nil
	})
	if err != nil {
		return err
	}
	set := &appsv1.ReplicaSet{ObjectMeta: childOf(top, "Deployment"), Spec: appsv1.ReplicaSetSpec{Replicas: top.Spec.Replicas, Selector: top.Spec.Selector, Template: top.Spec.Template}}
	err = create(set, func() error {
		set.Status = appsv1.ReplicaSetStatus{Replicas: replicas, ReadyReplicas: replicas, AvailableReplicas: replicas}
		return nil
	})
	for i := 0; i < replicas && err == nil; i++ {
		pod := &corev1.Pod{ObjectMeta: childOf(set, "ReplicaSet"), Spec: *set.Spec.Template.Spec.DeepCopy()}
		err = create(pod, func() error {
			binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: corev1.ObjectReference{Name: c.nextNode(zone)}}
			setRunning(pod)
			pod.ResourceVersion = "" // the binding changes it
			return api.SubResource("binding").Create(ctx, pod, binding)
		})
		text, _ := json.Marshal(pod) // a Pod always encodes
		c.podBytes = len(text)
	}
	return err
}

// copyNamespace stores a copy of a zone's originals in one etcd transaction, which takes up to 128 objects.
func (c *scaleCluster) copyNamespace(ctx context.Context, name string, zone int) error {
	var puts []any
	uids, encoder := map[types.UID]types.UID{}, protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)
	for _, original := range c.originals[zone] {
		object := original.DeepCopyObject().(client.Object)
		object.SetNamespace(name)
		object.SetResourceVersion("")
		object.SetUID(uuid.NewUUID())
		uids[original.GetUID()] = object.GetUID()
		if owner := metav1.GetControllerOfNoCopy(object); owner != nil {
			owner.UID = uids[owner.UID]
		}
		switch typed := object.(type) {
		case *corev1.Namespace:
			typed.Namespace, typed.Name, typed.Labels[corev1.LabelMetadataName] = "", name, name
		case *corev1.Pod:
			typed.Spec.NodeName = c.nextNode(zone)
		}
		kind, err := c.platform.Client.GroupVersionKindFor(object)
		if err != nil {
			return err
		}
		object.GetObjectKind().SetGroupVersionKind(kind)
		value, err := runtime.Encode(encoder, object)
		if err != nil {
			return err
		}
		key := path.Join("/registry", strings.ToLower(kind.Kind)+"s", object.GetNamespace(), object.GetName())
		puts = append(puts, map[string]any{"requestPut": map[string][]byte{"key": []byte(key), "value": value}})
	}
	body, _ := json.Marshal(map[string]any{"success": puts}) // plain data
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.platform.ControlPlane.EtcdURL()+"/v3/kv/txn", bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("etcd returned %s: %s", response.Status, text)
	}
	return err
}
