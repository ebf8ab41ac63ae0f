package conformance_test

import (
	"context"
	"slices"
	"testing"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/scheduler/framework"
)

// addStorageObjects adds the storage objects to the informers that the plugins read.
func addStorageObjects(t testing.TB, factory informers.SharedInformerFactory, objects []metav1.Object) {
	t.Helper()
	core, storage := factory.Core().V1(), factory.Storage().V1()
	for _, object := range objects {
		var in cache.SharedIndexInformer
		switch object.(type) {
		case *v1.PersistentVolumeClaim:
			in = core.PersistentVolumeClaims().Informer()
		case *v1.PersistentVolume:
			in = core.PersistentVolumes().Informer()
		case *storagev1.StorageClass:
			in = storage.StorageClasses().Informer()
		case *storagev1.CSINode:
			in = storage.CSINodes().Informer()
		case *storagev1.CSIDriver:
			in = storage.CSIDrivers().Informer()
		case *storagev1.CSIStorageCapacity:
			in = storage.CSIStorageCapacities().Informer()
		case *storagev1.VolumeAttachment:
			in = storage.VolumeAttachments().Informer()
		default:
			continue // device objects reach the plugins through a watch
		}
		if err := in.GetStore().Add(object); err != nil {
			t.Fatal(err)
		}
	}
}

// place returns the scene after the Pod has been bound to a node and its claims have been bound.
func (s *scheduler) place(t testing.TB, c *scene, p *v1.Pod, node string) *scene {
	t.Helper()
	next := *c
	placed := p.DeepCopy()
	placed.Spec.NodeName = node
	next.pods = append(slices.Clone(c.pods), placed)
	next.storage = slices.Clone(c.storage)
	for _, object := range s.bindingWrites(t, p, node) {
		switch o := object.(type) {
		case *v1.PersistentVolume:
			next.bind(next.claimOf(o.Spec.ClaimRef.Namespace, o.Spec.ClaimRef.Name), o)
		case *v1.PersistentVolumeClaim:
			next.bind(o, next.provision(o, node))
		case *resourcev1.ResourceClaim:
			next.allocate(o)
		}
	}
	return &next
}

// bindingWrites returns the objects that kube-scheduler writes when it binds a Pod's volumes. Its
// wait for the binding to complete is cancelled immediately.
func (s *scheduler) bindingWrites(t testing.TB, p *v1.Pod, node string) []runtime.Object {
	t.Helper()
	var written []runtime.Object
	s.client.PrependReactor("update", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		object := action.(clienttesting.UpdateAction).GetObject()
		written = append(written, object)
		return true, object, nil
	})
	state := framework.NewCycleState()
	s.RunPreFilterPlugins(s.ctx, state, p)
	for _, n := range s.nodes {
		if n.Node().Name == node && !s.RunFilterPlugins(s.ctx, state, p, n).IsSuccess() {
			t.Fatalf("%s is not feasible for %s", node, p.Name)
		}
	}
	if status := s.RunReservePluginsReserve(s.ctx, state, p, node); !status.IsSuccess() {
		t.Fatal(status.AsError())
	}
	over, stop := context.WithCancel(klog.NewContext(s.ctx, logr.Discard()))
	stop()
	s.RunPreBindPlugins(over, state, p, node)
	return written
}

func (c *scene) claimOf(namespace, name string) *v1.PersistentVolumeClaim {
	for _, object := range c.storage {
		if claim, ok := object.(*v1.PersistentVolumeClaim); ok && claim.Namespace == namespace && claim.Name == name {
			return claim
		}
	}
	return nil
}

// bind binds a claim to a volume, as the PersistentVolume controller does.
func (c *scene) bind(claim *v1.PersistentVolumeClaim, pv *v1.PersistentVolume) {
	claim, pv = claim.DeepCopy(), pv.DeepCopy()
	claim.Spec.VolumeName, claim.Status.Phase = pv.Name, v1.ClaimBound
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, "pv.kubernetes.io/bind-completed", "yes")
	pv.Spec.ClaimRef = &v1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	pv.Status.Phase = v1.VolumeBound
	c.storage = slices.DeleteFunc(c.storage, func(o metav1.Object) bool {
		_, isClaim := o.(*v1.PersistentVolumeClaim)
		_, isVolume := o.(*v1.PersistentVolume)
		return isClaim && o.GetNamespace() == claim.Namespace && o.GetName() == claim.Name || isVolume && o.GetName() == pv.Name
	})
	c.storage = append(c.storage, claim, pv)
}

// provision creates a volume as a CSI driver does. The volume is accessible from the nodes that
// match the given node on the driver's topology labels. Source: GenerateAccessibilityRequirements of
// the CSI external-provisioner.
func (c *scene) provision(claim *v1.PersistentVolumeClaim, node string) *v1.PersistentVolume {
	driver := map[string]string{waits: plain, zoned: plain, tracked: spacy, builtIn: awsCSI}[*claim.Spec.StorageClassName]
	pv := &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "made-" + claim.Namespace + "-" + claim.Name}, Spec: v1.PersistentVolumeSpec{
		StorageClassName: *claim.Spec.StorageClassName, Capacity: claim.Spec.Resources.Requests, AccessModes: claim.Spec.AccessModes,
	}}
	pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: driver, VolumeHandle: pv.Name}
	at := slices.IndexFunc(c.nodes, func(n *v1.Node) bool { return n.Name == node })
	var same []v1.NodeSelectorRequirement
	for _, object := range c.storage {
		n, ok := object.(*storagev1.CSINode)
		if !ok || n.Name != node {
			continue
		}
		for _, d := range n.Spec.Drivers {
			for _, key := range d.TopologyKeys {
				if value, has := c.nodes[at].Labels[key]; has && d.Name == driver {
					same = append(same, v1.NodeSelectorRequirement{Key: key, Operator: v1.NodeSelectorOpIn, Values: []string{value}})
				}
			}
		}
	}
	if len(same) > 0 {
		pv.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{MatchExpressions: same}}}}
	}
	return pv
}
