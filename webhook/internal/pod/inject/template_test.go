package inject_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

func TestTemplatePatch_RemovesAnInjectionOnlyIfNoneApplies(t *testing.T) {
	const record = `{"classes":["dc1"],"sources":{"dc1":"annotation"},"nodeSelector":{"zone":"dc1"}}`
	for name, tt := range map[string]struct {
		namespace policy.Namespace
		class     string
		change    func(*gather.Description)
		want      inject.TemplateResult
		zone      string
	}{
		"the same class":                {injecting, "dc1", nil, inject.Injected, "dc1"},
		"another class":                 {injecting, "dc2", nil, inject.Replaced, "dc2"},
		"another class, and a manifest": {injecting, "dc2", func(d *gather.Description) { d.Manifest = &decoded.Manifest{} }, inject.Injected, "dc2"},
		"a missing class":               {injecting, "dc3", nil, inject.Undetermined, "dc1"},
		"injection is off":              {notInjecting, "dc1", nil, inject.Removed, ""},
		"the policy is unread":          {notInjecting, "dc1", func(d *gather.Description) { d.Policy = nil }, inject.Undetermined, "dc1"},
		"an owner is unread":            {notInjecting, "dc1", func(d *gather.Description) { d.Owners.Unresolved = true }, inject.Undetermined, "dc1"},
		"a missing class that no annotation names, and hostNetwork": {
			injecting, "dc3", func(d *gather.Description) { d.Owners.Choices, d.Pod.Spec.Host = nil, true }, inject.Undetermined, "dc1"},
	} {
		t.Run(name, func(t *testing.T) {
			template := podWith(t, `{nodeSelector: {zone: dc1}}`, tt.class, record)
			d := describe(t, tt.namespace, template)
			d.Kind, d.Template = gather.TemplateWrite, &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.JobKind}}
			if tt.change != nil {
				tt.change(d)
			}

			ops, got := inject.TemplatePatch(d, new(inject.Classes(d)), decode(t, template))
			if zone := patched(t, template, ops).Spec.NodeSelector["zone"]; got != tt.want || zone != tt.zone {
				t.Errorf("got the result %d and the zone %q, want %d and %q", got, zone, tt.want, tt.zone)
			}
		})
	}
}

func TestClasses_ClassChangeKeepsWhatTheManifestSets(t *testing.T) {
	const general, inDC1 = "nodeSelector: {pool: general}, ", "nodeSelector: {zone: dc1}"
	ssd, rack, zoneA, zoneB := in("disk", "ssd"), in("rack", "r1"), in("zone", "a"), in("zone", "b")
	write := func(t *testing.T, template *corev1.Pod, class, manifest string) *corev1.Pod {
		metav1.SetMetaDataAnnotation(&template.ObjectMeta, policy.ClassAnnotation, class)
		d := describe(t, injecting, template)
		d.Kind, d.Template = gather.TemplateWrite, &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.JobKind}}
		if manifest != "" {
			d.Manifest = &decoded.Manifest{Spec: decode(t, podWith(t, "{"+manifest+"}", "", "")).Spec}
		}
		return patched(t, template, inject.Classes(d).Patch)
	}

	for name, tt := range map[string]struct {
		class, created string
		extended       string // by another webhook, after the injection
		earlier        string // a manifest that was applied before the class changed
		manifest, want string
	}{
		"the selector that was injected":  {class: "dc1", manifest: inDC1, want: "nodeSelector: {zone: dc1, pool: general}"},
		"that selector, one apply before": {class: "dc1", earlier: inDC1, want: "nodeSelector: {zone: dc1, pool: general}"},
		"not a label with an empty value": {class: "worker", manifest: "nodeSelector: {}", want: general},
		"only its own terms":              {class: "either", created: required(ssd), manifest: required(ssd), want: general + required(ssd)},
		"the terms that were injected":    {class: "either", manifest: required(zoneA, zoneB), want: general + required(zoneA, zoneB)},
		"those terms, which another webhook has extended": {
			class: "either", extended: required(zoneA+","+rack, zoneB+","+rack), manifest: required(zoneA, zoneB),
			want: general + required(zoneA+","+rack, zoneB+","+rack),
		},
	} {
		t.Run(name, func(t *testing.T) {
			template := write(t, podWith(t, "{"+tt.created+"}", "", ""), tt.class, "")
			if tt.extended != "" {
				template.Spec = podWith(t, "{"+tt.extended+"}", "", "").Spec
			}
			if tt.earlier != "" {
				template = write(t, template, tt.class, tt.earlier)
			}

			got := write(t, template, "general", tt.manifest).Spec
			if diff := cmp.Diff(fromYAML[corev1.PodSpec](t, "{"+tt.want+"}"), got); diff != "" {
				t.Errorf("unexpected template (-want +got):\n%s", diff)
			}
		})
	}
}

func TestClasses_LeavesAPinnedTemplateAloneWithoutInjection(t *testing.T) {
	d := describe(t, notInjecting, podWith(t, `{nodeName: dc1}`, "dc1", ""))
	d.Kind, d.Template = gather.TemplateWrite, &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.JobKind}}
	if plan := inject.Classes(d); plan.Decided {
		t.Errorf("got the patch %+v", plan.Patch)
	}
}

