package state

import (
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// The kinds that a State can hold, and MachineSet. More are in registry_storage.go and admission.go.
var (
	AffinityClass     = schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: "AffinityClass"}
	AffinityExemption = schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: "AffinityExemption"}
	Tenant            = schema.GroupKind{Group: tenantv1.GroupVersion.Group, Kind: "Tenant"}
	Namespace         = schema.GroupKind{Kind: "Namespace"}
	HelmRelease       = lineage.HelmRelease
	Node              = schema.GroupKind{Kind: "Node"}
	Pod               = schema.GroupKind{Kind: "Pod"}
	ResourceQuota     = schema.GroupKind{Kind: "ResourceQuota"}
	PriorityClass     = schema.GroupKind{Group: schedulingv1.GroupName, Kind: "PriorityClass"}
	DisruptionBudget  = schema.GroupKind{Group: policyv1.GroupName, Kind: "PodDisruptionBudget"}
	// Machine is a Kairon virtual machine. A MachineSet creates Machines from a template, and a
	// MachineQuota limits the Machines in a namespace. A State does not hold MachineSets.
	Machine      = schema.GroupKind{Group: kaironGroup, Kind: "Machine"}
	MachineSet   = schema.GroupKind{Group: kaironGroup, Kind: "MachineSet"}
	MachineQuota = schema.GroupKind{Group: kaironGroup, Kind: "MachineQuota"}
	// NodePool is a Karpenter pool, which provisions nodes up to a limit.
	NodePool = schema.GroupKind{Group: "karpenter.sh", Kind: "NodePool"}
)

const kaironGroup = "kairon.zyvor.dev"

// registry returns every Kind. A kind comes before the kinds that refer to it.
var registry = sync.OnceValue(func() []*Kind {
	return slices.Concat(policyEntries(), placementEntries(), admissionEntries(), storageEntries(), deviceEntries())
})

var registryByKind = sync.OnceValue(func() map[schema.GroupKind]*Kind {
	found := map[schema.GroupKind]*Kind{}
	for _, entry := range registry() {
		found[entry.GroupKind()] = entry
	}
	return found
})

// policyEntries returns the registry entries of the kinds that update the policy snapshot. See Kind for the fields.
// They omit category, whose zero value is policyKinds.
func policyEntries() []*Kind {
	classes := Kind{
		GroupVersionKind: AffinityClass.WithVersion(v1alpha1.GroupVersion.Version),
		Resource:         "affinityclasses",
		Cluster:          true,
	}
	exemptions := Kind{
		GroupVersionKind: AffinityExemption.WithVersion(v1alpha1.GroupVersion.Version),
		Resource:         "affinityexemptions",
		Cluster:          true,
	}
	tenants := Kind{
		GroupVersionKind: Tenant.WithVersion(tenantv1.GroupVersion.Version),
		Resource:         "tenants",
		Optional:         true,
		strip:            stripTenant,
	}
	namespaces := Kind{
		GroupVersionKind: Namespace.WithVersion("v1"),
		Resource:         "namespaces",
		Cluster:          true,
		strip:            stripNamespace,
	}
	releases := Kind{
		GroupVersionKind: HelmRelease.WithVersion("v2"),
		Resource:         "helmreleases",
		Optional:         true,
		strip:            stripRelease,
	}

	return []*Kind{
		newKind(classes, empty[v1alpha1.AffinityClass], (*State).setClass, (*State).removeClass),
		newKind(exemptions, empty[v1alpha1.AffinityExemption], (*State).setExemption, (*State).removeExemption),
		newKind(tenants, empty[tenantv1.Tenant], (*State).setTenant, (*State).removeTenant),
		newKind(namespaces, empty[corev1.Namespace], (*State).setNamespace, (*State).removeNamespace),
		newKind(releases, empty[unstructured.Unstructured], (*State).setRelease, (*State).removeRelease),
	}
}

// placementEntries returns the registry entries of nodes, Pods and scheduling constraints.
func placementEntries() []*Kind {
	nodes := Kind{
		GroupVersionKind: Node.WithVersion("v1"),
		Resource:         "nodes",
		Cluster:          true,
		category:         nodeAndPodKinds,
		strip:            stripNode,
	}
	pods := Kind{
		GroupVersionKind: Pod.WithVersion("v1"),
		Resource:         "pods",
		Fields:           unfinishedPodsSelector,
		Watched:          "spec.nodeName!=", // watch only the scheduled Pods
		category:         nodeAndPodKinds,
		strip:            stripPod,
		relevant:         isRelevantPod,
	}
	quotas := Kind{
		GroupVersionKind: ResourceQuota.WithVersion("v1"),
		Resource:         "resourcequotas",
		category:         constraintKinds,
	}
	budgets := Kind{
		GroupVersionKind: DisruptionBudget.WithVersion("v1"),
		Resource:         "poddisruptionbudgets",
		category:         constraintKinds,
	}
	machines := Kind{
		GroupVersionKind: Machine.WithVersion("v1alpha1"),
		Resource:         "machines",
		Optional:         true,
		Preferred:        true, // read the version that the cluster prefers
		category:         constraintKinds,
	}
	machineQuotas := Kind{
		GroupVersionKind: MachineQuota.WithVersion("v1alpha1"),
		Resource:         "machinequotas",
		Optional:         true,
		Preferred:        true,
		category:         constraintKinds,
	}
	pools := Kind{
		GroupVersionKind: NodePool.WithVersion("v1"),
		Resource:         "nodepools",
		Cluster:          true,
		Optional:         true,
		Preferred:        true,
		category:         constraintKinds,
	}

	return []*Kind{
		newKind(nodes, empty[corev1.Node], (*State).setNode, (*State).removeNode),
		newKind(pods, empty[corev1.Pod], (*State).setPod, (*State).removePod),
		newPlacementKind(quotas, empty[corev1.ResourceQuota]),
		newPassiveKind(budgets, empty[policyv1.PodDisruptionBudget]), // only available through Options.Whole
		newKind(machines, empty[unstructured.Unstructured], (*State).setMachine, (*State).removeMachine),
		newKind(machineQuotas, empty[unstructured.Unstructured], (*State).setMachineQuota, (*State).removeMachineQuota),
		newPassiveKind(pools, empty[unstructured.Unstructured]), // only available through Options.Whole
	}
}

// Scheme returns a scheme with the Go types of all registered kinds, for use by clients.
var Scheme = sync.OnceValue(func() *runtime.Scheme {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		v1alpha1.AddToScheme, tenantv1.AddToScheme, corev1.AddToScheme,
		schedulingv1.AddToScheme, resourcev1.AddToScheme, policyv1.AddToScheme, storagev1.AddToScheme, nodev1.AddToScheme,
	} {
		utilruntime.Must(add(scheme))
	}
	return scheme
})

// NewList returns an empty typed list for a kind, or false if Scheme has no type for it.
func NewList(kind schema.GroupVersionKind) (client.ObjectList, bool) {
	object, err := Scheme().New(kind.GroupVersion().WithKind(kind.Kind + "List"))
	if err != nil {
		return nil, false
	}
	list, ok := object.(client.ObjectList)
	return list, ok
}
