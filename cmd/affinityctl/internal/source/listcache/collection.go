package listcache

import (
	"net/http"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// collection is the objects that a list request selects, whatever page and encoding it asks for.
type collection struct {
	groupVersion                 schema.GroupVersion
	namespace, resource          string
	fieldSelector, labelSelector string
}

// collectionPath captures the group, the version, the namespace and the resource of a list.
var collectionPath = regexp.MustCompile(`^(?:/api|/apis/([^/]+))/([^/]+)/(?:namespaces/([^/]+)/)?([^/]+)$`)

// parseCollection returns the collection of a list request, and false for any other request. prefix is the path in the
// API server's address.
func parseCollection(request *http.Request, prefix string) (collection, bool) {
	parts := collectionPath.FindStringSubmatch(strings.TrimPrefix(request.URL.Path, strings.TrimSuffix(prefix, "/")))
	if request.Method != http.MethodGet || parts == nil {
		return collection{}, false
	}

	query := request.URL.Query()
	for name := range query {
		switch name {
		case "fieldSelector", "labelSelector", "limit", "continue", "timeout":
		default: // such as watch or resourceVersion
			return collection{}, false
		}
	}

	// Clients write the terms of a field selector in random order. Parsing sorts them.
	selector, err := fields.ParseSelector(query.Get("fieldSelector"))
	if err != nil {
		return collection{}, false
	}
	return collection{schema.GroupVersion{Group: parts[1], Version: parts[2]}, parts[3], parts[4], selector.String(), query.Get("labelSelector")}, true
}
