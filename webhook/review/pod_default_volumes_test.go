package review_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

const mountsData = "volumes: [{persistentVolumeClaim: {claimName: data}}]"

// storageClasses returns StorageClasses in YAML. The newer default is late.
func storageClasses() []string {
	class := func(name, metadata, rest string) string {
		return fmt.Sprintf("{kind: StorageClass, metadata: {name: %s, %s}, %s}", name, metadata, rest)
	}
	only := func(key, values string) string {
		return "allowedTopologies: [{matchLabelExpressions: [{key: " + key + ", values: [" + values + "]}]}]"
	}
	const waits = "volumeBindingMode: WaitForFirstConsumer, "
	const isDefault = `annotations: {storageclass.kubernetes.io/is-default-class: "true"}, `
	return []string{
		class("late", isDefault+`creationTimestamp: "2026-01-02T00:00:00Z"`, waits),
		class("prompt-too", isDefault+`creationTimestamp: "2026-01-02T00:00:00Z"`, ""),
		class("immediate", isDefault+`creationTimestamp: "2026-01-01T00:00:00Z"`, ""),
		class("immediate-in-general", "", only("pool", "general")),
		class("immediate-in-two", "", only("pool", "general, spare")),
		class("static", "", waits+"provisioner: kubernetes.io/no-provisioner"),
		class("late-in-zone", "", waits+only("zone", "a")),
		class("late-in-spare", "", waits+only("pool", "spare")),
	}
}

func requiresGeneral(injection *affinityclass.Injection) bool {
	return injection != nil && injection.NodeSelector["pool"] == "general"
}

// A claim has the same effect whether it exists, or is yet to be created from a template.
func TestDefaultClass_NewClaims(t *testing.T) {
	for fields, want := range map[string]bool{
		"spec: {storageClassName: late}":                 true,
		"spec: {}":                                       true,
		"spec: {storageClassName: late-in-zone}":         true,
		"spec: {storageClassName: immediate-in-general}": true,
		"spec: {volumeName: inside}":                     true,

		"spec: {storageClassName: late-in-spare}":                     false,
		"spec: {storageClassName: immediate}":                         false,
		"spec: {storageClassName: immediate-in-two}":                  false,
		"spec: {storageClassName: manual}":                            false,
		`spec: {storageClassName: ""}`:                                false,
		"spec: {selector: {matchLabels: {disk: old}}}":                false,
		"spec: {dataSource: {kind: VolumeSnapshot, name: backup}}":    false,
		"spec: {dataSourceRef: {kind: VolumeSnapshot, name: backup}}": false,
		"spec: {volumeName: outside}":                                 false,
		"spec: {volumeName: gone}":                                    false,
		"spec: {volumeName: foreign}":                                 false,

		"metadata: {name: data, annotations: {volume.beta.kubernetes.io/storage-class: immediate}}": false,
	} {
		t.Run(fields, func(t *testing.T) {
			named := fields
			if fields[:4] == "spec" {
				named = "metadata: {name: data}, " + fields
			}
			c := newDefaultCase(t)
			c.options.Storage = fixed.NewStorage(t, slices.Concat(
				storageClasses(), fixed.BoundClaim("inside", "pool", "general"), fixed.BoundClaim("outside", "pool", "spare"),
				[]string{"{kind: PersistentVolumeClaim, " + named + "}", "{kind: PersistentVolume, metadata: {name: foreign}, spec: {claimRef: {name: other}}}"})...)
			r := c.reviewer()
			got := map[string]*affinityclass.Injection{}

			c.setSpec(t, mountsData)
			got["a stored claim"] = r.Mutate(t.Context(), c.req, nil).Injection

			ephemeral := "volumes: [{name: data, ephemeral: {volumeClaimTemplate: {" + named + "}}}]"
			c.setSpec(t, ephemeral)
			got["an ephemeral volume"] = r.Mutate(t.Context(), c.req, nil).Injection
			c.req.Pod.Spec.SetTies(new(fromYAML[corev1.PodSpec](t, "{"+ephemeral+"}")))
			got["a decoded ephemeral volume"] = r.Mutate(t.Context(), c.req, nil).Injection

			set := fromYAML[map[string]any](t, "{kind: StatefulSet, metadata: {name: db}, spec: {template: {spec: {}}, volumeClaimTemplates: [{"+named+"}]}}")
			template, err := review.NewTemplate(c.req.Namespace, "apps", []byte(toJSON(t, set)))
			objects.Must(t, err)
			got["a claim template"] = r.Template(t.Context(), template).Facts.Injection

			for form, injection := range got {
				if requiresGeneral(injection) != want || (injection.PreferredBy == "spec.volumes") == want || injection.VolumesErr != nil {
					t.Errorf("%s: got %+v, want the default to be required: %t", form, injection, want)
				}
			}
		})
	}
}

