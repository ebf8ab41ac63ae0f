package scan

import (
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// This file limits a scan to some namespaces. There are two limits, because a HelmRelease ("release") can deploy
// into another namespace than its own:
//
//	method    limits              field              a second call
//	ListedIn  Pods and workloads  podNamespaces      adds a namespace
//	Only      HelmReleases        releaseNamespaces  replaces the namespace
//
// An empty list selects all namespaces.

// ListedIn adds a namespace to those whose Pods and workloads are scanned. Until it has added one, those of all
// namespaces are scanned. It ignores "".
func (sc *Scanner) ListedIn(namespace string) {
	if namespace != "" && !slices.Contains(sc.podNamespaces, namespace) {
		sc.podNamespaces = append(sc.podNamespaces, namespace)
	}
}

func (sc *Scanner) isListed(namespace string) bool {
	return len(sc.podNamespaces) == 0 || slices.Contains(sc.podNamespaces, namespace)
}

// Only sets the one namespace whose HelmReleases are scanned. "" selects the HelmReleases of all namespaces again,
// but leaves any limit on Pods and workloads, even one that an earlier call of Only has set.
//
// If nothing has limited the Pods and workloads yet, Only limits those too: to the namespace and
// to the target namespaces of its releases. The State must therefore hold the releases before the call.
func (sc *Scanner) Only(namespace string) {
	if namespace == "" {
		sc.releaseNamespaces = nil
		return
	}

	sc.releaseNamespaces = []string{namespace}
	podsAreLimited := len(sc.podNamespaces) > 0
	if podsAreLimited {
		return
	}

	sc.ListedIn(namespace)
	for _, release := range sc.Releases() {
		sc.ListedIn(release.Release.TargetNamespace)
	}
}

// Releases returns the releases to evaluate, sorted by namespace and name.
func (sc *Scanner) Releases() []*lineage.Object {
	if len(sc.releaseNamespaces) == 0 {
		return sc.state.Releases().All()
	}
	return sc.state.Releases().Releases(sc.releaseNamespaces)
}

// releasesToCheck returns the Releases, and those of the ExtraReleases that the State lacks.
func (sc *Scanner) releasesToCheck() []*lineage.Object {
	releases := slices.Clip(sc.Releases())
	for _, release := range sc.ExtraReleases {
		if _, inState := sc.state.Releases().Release(release.Namespace, release.Name); !inState {
			releases = append(releases, release)
		}
	}
	return releases
}
