// Package crd embeds the project's generated CRDs and validates objects against them without
// an API server.
//
// The CRDs hold all validation rules, as OpenAPI schema and as CEL. This package runs them with
// the API server's own libraries and in the same order: coerce, prune, default, validate. The
// errors, field paths and messages therefore match those of the Kubernetes version in go.mod.
// An integration test compares them with a real API server.
//
// Validation sees one object and, for an update, its previous version. It does not check
// references to other objects. The first call for a kind compiles its rules, which takes tens
// of milliseconds.
package crd
