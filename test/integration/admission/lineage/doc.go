// Package lineage tests lineage/cluster against a real API server. It covers the server's actual
// responses and kinds that are installed and removed at run time.
package lineage
