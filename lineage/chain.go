package lineage

import "strings"

// This file reads the chain of owners that leads from an object to the HelmRelease that deployed
// it.

// Releases returns the releases in the chain that deploy to this cluster. The one nearest to
// the starting object comes first, and r.Release comes last.
func (r Resolved) Releases() []*Object {
	var releases []*Object
	for _, hop := range r.Chain {
		if hop.Object != nil && hop.Object.isLocalRelease() {
			releases = append(releases, hop.Object)
		}
	}
	return releases
}

// isLocalRelease reports whether the object is a HelmRelease that deploys to this cluster.
func (o *Object) isLocalRelease() bool { return o.Release != nil && !o.Release.Remote }

// String returns the kind, namespace and name, such as "Pod shop/web-7c" or "Node a".
func (o *Object) String() string { return formatName(o.Kind, o.Namespace, o.Name) }

// String returns the kind, namespace and name, such as "ReplicaSet shop/web-7c".
func (r Ref) String() string { return formatName(r.Kind, r.Namespace, r.Name) }

// formatName formats an object name. The name is empty for a Pod that uses generateName.
func formatName(kind, namespace, name string) string {
	switch {
	case name == "":
		return "new " + kind + " in " + namespace
	case namespace == "":
		return kind + " " + name
	}
	return kind + " " + namespace + "/" + name
}

// ChainString formats a chain for messages:
// "Pod shop/web-7c < ReplicaSet web-7c < Deployment web < HelmRelease shop/web".
// It omits a namespace that equals that of the previous hop, except for a HelmRelease, which
// the reader is likely to look up.
func ChainString(chain []Hop) string {
	var text strings.Builder
	previousNamespace := ""
	for i, hop := range chain {
		ref := hop.Ref
		if hop.Object != nil {
			ref = hop.Object.ref()
		}

		isFirst := i == 0
		if !isFirst {
			text.WriteString(" < ")
		}
		repeatsNamespace := !isFirst && ref.Namespace == previousNamespace
		if repeatsNamespace && ref.GroupKind != HelmRelease {
			text.WriteString(formatName(ref.Kind, "", ref.Name))
		} else {
			text.WriteString(ref.String())
		}
		previousNamespace = ref.Namespace
	}
	return text.String()
}

func (o *Object) ref() Ref {
	return Ref{GroupKind: o.GroupKind, Namespace: o.Namespace, Name: o.Name, UID: o.UID}
}

// isSame reports whether o and other identify the same object.
func (o *Object) isSame(other *Object) bool {
	return o.GroupKind == other.GroupKind && o.Namespace == other.Namespace && o.Name == other.Name && o.UID == other.UID
}
