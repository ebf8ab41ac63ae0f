package advise

import (
	stdjson "encoding/json"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// workloadPatch is a JSON merge patch of a workload, split into the parts that a trial understands.
type workloadPatch struct {
	class string         // the new class annotation of the workload itself
	pod   jsontext.Value // the patch of its Pod template
}

// editsPods reports whether the patch changes the Pod template. Otherwise it only sets the workload's class annotation.
func (p workloadPatch) editsPods() bool { return p.pod != nil }

// triedFields are the fields of a Pod spec that admit.Edited applies.
var triedFields = []string{"affinity", "nodeName", "nodeSelector", "tolerations", "topologySpreadConstraints"}

// splitPatch splits a JSON merge patch of a workload. It returns false if the patch changes anything but the
// workload's class and its Pod template. template is the path of that template, and is empty for a Pod.
func splitPatch(patch, template string) (split workloadPatch, ok bool) {
	isBarePod := template == ""
	if isBarePod {
		return workloadPatch{pod: jsontext.Value(patch)}, true
	}

	var top struct {
		Metadata struct {
			Annotations map[string]string `json:"annotations"`
		} `json:"metadata"`
		Spec jsontext.Value `json:"spec"`
	}
	if json.Unmarshal([]byte(patch), &top, json.RejectUnknownMembers(true)) != nil {
		return split, false
	}

	split.class = top.Metadata.Annotations[policy.ClassAnnotation]
	onlyNamesClass := len(top.Metadata.Annotations) == 1 && split.class != ""
	if len(top.Metadata.Annotations) > 0 && !onlyNamesClass {
		return split, false
	}

	if top.Spec == nil {
		return split, true
	}

	// Descend from spec, which is the first name of the path, to the template. Each level must have no other member
	// than the next one on the path. For spec.template, {"template": X} yields X, and a patch that also sets replicas fails.
	split.pod = top.Spec
	for _, name := range strings.Split(template, ".")[1:] {
		var members map[string]jsontext.Value
		err := json.Unmarshal(split.pod, &members)
		if err != nil || len(members) != 1 || members[name] == nil {
			return split, false
		}
		split.pod = members[name]
	}
	return split, true
}

// applyTo returns a patched copy of the Pod. It returns false if a trial would ignore a part of the patch.
func (p workloadPatch) applyTo(pod *corev1.Pod) (*corev1.Pod, bool) {
	patch := []byte("{}")
	if p.editsPods() {
		patch = p.pod
	}

	var changed struct {
		Metadata struct {
			Annotations jsontext.Value `json:"annotations"`
		} `json:"metadata"`
		Spec map[string]jsontext.Value `json:"spec"`
	}
	if json.Unmarshal(patch, &changed, json.RejectUnknownMembers(true)) != nil {
		return nil, false
	}
	for field := range changed.Spec {
		if !slices.Contains(triedFields, field) {
			return nil, false
		}
	}

	text, err := stdjson.Marshal(pod)
	if err != nil {
		return nil, false
	}
	text, err = jsonpatch.MergePatch(text, patch)
	if err != nil {
		return nil, false
	}
	patched := &corev1.Pod{}
	if stdjson.Unmarshal(text, patched) != nil {
		return nil, false
	}

	// A trial changes only the Pod, so put the workload's new class annotation there, where it has the same effect.
	// If the Pod already has the annotation, that overrides the workload's, so it stays.
	if p.class != "" && patched.Annotations[policy.ClassAnnotation] == "" {
		metav1.SetMetaDataAnnotation(&patched.ObjectMeta, policy.ClassAnnotation, p.class)
	}
	return patched, true
}