func TestDefaultClass_ExistingClaims(t *testing.T) {
	claim := func(metadata, spec string) []string {
		return []string{"{kind: PersistentVolumeClaim, metadata: {name: data, " + metadata + "}, spec: {" + spec + "}}"}
	}
	onHost := func(name, node string) []string { return fixed.BoundClaim(name, corev1.LabelHostname, node) }
	disk := func(name, node, spec string) string {
		return "{kind: PersistentVolume, metadata: {name: " + name + "}, spec: {" + spec + ", nodeAffinity: {required: {nodeSelectorTerms: " +
			"[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [" + node + "]}]}]}}}}"
	}
	const static = "storageClassName: static"
	outside, reserved := disk("outside", "spare", static), "claimRef: {namespace: shop, name: data"
	withoutDefaultNodes := func(c *defaultCase) { c.options.Nodes = func() []*corev1.Node { return poolNodes()[1:] } }
	mountsTwo := func(c *defaultCase) {
		c.setSpec(t, "volumes: [{persistentVolumeClaim: {claimName: data}}, {persistentVolumeClaim: {claimName: logs}}]")
	}

	for name, tt := range map[string]struct {
		objects  []string
		change   func(*defaultCase)
		required bool
	}{
		"no claim yet":                {},
		"volume on every node":        {objects: append(claim("", "volumeName: nfs"), "{kind: PersistentVolume, metadata: {name: nfs}}"), required: true},
		"local volume inside":         {objects: onHost("data", "general"), required: true},
		"local volume outside":        {objects: onHost("data", "spare")},
		"local volume on a lost node": {objects: onHost("data", "lost")},
		"zone of the default":         {objects: fixed.BoundClaim("data", "zone", "a"), required: true},
		"one of two is outside":       {objects: append(onHost("data", "general"), onHost("logs", "spare")...), change: mountsTwo},
		"node chosen inside":          {objects: claim("annotations: {volume.kubernetes.io/selected-node: general}", "storageClassName: immediate"), required: true},
		"node chosen outside":         {objects: claim("annotations: {volume.kubernetes.io/selected-node: spare}", "")},
		"the old claim is being deleted": {
			objects: append(onHost("data", "general"), claim(`deletionTimestamp: "2026-01-01T00:00:00Z"`, "volumeName: data")...),
		},

		"static volumes, none yet":          {objects: claim("", static), required: true},
		"static volumes, all outside":       {objects: append(claim("", static), outside, disk("other-class", "general", "storageClassName: late"))},
		"static volumes, one inside":        {objects: append(claim("", static), outside, disk("inside", "general", static)), required: true},
		"static volumes, one inside in use": {objects: append(claim("", static), outside, disk("inside", "general", static+", claimRef: {name: other}")), required: true},
		"static volumes, one on every node": {objects: append(claim("", static), outside, "{kind: PersistentVolume, metadata: {name: nfs}, spec: {"+static+"}}"), required: true},
		"dynamic volumes, all outside":      {objects: append(claim("", "storageClassName: late"), disk("old", "spare", "storageClassName: late")), required: true},

		"a reserved volume outside":            {objects: append(claim("", ""), disk("kept", "spare", reserved+"}"))},
		"a reserved volume, and no claim yet":  {objects: []string{disk("kept", "general", reserved+"}")}, required: true},
		"a volume that is being bound outside": {objects: append(claim("uid: new", ""), disk("kept", "spare", reserved+", uid: new}"))},
		"a released volume":                    {objects: append(claim("uid: new", ""), disk("kept", "spare", reserved+", uid: old}")), required: true},
		"a released volume, and no claim yet":  {objects: []string{disk("kept", "general", reserved+", uid: old}")}},
		"a volume for another namespace":       {objects: append(claim("", ""), disk("kept", "spare", "claimRef: {namespace: other, name: data}")), required: true},
		"a volume for another claim":           {objects: append(claim("", ""), disk("kept", "spare", "claimRef: {namespace: shop, name: logs}")), required: true},

		"no nodes, and a new volume in a zone":   {objects: claim("", "storageClassName: late-in-zone"), change: withoutDefaultNodes, required: true},
		"no nodes, and a new volume outside":     {objects: claim("", "storageClassName: late-in-spare"), change: withoutDefaultNodes},
		"no nodes, and a bound volume in a zone": {objects: fixed.BoundClaim("data", "zone", "a"), change: withoutDefaultNodes},
		"no nodes, and a bound volume inside":    {objects: fixed.BoundClaim("data", "pool", "general"), change: withoutDefaultNodes, required: true},
		"nodes are not known":                    {objects: onHost("data", "general"), change: func(c *defaultCase) { c.options.Nodes = nil }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDefaultCase(t)
			c.setSpec(t, mountsData)
			c.options.Storage = fixed.NewStorage(t, append(storageClasses(), tt.objects...)...)
			if tt.change != nil {
				tt.change(c)
			}

			m := c.reviewer().Mutate(t.Context(), c.req, nil)
			if requiresGeneral(m.Injection) != tt.required || m.Injection.YieldsToVolumes != tt.required || m.ReadError != nil {
				t.Errorf("got %+v and the error %v, want the default to be required: %t", m.Injection, m.ReadError, tt.required)
			}
		})
	}
}

