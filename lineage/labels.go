package lineage

// Labels and annotations that Trace and its callers read.
const (
	// LabelFluxName and LabelFluxNamespace are set by helm-controller on every object that a
	// release deploys. If the namespace label is missing, the object's own namespace is used.
	LabelFluxName      = "helm.toolkit.fluxcd.io/name"
	LabelFluxNamespace = "helm.toolkit.fluxcd.io/namespace"

	// A release with all three application labels represents a whole application. A release
	// without them may be a component of another release.
	LabelApplicationGroup = "apps.cozystack.io/application.group"
	LabelApplicationKind  = "apps.cozystack.io/application.kind"
	LabelApplicationName  = "apps.cozystack.io/application.name"

	// AnnotationMirrorPod marks the mirror of a static Pod. It is untrusted: any user can set it.
	AnnotationMirrorPod = "kubernetes.io/config.mirror"
)

// IsApplication reports whether all three application labels of a release are set and non-empty.
func IsApplication(release *Object) bool {
	return release.Labels[LabelApplicationGroup] != "" &&
		release.Labels[LabelApplicationKind] != "" &&
		release.Labels[LabelApplicationName] != ""
}

// OwnerLabels returns the labels that are read on an owner other than a HelmRelease, or nil if it
// has none of them. It also keeps a few keys under affinity.cozystack.io/, so that a message can say
// that they have no effect as labels.
func OwnerLabels(labels map[string]string) map[string]string {
	return filterKeys(labels, append(projectKeys(labels),
		LabelFluxName, LabelFluxNamespace, LabelApplicationGroup, LabelApplicationKind, LabelApplicationName, classKey,
		argoInstanceLabel, kustomizationLabel, managedByLabel, instanceLabel)...)
}

// classKey is the annotation that names an AffinityClass.
const classKey = "affinity.cozystack.io/class"

// FluxLabels returns only the two Flux labels, or nil if neither is set.
func FluxLabels(labels map[string]string) map[string]string {
	return filterKeys(labels, LabelFluxName, LabelFluxNamespace)
}
