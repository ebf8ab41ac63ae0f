package gather_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// resolved is what a description says about a Pod's classes, with each class replaced by its name.
type resolved struct {
	Classes    gather.Classes
	PinnedNode string
	Injects    bool
	Optional   string
	Compiled   []string
	Forbidden  []string
	Reserved   []string
	Unusable   string
	Malformed  bool
}

func resolvedIn(d *gather.Description) resolved {
	r := resolved{
		Classes: d.Classes, PinnedNode: d.PinnedNode, Injects: d.Injects,
		Compiled: names(d.Compiled), Forbidden: d.Forbidden, Reserved: names(d.Reserved),
	}
	if d.Optional != nil {
		r.Optional = d.Optional.Class.Name()
	}
	if d.Unusable != nil {
		r.Unusable = d.Unusable.Name
		r.Malformed = d.Unusable.Malformed
	}
	return r
}

func names(classes []*affinityclass.Class) (list []string) {
	for _, class := range classes {
		list = append(list, class.Name())
	}
	return list
}

func zoneClass(name string) *v1alpha1.AffinityClass {
	return objects.Class(name, map[string]string{"zone": name})
}

// oneClass returns the classes of a Pod that has only one. source is "" for the class of a release.
func oneClass(name, origin, source string) gather.Classes {
	classes := gather.Classes{Names: []string{name}, Origins: map[string]string{name: origin}}
	if source != "" {
		classes.Sources = map[string]string{name: source}
	}
	return classes
}

// underDeployment returns the walk from a Pod to a Deployment that names a class.
func underDeployment(class string) lineage.Outcome {
	deployment := &lineage.Object{Name: "web", Annotations: map[string]string{policy.ClassAnnotation: class}}
	deployment.Kind = "Deployment"
	return lineage.Unmanaged{Chain: []lineage.Hop{{Object: &lineage.Object{}}, {Object: deployment}}}
}

// underOwned returns the walk from a Pod to an owner that names a class, and whose own owner names none.
func underOwned(group, kind, class string) lineage.Outcome {
	owner := &lineage.Object{GroupKind: schema.GroupKind{Group: group, Kind: kind}, Name: "web", Annotations: map[string]string{policy.ClassAnnotation: class}}
	return lineage.Unmanaged{Chain: []lineage.Hop{{Object: &lineage.Object{}}, {Object: owner}, {Object: &lineage.Object{}}}}
}

// underRelease returns the walk from a Pod to a release that is not ready, and may have a previous class.
func underRelease(class, previous string) lineage.Outcome {
	release := &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web", Release: &lineage.Release{},
		Labels: map[string]string{policy.ClassLabel: class}, Annotations: map[string]string{policy.PreviousAnnotation: previous},
	}
	return lineage.Resolved{Release: release, Chain: []lineage.Hop{{Object: &lineage.Object{}}, {Object: release}}}
}

