// Package operators validates the operator fixtures in test/testdata/operators against the
// operators' own CustomResourceDefinitions. This verifies the field paths in our table of operators.
package operators
