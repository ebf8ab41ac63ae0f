package check

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file validates a Namespace as the admission policies of the server's chart do. It also adds to the State the
// Namespaces that a check has to assume, and warns about settings that have no effect.

// NamespaceMalformed means that a Namespace has a name, label or annotation that the API server would
// reject.
//
// Only a file can have such a Namespace. Of the labels and annotations, only this project's are checked.
//
// Code: 403, 422. Fix: Correct the value in the message.
//
//reference:table affinityctl
const NamespaceMalformed review.Reason = "NamespaceMalformed"

// maxAllowedClasses is the limit that the admission policy sets for the allowed-classes annotation.
const maxAllowedClasses = 256

// validateNamespace returns the denial of an invalid Namespace, or nil if it is valid.
func validateNamespace(object *lineage.Object) *review.Verdict {
	broken := ValidateNamespaceWrite(nil, object)
	if len(broken) == 0 {
		return nil
	}
	return new(denyNamespace(verdict.Subject{Kind: object.Kind, Name: object.Name}, object, broken))
}

// denyNamespace returns the denial of an invalid Namespace, which subject defines. The API server first checks the
// syntax of the name and the labels, with code 422. The admission policy rejects everything else with code 403.
func denyNamespace(subject verdict.Subject, namespace *lineage.Object, broken field.ErrorList) review.Verdict {
	denial := verdict.Malformed(subject, NamespaceMalformed, broken)

	hasValidName := !slices.ContainsFunc(broken, func(err *field.Error) bool { return err.Field == "metadata.name" })
	hasValidLabels := len(metavalidation.ValidateLabels(namespace.Labels, nil)) == 0
	if hasValidName && hasValidLabels {
		denial.Code = http.StatusForbidden
	}
	return denial
}

// ValidateNamespaceWrite returns the reasons for which the API server would reject a Namespace. stored is nil unless the
// write is an update.
func ValidateNamespaceWrite(stored, object *lineage.Object) (broken field.ErrorList) {
	path := field.NewPath("metadata")
	if problems := validation.IsDNS1123Label(object.Name); len(problems) > 0 {
		broken = append(broken, field.Invalid(path.Child("name"), object.Name, problems[0]))
	}
	return append(broken, validateNamespaceMetadata(path, stored, object)...)
}

// validateNamespaceMetadata validates this project's labels and annotations, which are below path. Like the admission
// policy in the chart's namespace-mode.yaml, it admits an invalid value that the stored Namespace has too. stored may
// be nil.
func validateNamespaceMetadata(path *field.Path, stored, object *lineage.Object) (broken field.ErrorList) {
	stored = cmp.Or(stored, &lineage.Object{})

	labels := path.Child("labels")
	if mode, isNew := newValue(stored.Labels, object.Labels, policy.EnforceLabel); isNew && !slices.Contains(policy.Modes(), policy.Mode(mode)) {
		broken = append(broken, field.Invalid(labels.Key(policy.EnforceLabel), mode, "it must be audit, deny or warn"))
	}
	if inject, isNew := newValue(stored.Labels, object.Labels, policy.InjectLabel); isNew && inject != "true" && inject != "false" {
		broken = append(broken, field.Invalid(labels.Key(policy.InjectLabel), inject, "it must be true or false"))
	}

	// The annotations are validated whether or not the namespace is governed, so the Scope does not matter.
	settings, _ := policy.Scope{}.ReadMetadata(object.Name, object.Labels, object.Annotations)
	allowed := settings.Allowed()
	_, hasNewDefault := newValue(stored.Annotations, object.Annotations, policy.DefaultClassAnnotation)
	_, hasNewList := newValue(stored.Annotations, object.Annotations, policy.AllowedClassesAnnotation)
	annotations := path.Child("annotations")
	isMalformed := func(name string) bool { return policy.MalformedName(name) != "" }

	defaultPath := annotations.Key(policy.DefaultClassAnnotation)
	switch name := settings.DefaultClass; {
	case name == "":
	case hasNewDefault && isMalformed(name):
		broken = append(broken, field.Invalid(defaultPath, name, "it must be the name of one AffinityClass, such as dc1"))
	case (hasNewDefault || hasNewList) && settings.Restricted && !slices.Contains(allowed, name):
		broken = append(broken, field.Invalid(defaultPath, name, "it must be in "+policy.AllowedClassesAnnotation))
	}

	allowedPath := annotations.Key(policy.AllowedClassesAnnotation)
	switch bad := slices.IndexFunc(allowed, isMalformed); {
	case !hasNewList:
	case len(allowed) > maxAllowedClasses:
		broken = append(broken, field.TooMany(allowedPath, len(allowed), maxAllowedClasses))
	case bad >= 0:
		broken = append(broken, field.Invalid(allowedPath, allowed[bad], "it is not a class name; list names separated by commas, such as dc1,dc2"))
	}
	return broken
}

