package conformance_test

import (
	"context"
	"testing"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/cache"
	"k8s.io/dynamic-resource-allocation/resourceslice/tracker"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/dynamicresources"
	"k8s.io/kubernetes/pkg/scheduler/util/assumecache"
)

// noDevices is a DRA manager for a cluster without device classes.
type noDevices struct{ fwk.SharedDRAManager }

func (noDevices) DeviceClassResolver() fwk.DeviceClassResolver { return noDevices{} }

func (noDevices) GetDeviceClass(v1.ResourceName) *resourcev1.DeviceClass { return nil }

// manager returns kube-scheduler's DRA manager once it has synced all devices of the scene.
func (c *scene) manager(ctx context.Context, t testing.TB) fwk.SharedDRAManager {
	t.Helper()
	if !c.devices {
		return noDevices{}
	}
	var objects []runtime.Object
	for _, object := range c.storage {
		objects = append(objects, object.(runtime.Object))
	}
	factory := informers.NewSharedInformerFactory(fake.NewClientset(objects...), 0)
	all := factory.Resource().V1()
	claims, classes := &trackedInformer{SharedIndexInformer: all.ResourceClaims().Informer()}, all.DeviceClasses().Informer()
	assumed := assumecache.NewAssumeCache(logr.Discard(), claims, "ResourceClaim", "", nil)
	slices, err := tracker.StartTracker(ctx, tracker.Options{EnableDeviceTaintRules: true, EnableConsumableCapacity: true,
		SliceInformer: all.ResourceSlices(), TaintInformer: all.DeviceTaintRules()})
	if err != nil {
		t.Fatal(err)
	}
	manager := dynamicresources.NewDRAManager(ctx, assumed, slices, factory)
	factory.StartWithContext(ctx)
	for _, heard := range []<-chan struct{}{claims.follower.HasSyncedChecker().Done(), slices.HasSyncedChecker().Done(), classes.HasSyncedChecker().Done()} {
		<-heard
	}
	return manager
}

// trackedInformer records the event handlers of an informer, so that the test can wait until they
// have synced.
type trackedInformer struct {
	cache.SharedIndexInformer
	follower cache.ResourceEventHandlerRegistration
}

func (f *trackedInformer) AddEventHandler(handler cache.ResourceEventHandler) (cache.ResourceEventHandlerRegistration, error) {
	var err error
	f.follower, err = f.SharedIndexInformer.AddEventHandler(handler)
	return f.follower, err
}

// allocate stores a claim that kube-scheduler has allocated, as the API server would.
func (c *scene) allocate(claim *resourcev1.ResourceClaim) {
	for i, object := range c.storage {
		if old, ok := object.(*resourcev1.ResourceClaim); ok && old.UID == claim.UID {
			c.storage[i] = claim.DeepCopy()
		}
	}
}
