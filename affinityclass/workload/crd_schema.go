package workload

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
)

// This file inspects the OpenAPI schema of a CRD to find the fields that control Pod scheduling. It is
// for operators that the default table does not know. The result has one Role for each group of Pods, which
// holds the paths of that group's scheduling fields.

// schemaNode is the subset of an OpenAPI schema that describes an object's structure.
type schemaNode struct {
	Required             []string               `json:"required"`
	Properties           map[string]*schemaNode `json:"properties"`
	Items                *schemaNode            `json:"items"`
	AdditionalProperties *schemaOrBool          `json:"additionalProperties"`
}

// schemaOrBool is the value of additionalProperties.
type schemaOrBool struct{ *schemaNode }

// UnmarshalJSON decodes a schema and ignores a boolean.
func (a *schemaOrBool) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return nil
	}
	a.schemaNode = &schemaNode{}
	return json.Unmarshal(text, a.schemaNode)
}

const podTemplate = "podTemplate"

// maxSchemaDepth limits how deep a schema is searched.
const maxSchemaDepth = 12

// OfDefinition infers an Entry from a CustomResourceDefinition in JSON. Each object under spec
// that has a nodeSelector or a node affinity becomes a role.
func OfDefinition(definition []byte) (Entry, error) {
	var crd struct {
		Spec struct {
			Group string `json:"group"`
			Names struct {
				Kind string `json:"kind"`
			} `json:"names"`
			Versions []struct {
				Storage bool `json:"storage"`
				Schema  struct {
					OpenAPIV3Schema schemaNode `json:"openAPIV3Schema"`
				} `json:"schema"`
			} `json:"versions"`
		} `json:"spec"`
	}
	if err := json.Unmarshal(definition, &crd); err != nil {
		return Entry{}, fmt.Errorf("read the CustomResourceDefinition: %w", err)
	}

	// Shown marks the roles as inferred from a schema, so they may be incomplete.
	entry := Entry{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind, Shown: true}
	for _, version := range crd.Spec.Versions {
		spec := version.Schema.OpenAPIV3Schema.Properties[specPath]
		if version.Storage && spec != nil {
			const pathIsRequired = true // spec always counts as present
			entry.Roles = spec.roles([]string{specPath}, pathIsRequired)
		}
	}
	return entry, nil
}

// roles returns the roles at and below path.
//
// pathIsRequired is true if the schema requires every segment of the path, so that every object of the kind
// has it. It is false below an optional field, a list or a map. For example, if spec requires server, the Pods
// that spec.server describes always exist. Otherwise they exist only in the objects that set spec.server.
func (n *schemaNode) roles(path []string, pathIsRequired bool) []Role {
	if n == nil || len(path) > maxSchemaDepth {
		return nil
	}
	if n.Items != nil {
		path = slices.Clone(path)
		path[len(path)-1] += "[]"
		return n.Items.roles(path, false)
	}

	var found []Role
	if role, ok := n.role(path, pathIsRequired); ok {
		found = append(found, role)
	}
	// Many CRDs omit the large schema of a podTemplate. Assume that such a field is an ordinary Pod template.
	if template := n.Properties[podTemplate]; template != nil && len(template.Properties) == 0 {
		found = append(found, podSpec(strings.Join(path, "."), podTemplate+".spec"))
	}

	for _, name := range slices.Sorted(maps.Keys(n.Properties)) {
		if slices.Contains(podSpecFields[:], name) {
			continue
		}
		childIsRequired := pathIsRequired && slices.Contains(n.Required, name)
		childPath := append(slices.Clone(path), name)
		found = append(found, n.Properties[name].roles(childPath, childIsRequired)...)
	}

	if n.AdditionalProperties != nil {
		found = append(found, n.AdditionalProperties.roles(append(slices.Clone(path), "*"), false)...)
	}
	return found
}

// podSpecFields are the fields of a Pod spec that are not searched for further Pods.
var podSpecFields = [...]string{"affinity", "containers", "initContainers", "nodeSelector", "tolerations", "topologySpreadConstraints", "volumes"}

// role returns the role of this node if it directly contains scheduling fields.
func (n *schemaNode) role(path []string, pathIsRequired bool) (Role, bool) {
	// The Pods exist if the object has the path At. Their fields are at the path Pod, relative to At. For spec.server:
	//
	//	optional   At: spec.server
	//	required   At: spec, Pod: server
	role := Role{At: strings.Join(path, ".")}
	if pathIsRequired && len(path) > 1 {
		role.At = specPath
		role.Pod = []string{strings.Join(path[1:], ".")}
	}

	// A field that has matchLabels is a label selector, and not the nodeSelector of a Pod.
	if selector := n.Properties[nodeSelector]; selector != nil && selector.Properties["matchLabels"] == nil {
		role.NodeSelector = []string{nodeSelector}
	}
	if affinity := n.Properties["affinity"]; affinity != nil && affinity.Properties["nodeAffinity"] != nil {
		role.NodeAffinity = []string{nodeAffinity}
	}
	if n.Properties[tolerations] != nil {
		role.Tolerations = []string{tolerations}
	}
	return role, role.hasNodeConstraints()
}
