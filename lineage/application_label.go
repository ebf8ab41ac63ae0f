package lineage

import "context"

// Application identifies an application by the values of the three application labels.
type Application struct{ Group, Kind, Name string }

// ApplicationOf returns the application that an object's labels name. It returns false unless all
// three labels are set.
func ApplicationOf(object *Object) (Application, bool) {
	application := Application{
		Group: object.Labels[LabelApplicationGroup],
		Kind:  object.Labels[LabelApplicationKind],
		Name:  object.Labels[LabelApplicationName],
	}
	return application, IsApplication(object)
}

// Labels returns the labels that name the application.
func (a Application) Labels() map[string]string {
	return map[string]string{LabelApplicationGroup: a.Group, LabelApplicationKind: a.Kind, LabelApplicationName: a.Name}
}

// Release returns the application's release among the candidates, or nil. If several have its
// labels, the first by name wins, so that every Getter agrees.
func (a Application) Release(candidates []*Object) *Object {
	var found *Object
	for _, release := range candidates {
		application, _ := ApplicationOf(release) // a missing label is compared as ""
		if application != a || !release.isLocalRelease() {
			continue
		}
		if found == nil || release.Name < found.Name {
			found = release
		}
	}
	return found
}

// followApplicationLabels continues the walk at the release, in the object's own namespace, that has
// the same application labels. It is the last resort for objects without an owner or a Flux label,
// such as the worker VMs of a managed Kubernetes.
//
// unmanaged is the outcome of the walk so far. The labels are as untrusted as a Flux label, so if they name no
// release, that outcome stands.
func (w *walk) followApplicationLabels(ctx context.Context, object *Object, unmanaged Outcome) Outcome {
	application, labelled := ApplicationOf(object)

	// On a HelmRelease, the labels describe the release itself. A cluster-scoped object has no namespace to search.
	isClusterScoped := object.Namespace == ""
	if !labelled || object.GroupKind == HelmRelease || isClusterScoped {
		return unmanaged
	}

	// The labels do not give the release's name. The application's name stands in for it until the release is found.
	hop := &Hop{Ref: Ref{GroupKind: HelmRelease, Namespace: object.Namespace, Name: application.Name}, Via: ViaApplicationLabels}
	byLabels := hop.Ref
	byLabels.Application = application // makes the Getter search by labels, and ignore the name
	read, overLimit := w.readOnce(ctx, &byLabels)
	switch {
	case overLimit:
		return w.broken(hop, BrokenBound)
	case isAbsent(read.err):
		return unmanaged
	case read.err != nil:
		return w.unknown(hop, read.err)
	case application.Release([]*Object{read.object}) == nil: // the Getter returned some other release
		return unmanaged
	}

	hop.Object = read.object
	hop.Ref.Name = read.object.Name
	w.setBypassed(hop, object, unmanaged)
	return w.visitUnlessCycle(ctx, hop)
}
