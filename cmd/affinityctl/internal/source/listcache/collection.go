package listcache

import (
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/fields"
)

// collection is the objects that a list request selects, whatever page and encoding it asks for.
type collection struct {
	groupVersion                 string // the path, such as /apis/apps/v1
	namespace, resource          string
	fieldSelector, labelSelector string
}

// collectionPath captures the group version, the namespace and the resource of a list.
var collectionPath = regexp.MustCompile(`^(/api/[^/]+|/apis/[^/]+/[^/]+)/(?:namespaces/([^/]+)/)?([^/]+)$`)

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
	return collection{parts[1], parts[2], parts[3], selector.String(), query.Get("labelSelector")}, true
}

// url returns the address of the collection on a server, with more query parameters.
func (c collection) url(server url.URL, query url.Values) string {
	server.Path = path.Join("/", server.Path, c.groupVersion)
	if c.namespace != "" {
		server.Path += "/namespaces/" + c.namespace
	}
	server.Path += "/" + c.resource

	if c.fieldSelector != "" {
		query.Set("fieldSelector", c.fieldSelector)
	}
	if c.labelSelector != "" {
		query.Set("labelSelector", c.labelSelector)
	}
	server.RawQuery = query.Encode()
	return server.String()
}