// newValue returns the value of a label or annotation, and reports whether a write adds or changes it.
func newValue(stored, written map[string]string, key string) (value string, isNew bool) {
	old, wasSet := stored[key]
	value, isSet := written[key]
	return value, isSet && (!wasSet || value != old)
}

// coversCluster reports whether a setting applies to every namespace that is not excluded.
func coversCluster(scope policy.Scope) bool { return scope.AllMode != "" || scope.ReservedNodes != "" }

// assumeNamespaces adds a Namespace without labels for each one that the documents use but lack, and returns
// their names. It does so only under a setting that applies to such namespaces.
//
// A tenant namespace has labels in a cluster, so it is added in deny mode, and is not returned.
func assumeNamespaces(into *state.State, documents []manifest.Document) (map[string]bool, error) {
	assumed := map[string]bool{}
	scope := into.Options().Scope
	if !coversCluster(scope) {
		return assumed, nil
	}

	showsTenants := inventory.ShowsTenants(into)
	for i := range documents {
		name := documents[i].Object.Namespace
		_, known := state.Object[*corev1.Namespace](into, state.Namespace, types.NamespacedName{Name: name})
		isClusterScoped := name == ""
		isTenantNamespace := name == tenantv1.Root || (showsTenants && tenantv1.Path(name) != nil)
		if known || isClusterScoped {
			continue
		}

		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if isTenantNamespace {
			namespace.Labels = map[string]string{policy.EnforceLabel: string(policy.Deny)}
		} else {
			assumed[name] = true
		}
		if err := into.Set(state.Namespace, namespace); err != nil {
			return nil, err
		}
	}
	return assumed, nil
}

// grantExclusiveClass makes it possible to check a chart in an exclusive class, whose nodes are reserved for the
// namespaces that list it in their list of allowed classes. It governs each namespace of the documents that is not governed yet,
// allows only that class there, and returns their names. For any other class it does nothing.
//
// A class that selects a part of another class's reserved pool gets no such grant. To check it, the user needs -n
// with a namespace that may use that pool.
func grantExclusiveClass(into *state.State, class string, documents []manifest.Document) (map[string]bool, error) {
	granted := map[string]bool{}
	if compiled, err := into.Policy().Class(class); err != nil || len(compiled.ExclusiveTaints()) == 0 {
		return granted, nil
	}

	showsTenants := inventory.ShowsTenants(into)
	for i := range documents {
		name := documents[i].Object.Namespace
		_, governed := into.Policy().Namespace(name)
		isTenantNamespace := name == tenantv1.Root || (showsTenants && tenantv1.Path(name) != nil) // its Tenant decides which classes it may use
		isClusterScoped := name == ""
		if governed || isClusterScoped || isTenantNamespace {
			continue
		}

		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if stored, known := state.Object[*corev1.Namespace](into, state.Namespace, types.NamespacedName{Name: name}); known {
			namespace = stored.DeepCopy()
		}
		if into.Options().Scope.AllMode == "" { // otherwise the namespace needs no label, which would change its mode
			metav1.SetMetaDataLabel(&namespace.ObjectMeta, policy.EnforceLabel, string(policy.Deny))
		}
		metav1.SetMetaDataAnnotation(&namespace.ObjectMeta, policy.AllowedClassesAnnotation, class)

		granted[name] = true
		if err := into.Set(state.Namespace, namespace); err != nil {
			return nil, err
		}
	}
	return granted, nil
}

// checkNamespaces warns about the settings of Namespaces that will not work as written. An invalid
// Namespace among the items is denied instead.
func (c *checker) checkNamespaces(ctx context.Context, report *Report, documents []manifest.Document) {
	for i := range documents {
		object := documents[i].Object
		if object.GroupKind != state.Namespace {
			continue
		}

		if invalid := validateNamespace(object); invalid != nil {
			// The documents start with those of the context, which are not checked themselves; see allDocuments.
			// Such a Namespace gets no denial, so warn about it, unless an earlier run has done so.
			isContext := i < len(c.in.Context)
			if isContext && !c.in.repeated {
				report.Warn(invalid.Message)
			}
			continue
		}

		namespace := &review.Namespace{Metadata: review.Metadata{Name: object.Name, Labels: object.Labels, Annotations: object.Annotations}}
		reviewer := c.ReviewerFor(object.Name)
		for _, text := range reviewer.NamespaceWarnings(ctx, c.in.ServerScope, namespace) {
			report.Warn(text)
		}
	}
}