func TestDescription_ResolvesClasses(t *testing.T) {
	const (
		byPod        = "annotation " + policy.ClassAnnotation + " of the Pod"
		byDeployment = "annotation " + policy.ClassAnnotation + " of Deployment web"
		byRecord     = "annotation " + affinityclass.InjectedAnnotation + " of the Pod"
		byNamespace  = "annotation " + policy.DefaultClassAnnotation + " of the namespace"
	)
	dc1 := []string{"dc1"}
	dc2 := []string{"dc2"}

	clusterDefault := zoneClass("general")
	clusterDefault.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	exclusive := zoneClass("gpu")
	exclusive.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}}

	broadcastJob := schema.GroupKind{Group: "apps.kruise.io", Kind: "BroadcastJob"}
	operatorOf := func(child schema.GroupKind) *decoded.Template {
		return &decoded.Template{Owner: &lineage.Object{}, Child: &lineage.Object{GroupKind: child}}
	}
	changedFromDC1 := func(classes gather.Classes) gather.Classes {
		classes.Former = map[string][]string{"dc2": dc1}
		return classes
	}

	namedBy := func(kind string) resolved {
		return resolved{Classes: oneClass("dc1", gather.FromAnnotation, "annotation "+policy.ClassAnnotation+" of "+kind+" web"), Compiled: dc1}
	}
	awaiting, underived := underRelease("", "").(lineage.Resolved), underRelease("dc1", "").(lineage.Resolved)
	awaiting.Release.Annotations[policy.SourceAnnotation] = string(policy.FromValuesFrom)
	underived.Release.Annotations[policy.ClassAnnotation] = "dc2"

	tests := []struct {
		name       string
		namespace  policy.Namespace
		extraClass *v1alpha1.AffinityClass // in addition to dc1 and dc2
		kind       gather.Kind
		owners     lineage.Outcome
		controller string // the kind of the Pod's controller
		class      string // the Pod's class annotation
		record     string // the Pod's injection record
		template   *decoded.Template
		maker      *schema.GroupKind
		zone, node string
		want       resolved
	}{
		{name: "no class"},
		{
			name: "the Pod's annotation", class: "dc1",
			want: resolved{Classes: oneClass("dc1", gather.FromAnnotation, byPod), Compiled: dc1},
		},
		{
			name: "the owner's annotation", controller: "ReplicaSet", owners: underDeployment("dc2"),
			want: resolved{Classes: oneClass("dc2", gather.FromAnnotation, byDeployment), Compiled: dc2},
		},
		{
			name: "the Pod's annotation overrides the owner's", class: "dc1", controller: "ReplicaSet", owners: underDeployment("dc2"),
			want: resolved{Classes: oneClass("dc1", gather.FromAnnotation, byPod), Compiled: dc1},
		},
		{
			name: "an annotation adds to the release's class", class: "dc1", owners: underRelease("dc2", ""),
			want: resolved{
				Classes: gather.Classes{
					Names:   []string{"dc2", "dc1"},
					Origins: map[string]string{"dc2": gather.FromRelease, "dc1": gather.FromAnnotation},
					Sources: map[string]string{"dc1": byPod},
				},
				Compiled: []string{"dc2", "dc1"},
			},
		},
		{
			name: "a release that changes its class", owners: underRelease("dc2", "dc1"),
			want: resolved{Classes: changedFromDC1(oneClass("dc2", gather.FromRelease, "")), Compiled: dc2},
		},
		{
			name: "a copy keeps the recorded class", record: `{"classes":["dc1"],"sources":{"dc1":"release"}}`,
			want: resolved{Classes: oneClass("dc1", gather.FromAnnotation, byRecord), Compiled: dc1},
		},
		{name: "a copy loses the recorded default", record: `{"classes":["dc1"],"sources":{"dc1":"default"}}`},
		{
			name: "the owner's class changed after the mutation", namespace: policy.Namespace{Inject: true}, kind: gather.MutatedPod,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"classes":["dc1"],"sources":{"dc1":"annotation"}}`,
			want: resolved{Classes: changedFromDC1(oneClass("dc2", gather.FromAnnotation, byDeployment)), Compiled: dc2, Injects: true},
		},

		{
			name: "the namespace's default", namespace: policy.Namespace{DefaultClass: "dc1"},
			want: resolved{Classes: oneClass("dc1", gather.FromDefault, byNamespace), Compiled: dc1},
		},
		{name: "the namespace's default skips a DaemonSet", namespace: policy.Namespace{DefaultClass: "dc1"}, controller: "DaemonSet"},
		{
			name: "the cluster's default is optional", namespace: policy.Namespace{Inject: true}, extraClass: clusterDefault,
			want: resolved{Injects: true, Optional: "general"},
		},
		{
			name: "the cluster's default counts if the Pod satisfies it", namespace: policy.Namespace{Inject: true}, extraClass: clusterDefault, zone: "general",
			want: resolved{
				Classes: oneClass("general", gather.FromDefault, "the cluster's default"),
				Injects: true, Optional: "general", Compiled: []string{"general"},
			},
		},
		{name: "the cluster's default needs injection", extraClass: clusterDefault},
		{
			name: "the cluster's default skips a pinned Pod", namespace: policy.Namespace{Inject: true}, extraClass: clusterDefault, node: "n1",
			want: resolved{Injects: true, PinnedNode: "n1"},
		},
		{name: "the node of a stored Pod is no pin", kind: gather.StoredPod, node: "n1"},

		{
			name: "a class outside the allow-list", namespace: policy.Namespace{Restricted: true, AllowedClasses: "dc1"}, class: "dc2",
			want: resolved{Classes: oneClass("dc2", gather.FromAnnotation, byPod), Forbidden: dc2},
		},
		{
			name: "a release's class outside the allow-list", namespace: policy.Namespace{Restricted: true, AllowedClasses: "dc1"}, owners: underRelease("dc2", ""),
			want: resolved{Classes: oneClass("dc2", gather.FromRelease, ""), Compiled: dc2},
		},
		{
			name: "an exclusive class without a grant", extraClass: exclusive, class: "gpu",
			want: resolved{Classes: oneClass("gpu", gather.FromAnnotation, byPod), Forbidden: []string{"gpu"}, Reserved: []string{"gpu"}},
		},
		{
			name: "a missing class", class: "dc3",
			want: resolved{Classes: oneClass("dc3", gather.FromAnnotation, byPod), Unusable: "dc3"},
		},
		{
			name: "a malformed name", class: "Dc_1",
			want: resolved{Classes: oneClass("Dc_1", gather.FromAnnotation, byPod), Unusable: "Dc_1", Malformed: true},
		},
		{
			name: "a DaemonSet that selects the default has it", namespace: policy.Namespace{DefaultClass: "dc1"}, controller: "DaemonSet", zone: "dc1",
			want: resolved{Classes: oneClass("dc1", gather.FromDefault, byNamespace), Compiled: dc1},
		},
		{name: "a missing default skips a DaemonSet", namespace: policy.Namespace{DefaultClass: "dc3"}, controller: "DaemonSet", zone: "dc3"},
		{
			name: "a default without a grant skips a DaemonSet", namespace: policy.Namespace{DefaultClass: "gpu"}, extraClass: exclusive,
			controller: "DaemonSet", zone: "gpu",
			want: resolved{Reserved: []string{"gpu"}},
		},
		{name: "the default skips the Pod of a per-node resource", namespace: policy.Namespace{DefaultClass: "dc1"}, maker: &broadcastJob},
		{
			name: "the default skips the template of a per-node resource", namespace: policy.Namespace{DefaultClass: "dc1"},
			kind: gather.PodTemplate, template: &decoded.Template{Owner: &lineage.Object{GroupKind: broadcastJob}},
		},
		{
			name: "the default skips an operator's DaemonSet", namespace: policy.Namespace{DefaultClass: "dc1"},
			kind: gather.PodTemplate, template: operatorOf(decoded.DaemonSetKind),
		},
		{
			name: "the default applies to an operator's Job", namespace: policy.Namespace{DefaultClass: "dc1"},
			kind: gather.PodTemplate, template: operatorOf(decoded.JobKind),
			want: resolved{Classes: oneClass("dc1", gather.FromDefault, byNamespace), Compiled: dc1},
		},
		{name: "a copy loses a malformed class", record: `{"sources":{"Dc_1":"annotation"}}`},
		{
			name: "a malformed class in the record counts as none", namespace: policy.Namespace{Inject: true, DefaultClass: "dc1"}, kind: gather.MutatedPod,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"sources":{"` + policy.NoneBefore + `":"annotation"}}`,
			want: resolved{Classes: changedFromDC1(oneClass("dc2", gather.FromAnnotation, byDeployment)), Compiled: dc2, Injects: true},
		},
		{
			name: "a record waives nothing without injection", kind: gather.MutatedPod,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"sources":{}}`,
			want: resolved{Classes: oneClass("dc2", gather.FromAnnotation, byDeployment), Compiled: dc2},
		},
		{
			name: "a record waives nothing at the last gate", namespace: policy.Namespace{Inject: true}, kind: gather.GateRemoval,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"sources":{}}`,
			want: resolved{Classes: oneClass("dc2", gather.FromAnnotation, byDeployment), Compiled: dc2, Injects: true},
		},
		{
			name: "a record of the first format waives nothing", namespace: policy.Namespace{Inject: true}, kind: gather.MutatedPod,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"classes":["dc1"]}`,
			want: resolved{Classes: oneClass("dc2", gather.FromAnnotation, byDeployment), Compiled: dc2, Injects: true},
		},
		{
			name: "an annotation repeats the release's class", class: "dc1", owners: underRelease("dc1", ""),
			want: resolved{Classes: oneClass("dc1", gather.FromRelease, ""), Compiled: dc1},
		},
		{name: "a record without a node is no pin", kind: gather.StoredPod, node: "n1", record: `{"sources":{}}`},
		{
			name: "the cluster's default skips a DaemonSet", namespace: policy.Namespace{Inject: true}, extraClass: clusterDefault,
			kind: gather.PodTemplate, template: &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.DaemonSetKind}},
			want: resolved{Injects: true},
		},
		{
			name: "the default skips a Pod whose release awaits its class", namespace: policy.Namespace{DefaultClass: "dc1"}, owners: awaiting,
			want: resolved{Classes: gather.Classes{Awaited: true}},
		},
		{
			name: "a label that another tool has set is no previous class", owners: underived,
			want: resolved{Classes: oneClass("dc2", gather.FromRelease, ""), Compiled: dc2},
		},
		{
			name: "a record cannot name a release's class to escape the default", namespace: policy.Namespace{Inject: true, DefaultClass: "dc1"}, kind: gather.MutatedPod,
			controller: "ReplicaSet", owners: underDeployment("dc2"), record: `{"sources":{"other":"release"}}`,
			want: resolved{Classes: changedFromDC1(oneClass("dc2", gather.FromAnnotation, byDeployment)), Compiled: dc2, Injects: true},
		},
		{name: "an owned Pod names no class for the Pods that it owns", owners: underOwned("", "Pod", "dc1")},
		{name: "an owned Service does", owners: underOwned("", "Service", "dc1"), want: namedBy("Service")},
		{name: "so does an operator's kind that is called Pod", owners: underOwned("example.com", "Pod", "dc1"), want: namedBy("Pod")},
		{name: "so does an operator's kind that is called ReplicaSet", owners: underOwned("example.com", "ReplicaSet", "dc1"), want: namedBy("ReplicaSet")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.namespace.Mode = policy.Deny
			policies := policy.New(zoneClass("dc1"), zoneClass("dc2")).WithNamespace("shop", tt.namespace)
			if tt.extraClass != nil {
				policies = policies.With(tt.extraClass)
			}

			var pod decoded.Pod
			pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: tt.class, affinityclass.InjectedAnnotation: tt.record}
			pod.Spec.NodeName = tt.node
			if tt.zone != "" {
				pod.Spec.NodeSelector = map[string]string{"zone": tt.zone}
			}
			if tt.controller != "" {
				pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: tt.controller, Name: "web", Controller: new(true)}}
			}
			if tt.owners == nil {
				tt.owners = lineage.Unmanaged{}
			}

			req := &gather.Request{Kind: tt.kind, Namespace: "shop", Pod: pod, Template: tt.template, TemplateController: tt.maker}
			d := gather.Describe(req, &gather.Settings{}, tt.owners).WithPolicy(policies)
			if diff := cmp.Diff(tt.want, resolvedIn(d), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("unexpected description (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDescription_ClassMayBeOutdated(t *testing.T) {
	const ofDC1, ofDC2 = `{"sources":{"dc1":"annotation"}}`, `{"sources":{"dc2":"annotation"}}`
	for name, tt := range map[string]struct {
		owners        string // each as kind=class, starting with the Pod's controller
		class, record string
		want          bool
	}{
		"a StatefulSet":                  {owners: "StatefulSet=dc1", want: true},
		"a Pod that names its class":     {owners: "StatefulSet=dc1", class: "dc2"},
		"a ReplicaSet that agrees":       {owners: "ReplicaSet=dc1 Deployment=dc1", record: ofDC2},
		"a ReplicaSet that differs":      {owners: "ReplicaSet=dc2 Deployment=dc1", want: true},
		"a ReplicaSet of another kind":   {owners: "ReplicaSet= Rollout=dc1"},
		"a DaemonSet that agrees":        {owners: "DaemonSet=dc1", record: ofDC1},
		"a DaemonSet that differs":       {owners: "DaemonSet=dc1", record: ofDC2, want: true},
		"a record of the first format":   {owners: "DaemonSet=dc1", record: `{"classes":["dc1"]}`},
		"a DaemonSet under a Deployment": {owners: "DaemonSet= Deployment=dc1"},
	} {
		chain := []lineage.Hop{{Object: &lineage.Object{}}}
		for owner := range strings.FieldsSeq(tt.owners) {
			kind, class, _ := strings.Cut(owner, "=")
			chain = append(chain, lineage.Hop{Object: &lineage.Object{
				GroupKind: schema.GroupKind{Group: "apps", Kind: kind}, Annotations: map[string]string{policy.ClassAnnotation: class},
			}})
		}
		req := &gather.Request{}
		req.Pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: tt.class, affinityclass.InjectedAnnotation: tt.record}
		req.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: chain[1].Object.Kind, Controller: new(true)}}

		if got := gather.Describe(req, &gather.Settings{}, lineage.Unmanaged{Chain: chain}).ClassMayBeOutdated(); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestExemptionLabels_HaveOnlyTheClassOfARelease(t *testing.T) {
	for want, owners := range map[string]lineage.Outcome{"dc1": underRelease("dc1", ""), "": underDeployment("dc1")} {
		if got := gather.Describe(&gather.Request{}, &gather.Settings{}, owners).ExemptionLabels()[policy.ClassLabel]; got != want {
			t.Errorf("got the class label %q, want %q", got, want)
		}
	}
}
