package check

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates the settings of a custom resource that can get its Pods denied even with injection:
// class annotations and tolerations.

// podSetting is a class annotation or a list of tolerations in the spec of a custom resource. Either class or
// tolerations is set.
type podSetting struct {
	path        string
	class       string
	tolerations []corev1.Toleration
}

// findPodSettings searches the JSON of an object for settings. It ignores metadata and status.
func findPodSettings(object []byte) (settings []podSetting) {
	var fields map[string]any
	if json.Unmarshal(object, &fields) != nil {
		return nil
	}
	delete(fields, "metadata")
	delete(fields, "status")

	walkFields(fields, "", func(path, name string, value any) (stop bool) {
		setting := podSetting{path: path}
		if name == policy.ClassAnnotation {
			setting.class, _ = value.(string)
		} else if strings.HasSuffix(strings.ToLower(name), "tolerations") {
			text, _ := json.Marshal(value) // it was decoded from JSON
			if json.Unmarshal(text, &setting.tolerations) != nil {
				return false // the field is not a list of tolerations
			}
		}
		if setting.class != "" || len(setting.tolerations) > 0 {
			settings = append(settings, setting)
		}
		return false
	})
	return settings
}

// findDeniedSetting checks an object of an unknown kind. It tries each of the object's settings on an otherwise empty
// Pod, and returns an Unknown result for the first one that is not admitted. It returns nil if all are admitted.
func (c *checker) findDeniedSetting(ctx context.Context, report *Report, item *Item) *Result {
	object := item.document.Object
	settings := item.podSettings

	// The object's own annotation counts as a setting if it names a class that is missing or invalid.
	if class := object.Annotations[policy.ClassAnnotation]; class != "" {
		if _, err := c.state.Policy().Class(class); err != nil {
			settings = append([]podSetting{{path: "metadata.annotations", class: class}}, settings...)
		}
	}

	for _, setting := range settings {
		request := &review.Request{Namespace: object.Namespace, Template: &review.Template{Owner: object, Path: "spec"}}
		request.Pod.Spec.Tolerations = setting.tolerations
		if setting.class != "" {
			request.Pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: setting.class}
		}
		verdict := c.podVerdict(ctx, report, item, request)
		if !verdict.Admits() {
			return setting.denied(item, &verdict)
		}
		report.noteExclusions(item, &verdict)
	}
	return nil
}

// findDeniedTolerations is like findDeniedSetting for one role of a known operator. A role is one of the
// resource's Pod templates. Its request has no tolerations, so each list within the role is tried on a copy.
func (c *checker) findDeniedTolerations(ctx context.Context, report *Report, item *Item, role *review.Request) *Result {
	for _, setting := range item.podSettings {
		if len(setting.tolerations) == 0 || !item.isInRole(setting.path, role) {
			continue
		}

		request := *role
		request.Pod.Spec.Tolerations = setting.tolerations
		verdict := c.podVerdict(ctx, report, item, &request)
		if !verdict.Admits() {
			return setting.denied(item, &verdict)
		}
		report.noteExclusions(item, &verdict)
	}
	return nil
}

// noteExclusions names the reserved classes that a Pod with one of the item's settings is kept off. The results of a
// custom resource do not show them, because they are evaluated without those settings.
func (r *Report) noteExclusions(item *Item, verdict *review.Verdict) {
	injection := verdict.Facts.Injection
	if injection == nil || len(injection.ExcludedClasses) == 0 {
		return
	}
	object := item.document.Object
	r.addGap(gapKeptOff, fmt.Sprintf("%s %s/%s (class %s)", object.Kind, object.Namespace, object.Name, output.JoinShort(injection.ExcludedClasses)))
}

// isInRole reports whether a role is the innermost one that contains a field.
func (i *Item) isInRole(field string, role *review.Request) bool {
	contains := func(r *review.Request) bool { return strings.HasPrefix(field, r.Template.Path+".") }
	return contains(role) && !slices.ContainsFunc(i.requests, func(other *review.Request) bool {
		return contains(other) && len(other.Template.Path) > len(role.Template.Path)
	})
}

// denied returns the Unknown result for an object whose setting would get a Pod denied. The result is not Denied,
// because the setting was found only by its name, and the operator may not pass it to any Pod.
func (s *podSetting) denied(item *Item, verdict *review.Verdict) *Result {
	return new(item.notChecked(s.path, &Omission{
		Cause: UnknownKind, Detail: "a Pod that gets " + s.path + " would be denied: " + cmp.Or(verdict.Problem, verdict.Message),
		Fix: "correct the field, or describe the kind's Pods in a --paths file",
	}))
}
