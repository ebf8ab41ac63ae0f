package apiserver

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	apidiscovery "k8s.io/api/apidiscovery/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// Serve adds kinds to the server, replacing those with the same group and kind.
func (s *Server) Serve(kinds ...chains.Kind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, kind := range kinds {
		s.kinds = slices.DeleteFunc(s.kinds, func(k chains.Kind) bool { return k.GroupKind() == kind.GroupKind() })
	}
	s.kinds = append(s.kinds, kinds...)
	slices.SortFunc(s.kinds, func(a, b chains.Kind) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Version, b.Version), cmp.Compare(a.Kind, b.Kind))
	})
}

// Unserve removes resources from the server, as if their CRDs were deleted.
func (s *Server) Unserve(resources ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.kinds = slices.DeleteFunc(s.kinds, func(k chains.Kind) bool { return slices.Contains(resources, k.Resource) })
}

// Stale makes aggregated discovery report exactly these groups as stale.
func (s *Server) Stale(groups ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stale = groups
}

// Path returns the URL path of an object. Its kind must be in chains.Kinds.
func Path(object *lineage.Object) string {
	kind := chains.Kinds()[object.Kind]
	if kind.ClusterScoped {
		return apiPrefix(kind) + "/" + kind.Resource + "/" + object.Name
	}
	return apiPrefix(kind) + "/namespaces/" + object.Namespace + "/" + kind.Resource + "/" + object.Name
}

// apiPrefix returns the URL path of the kind's group version.
func apiPrefix(kind chains.Kind) string {
	if kind.Group == "" {
		return "/api/" + kind.Version
	}
	return "/apis/" + kind.Group + "/" + kind.Version
}

// discover serves aggregated, group and group version discovery. It reports whether path was a
// discovery path.
func (s *Server) discover(w http.ResponseWriter, path string) bool {
	if path == "/api" || path == "/apis" {
		w.Header().Set("Content-Type", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
		writeJSON(w, http.StatusOK, s.aggregated(path))
		return true
	}
	for _, kind := range s.kinds {
		if path == "/apis/"+kind.Group {
			writeJSON(w, http.StatusOK, s.group(kind.Group))
			return true
		}
		if path == apiPrefix(kind) {
			writeJSON(w, http.StatusOK, s.version(kind))
			return true
		}
	}
	return false
}

func (s *Server) aggregated(path string) apidiscovery.APIGroupDiscoveryList {
	list := apidiscovery.APIGroupDiscoveryList{}
	list.APIVersion, list.Kind = "apidiscovery.k8s.io/v2", "APIGroupDiscoveryList"
	for _, kind := range s.kinds {
		if (kind.Group == "") != (path == "/api") {
			continue
		}
		if last := len(list.Items) - 1; last < 0 || list.Items[last].Name != kind.Group {
			list.Items = append(list.Items, apidiscovery.APIGroupDiscovery{ObjectMeta: metav1.ObjectMeta{Name: kind.Group}})
		}
		versions := &list.Items[len(list.Items)-1].Versions
		if last := len(*versions) - 1; last < 0 || (*versions)[last].Version != kind.Version {
			*versions = append(*versions, apidiscovery.APIVersionDiscovery{Version: kind.Version, Freshness: apidiscovery.DiscoveryFreshnessCurrent})
		}
		version := &(*versions)[len(*versions)-1]
		if slices.Contains(s.stale, kind.Group) {
			version.Freshness = apidiscovery.DiscoveryFreshnessStale
			continue
		}
		version.Resources = append(version.Resources, resourceOf(kind))
	}
	return list
}

func resourceOf(kind chains.Kind) apidiscovery.APIResourceDiscovery {
	scope := apidiscovery.ScopeNamespace
	if kind.ClusterScoped {
		scope = apidiscovery.ScopeCluster
	}
	return apidiscovery.APIResourceDiscovery{
		Resource: kind.Resource, Scope: scope, Verbs: []string{"get", "list", "watch"}, SingularResource: strings.ToLower(kind.Kind),
		ResponseKind: &metav1.GroupVersionKind{Group: kind.Group, Version: kind.Version, Kind: kind.Kind},
	}
}

// group returns the discovery document of a group. The first version is the preferred one.
func (s *Server) group(name string) metav1.APIGroup {
	group := metav1.APIGroup{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "APIGroup"}, Name: name}
	for _, kind := range s.kinds {
		version := metav1.GroupVersionForDiscovery{GroupVersion: kind.GroupVersion().String(), Version: kind.Version}
		if kind.Group == name && !slices.Contains(group.Versions, version) {
			group.Versions = append(group.Versions, version)
		}
	}
	group.PreferredVersion = group.Versions[0]
	return group
}

func (s *Server) version(of chains.Kind) metav1.APIResourceList {
	list := metav1.APIResourceList{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "APIResourceList"}, GroupVersion: of.GroupVersion().String()}
	for _, kind := range s.kinds {
		if kind.GroupVersion() == of.GroupVersion() {
			list.APIResources = append(list.APIResources, metav1.APIResource{
				Name: kind.Resource, Namespaced: !kind.ClusterScoped, Kind: kind.Kind, Verbs: metav1.Verbs{"get", "list", "watch"},
			})
		}
	}
	return list
}
