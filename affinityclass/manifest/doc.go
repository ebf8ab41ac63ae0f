// Package manifest reads Kubernetes objects from YAML and JSON streams, and records the file,
// position and line of each object and each error.
//
// It accepts multi-document YAML, concatenated JSON values, and Lists in either format, encoded as
// UTF-8, or as UTF-16 with a byte order mark. YAML is converted by the same library that kubectl uses,
// and integers keep their full precision. Empty documents are skipped. Validation is minimal: an object
// needs an apiVersion and a kind, its metadata fields must have the right types, and it must fit in
// [MaxObjectBytes].
//
// [Index] implements lineage.Getter over the objects that were read.
//
// The package does not open files or contact a cluster. It therefore uses a short built-in list to
// decide whether a kind is namespaced.
package manifest
