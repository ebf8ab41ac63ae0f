package audit

import (
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// This file limits a scan to some namespaces.

// ListedIn limits the scan to the Pods and workloads of a namespace, and of those from earlier
// calls. It ignores "".
func (sc *Scanner) ListedIn(namespace string) {
	if namespace != "" && !slices.Contains(sc.podNamespaces, namespace) {
		sc.podNamespaces = append(sc.podNamespaces, namespace)
	}
}

func (sc *Scanner) isListed(namespace string) bool {
	return len(sc.podNamespaces) == 0 || slices.Contains(sc.podNamespaces, namespace)
}

// Only limits the scan to the releases of a namespace, and replaces the limit of an earlier call. "" removes that
// limit.
//
// Unless ListedIn or Load has already limited the Pods and workloads, Only limits those too: to the namespace and
// to the target namespaces of its releases. The State must therefore hold the releases before the call.
func (sc *Scanner) Only(namespace string) {
	if namespace == "" {
		sc.releaseNamespaces = nil
		return
	}

	sc.releaseNamespaces = []string{namespace}
	if len(sc.podNamespaces) > 0 {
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
		if _, held := sc.state.Releases().Release(release.Namespace, release.Name); !held {
			releases = append(releases, release)
		}
	}
	return releases
}
