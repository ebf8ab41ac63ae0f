// Package config embeds those manifests of the default installation from which affinityctl takes its defaults.
// They are generated from the chart.
package config

import _ "embed"

// ServerRole has the ClusterRole of the server.
//
//go:embed rbac/server.yaml
var ServerRole string

// OwnerKinds has the ClusterRoles that let the server read the owners of Pods.
//
//go:embed rbac/owner-kinds.yaml
var OwnerKinds string

// Settings has the ConfigMap in which the server publishes its settings, as the chart creates it.
//
//go:embed readers/settings.yaml
var Settings string