func TestDefaultClass_UnreadVolumes(t *testing.T) {
	const (
		preferredBefore = `{"preferred":[{"weight":100,"preference":{}}],"sources":{}}`
		requiredBefore  = `{"classes":["general"],"sources":{"general":"default"}}`
	)
	timeout := errors.New("timeout")

	for name, tt := range map[string]struct {
		err      error
		stored   bool
		record   string
		change   func(*defaultCase)
		required bool
		wantErr  error
	}{
		"failed read":                     {err: timeout, wantErr: timeout},
		"failed read, and a copy":         {err: timeout, record: requiredBefore, wantErr: timeout},
		"failed read, and a selector":     {err: timeout, change: func(c *defaultCase) { c.req.Pod.Spec.NodeSelector = map[string]string{"zone": "a"} }},
		"failed read, and an opt-out":     {err: timeout, change: func(c *defaultCase) { c.deployment.Annotations = classAnnotation("") }},
		"failed read, and a release":      {err: timeout, change: func(c *defaultCase) { c.inTenantRelease() }},
		"failed read, and an allow-list":  {err: timeout, change: func(c *defaultCase) { c.allow("general") }, required: true},
		"failed read, stored and inside":  {err: timeout, stored: true, record: requiredBefore, required: true},
		"failed read, stored and unknown": {err: timeout, stored: true, record: preferredBefore, wantErr: timeout},

		"no claims in the input":                     {err: volume.ErrNotInInput, required: true},
		"no claims in the input, stored and inside":  {err: volume.ErrNotInInput, stored: true, record: requiredBefore, required: true},
		"no claims in the input, stored and unknown": {err: volume.ErrNotInInput, stored: true, wantErr: volume.ErrNotInInput},

		"a copy that preferred it precedes its claim": {record: preferredBefore},
		"a copy that had no default":                  {record: `{"sources":{}}`},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDefaultCase(t)
			c.setSpec(t, mountsData)
			storage := fixed.NewStorage(t)
			storage.Errors["PersistentVolumeClaim"] = tt.err
			c.options.Storage = storage
			c.req.Stored, c.req.BeforeMutation = tt.stored, true
			if tt.record != "" {
				c.req.Pod.Metadata.Annotations = map[string]string{affinityclass.InjectedAnnotation: tt.record}
			}
			if tt.change != nil {
				tt.change(c)
			}

			m := c.reviewer().Mutate(t.Context(), c.req, nil)
			if requiresGeneral(m.Injection) != tt.required || !errors.Is(m.ReadError, tt.wantErr) || m.IsWeakened != (tt.wantErr != nil) {
				t.Errorf("got %+v and the error %v, want the default to be required: %t, and the error %v", m.Injection, m.ReadError, tt.required, tt.wantErr)
			}
		})
	}
}

// In a restricted namespace, a Pod requires the default even if its volume is elsewhere.
func TestDefaultClass_DoesNotYieldToVolumesIfItIsTheOnlyWayInside(t *testing.T) {
	c := newDefaultCase(t)
	c.allow("general")
	if injection := c.reviewer().Mutate(t.Context(), c.req, nil).Injection; !requiresGeneral(injection) || injection.YieldsToVolumes {
		t.Errorf("got %+v", injection)
	}
}

// Release 0.16.0 gave these Pods only a preference. A new Pod would now require the default.
func TestDefaultClass_UnchangedApplyKeepsAnEarlierPreference(t *testing.T) {
	const (
		preference = `[{"weight":100,"preference":{"matchExpressions":[{"key":"pool","operator":"In","values":["general"]}]}}]`
		record     = `{"classes":[],"sources":{},"preferred":` + preference + `}`
		injected   = `nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: ` + preference + `}`
		apart      = "podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: host}]}"
	)
	for manifest, spec := range map[string]string{
		"affinity: {" + apart + "}": "affinity: {" + apart + ", " + injected + "}",
		mountsData:                  mountsData + ", affinity: {" + injected + "}",
	} {
		c := newDefaultCase(t)
		c.options.Storage = fixed.NewStorage(t, fixed.BoundClaim("data", "pool", "general")...)
		c.setSpec(t, manifest)
		if !requiresGeneral(c.reviewer().Mutate(t.Context(), c.req, nil).Injection) {
			t.Fatalf("{%s}: a new Pod does not require the default", manifest)
		}

		stored := c.req.Pod
		stored.Spec = fromYAML[review.Spec](t, "{"+spec+"}")
		stored.Metadata.Annotations = map[string]string{affinityclass.InjectedAnnotation: record}
		c.req.Pod = fromYAML[review.Pod](t, apply(t, toJSON(t, c.req.Pod), review.Restore(&c.req.Pod, &stored)))

		if v := c.reviewer().Update(t.Context(), c.req, &stored); !v.Admits() || toJSON(t, c.req.Pod) != toJSON(t, stored) {
			t.Errorf("{%s}: got %s, and the Pod %s", manifest, v.Kind, toJSON(t, c.req.Pod))
		}
	}
}