func TestClasses_LeavesATemplateAloneIfItGetsNoClass(t *testing.T) {
	for name, tt := range map[string]struct {
		spec   string
		owners []metav1.OwnerReference
	}{
		"it names its node":                          {spec: `{nodeName: dc1}`},
		"it rules out the default, and has an owner": {`{nodeSelector: {pool: other}}`, []metav1.OwnerReference{{Name: "web"}}},
	} {
		template := podWith(t, tt.spec, "", "")
		template.OwnerReferences = tt.owners
		d := describe(t, injecting, template)
		d.Kind, d.Template = gather.TemplateWrite, &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.JobKind}}
		if plan := inject.Classes(d); len(plan.Patch) > 0 {
			t.Errorf("%s: got the patch %+v", name, plan.Patch)
		}
	}
}

func TestClasses_LeavesPreferencesToThePodsOfATemplate(t *testing.T) {
	for kind, workload := range map[gather.Kind]schema.GroupKind{gather.TemplateWrite: decoded.JobKind, gather.PodTemplate: decoded.DaemonSetKind} {
		template := podWith(t, `{}`, "spot", "")
		d := describe(t, injecting, template)
		d.Kind, d.Template = kind, &decoded.Template{Owner: &lineage.Object{GroupKind: workload}}
		if diff := cmp.Diff(fromYAML[corev1.PodSpec](t, `{nodeSelector: {zone: dc1}}`), patched(t, template, inject.Classes(d).Patch).Spec); diff != "" {
			t.Errorf("%s (-want +got):\n%s", workload.Kind, diff)
		}
	}
}

func TestForTemplate_LeavesEvictionTolerationsToThePods(t *testing.T) {
	all := []corev1.Toleration{{Key: corev1.TaintNodeNotReady}, {Key: "gpu"}, {Key: corev1.TaintNodeUnreachable}}
	got := inject.ForTemplate(&affinityclass.Injection{Tolerations: all}).Tolerations
	if diff := cmp.Diff([]corev1.Toleration{{Key: "gpu"}}, got); diff != "" {
		t.Errorf("unexpected tolerations (-want +got):\n%s", diff)
	}
}

func TestWriter_IsRecognizedFromTheUpdate(t *testing.T) {
	write := func(workloadClass, templateClass, lastApplied string) *gather.Request {
		owner := &lineage.Object{Annotations: map[string]string{policy.ClassAnnotation: workloadClass, corev1.LastAppliedConfigAnnotation: lastApplied}}
		return &gather.Request{Pod: *decode(t, podWith(t, `{}`, templateClass, "")), Template: &decoded.Template{Owner: owner}}
	}
	before := write("dc1", "dc1", `{}`)
	for name, tt := range map[string]struct {
		manager                 string
		update                  *gather.Request
		replaces, showsManifest bool
	}{
		"kubectl replace":              {"kubectl-replace", before, true, false},
		"kubectl rollout undo":         {"", write("dc1", "dc2", `{}`), true, false},
		"kubectl apply":                {"kubectl-client-side-apply", before, false, true},
		"another tool's apply":         {"", write("dc1", "dc2", `{"spec":{}}`), false, true},
		"Helm":                         {"helm", write("dc1", "dc2", `{}`), false, false},
		"a patch that keeps the class": {"", before, false, false},
		"a patch of both annotations":  {"", write("dc2", "dc2", `{}`), false, false},
	} {
		if got := inject.ReplacesTemplate(tt.update, before, tt.manager); got != tt.replaces {
			t.Errorf("%s replaces the template: got %t, want %t", name, got, tt.replaces)
		}
		if got := inject.ManifestOf(tt.update, before, tt.manager, []byte(`{}`)) != nil; got != tt.showsManifest {
			t.Errorf("%s shows its manifest: got %t, want %t", name, got, tt.showsManifest)
		}
	}
}

func TestKeepStoredTemplate_OnlyForAnUnchangedAndIntactTemplate(t *testing.T) {
	const (
		record = `{"classes":["gpu"],"sources":{"gpu":"annotation"},"nodeSelector":{"pool":"gpu"},"tolerations":[{"key":"gpu"}]}`
		intact = `{nodeSelector: {pool: gpu}, tolerations: [{key: gpu}]}`
	)
	withImage := func(image string) []byte {
		return []byte(`{"spec":{"template":{"spec":{"containers":[{"image":"` + image + `"}]}}}}`)
	}
	selectsPool := decode(t, podWith(t, `{nodeSelector: {pool: gpu}}`, "", "")).Spec
	for name, tt := range map[string]struct {
		spec, image string
		manifest    *decoded.Manifest
		want        bool
	}{
		"unchanged":                        {intact, "v1", nil, true},
		"another image":                    {intact, "v2", nil, false},
		"the toleration was lost":          {`{nodeSelector: {pool: gpu}}`, "v1", nil, false},
		"the selector was lost":            {`{tolerations: [{key: gpu}]}`, "v1", nil, false},
		"the author now sets the selector": {intact, "v1", &decoded.Manifest{Spec: selectsPool}, false},
		"an earlier call may have set it":  {intact, "v1", &decoded.Manifest{Spec: selectsPool, MayBeInjected: true}, true},
	} {
		template := podWith(t, tt.spec, "gpu", record)
		d := describe(t, injecting, template)
		d.Kind, d.Template = gather.TemplateWrite, &decoded.Template{Owner: &lineage.Object{GroupKind: decoded.DaemonSetKind}}
		d.Manifest = tt.manifest
		if _, got := inject.KeepStoredTemplate(d, decode(t, template), withImage(tt.image), withImage("v1")); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
