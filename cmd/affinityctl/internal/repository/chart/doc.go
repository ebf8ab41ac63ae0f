// Package chart renders a Helm chart the way Flux would for a release that has an AffinityClass, and
// maps rendered lines back to the lines of the templates.
//
// It uses Helm's own engine and includes hooks and subcharts. Template lookups are served by a
// [Lookup]. Package check evaluates the rendered objects.
//
// A duplicate key fails, because Flux rejects it. The charts of HelmReleases are rendered if they are in --charts
// or next to the parent chart. Only a release is also rendered as an upgrade (upgrade.go); the chart of an
// Application, and one that nothing deploys, is rendered only as an installation. All clusters of a repository
// share one list of API versions.
//
// # Why Helm is linked in
//
// With Helm's loader, values and template engine as a library, a chart author needs only one
// program and no cluster. Running "helm template" would need another program, and its output could
// not be traced to template lines. The package does not use Helm's actions or clients: a dry run of
// the Install action gives the same output, and adds forty modules to the fifteen that the engine
// needs. The server links none of them.
//
// Use the newest Helm version that does not require newer versions of our other dependencies. The
// CLI and the server share one module, and the CLI must not change the library versions that the
// server is tested with. With a separate module for the CLI, "go install ./cmd/affinityctl" would
// not work, and the CLI could use another version of the decision code.
package chart