// The record of an existing or copied Pod counts only for what cannot be seen now.
func TestDefaultClass_EarlierRecord(t *testing.T) {
	const (
		preferredBefore = `{"preferred":[{"weight":100,"preference":{}}],"sources":{}}`
		requiredBefore  = `{"classes":["general"],"sources":{"general":"default"}}`
	)
	for name, tt := range map[string]struct {
		spec, pool, record string
		stored, required   bool
	}{
		"a stored Pod whose volume is inside":    {mountsData, "general", preferredBefore, true, true},
		"a copy whose volume is inside":          {mountsData, "general", preferredBefore, false, true},
		"a stored Pod whose volume is outside":   {mountsData, "spare", requiredBefore, true, false},
		"a stored Pod that must have had a gate": {"affinity: {podAffinity: {}}", "general", preferredBefore, true, false},
		"the same, with a soft anti-affinity":    {"affinity: {podAntiAffinity: {}}", "general", preferredBefore, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDefaultCase(t)
			c.setSpec(t, tt.spec)
			c.options.Storage = fixed.NewStorage(t, fixed.BoundClaim("data", "pool", tt.pool)...)
			c.req.Stored, c.req.BeforeMutation = tt.stored, true
			c.req.Pod.Metadata.Annotations = map[string]string{affinityclass.InjectedAnnotation: tt.record}

			if injection := c.reviewer().Mutate(t.Context(), c.req, nil).Injection; requiresGeneral(injection) != tt.required {
				t.Errorf("got %+v, want the default to be required: %t", injection, tt.required)
			}
		})
	}
}

// The API server rejects such a Pod, but only after the mutating webhooks.
func TestDefaultClass_EphemeralVolumeWithoutTemplate(t *testing.T) {
	const spec = "volumes: [{name: data, ephemeral: {}}]"
	c := newDefaultCase(t)
	c.setSpec(t, spec)
	fromJSON := c.reviewer().Mutate(t.Context(), c.req, nil).Injection
	c.req.Pod.Spec.SetTies(new(fromYAML[corev1.PodSpec](t, "{"+spec+"}")))
	fromCore := c.reviewer().Mutate(t.Context(), c.req, nil).Injection

	if fromJSON == nil || toJSON(t, fromJSON) != toJSON(t, fromCore) {
		t.Errorf("got %+v and %+v, want the same injection", fromJSON, fromCore)
	}
}

func TestDefaultClass_PlainPodThatContradictsIt(t *testing.T) {
	c := newDefaultCase(t)
	c.setDefault(t, `{"nodeSelector":{"kubernetes.io/os":"windows"},"tolerations":[{"key":"general","operator":"Exists"}]}`)
	c.setSpec(t, "nodeSelector: {kubernetes.io/os: linux}")
	if injection := c.reviewer().Mutate(t.Context(), c.req, nil).Injection; injection == nil || len(injection.Tolerations) != 1 {
		t.Errorf("got %+v, want only the toleration", injection)
	}
}

func TestNewTemplate_OnlyClaimTemplatesDifferByReplica(t *testing.T) {
	const set = `{"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"volumeClaimTemplates": [{"metadata": {"name": "data"}}],
		"template": {"spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "shared-1"}}]}}}}`
	request, err := review.NewTemplate("shop", "apps", []byte(set))
	objects.Must(t, err)

	var got []string
	for _, mounted := range request.Pod.Spec.Claims.OfReplica(request.Template, "7") {
		got = append(got, mounted.Claim.Name)
	}
	if want := []string{"shared-1", "data-db-7"}; !slices.Equal(got, want) {
		t.Errorf("got the claims %q, want %q", got, want)
	}
}

func TestSetTies_OnlyOtherVolumesCountAsClaims(t *testing.T) {
	for source, want := range map[string]int{"configMap: {}": 0, "emptyDir: {}": 0, "iscsi: {}": 1} {
		var spec review.Spec
		spec.SetTies(new(fromYAML[corev1.PodSpec](t, "{volumes: [{name: v, "+source+"}]}")))
		if len(spec.Claims) != want {
			t.Errorf("%s: got %d claims, want %d", source, len(spec.Claims), want)
		}
	}
}
