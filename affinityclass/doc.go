// Package affinityclass checks Pods against compiled AffinityClasses, fences and
// AffinityExemptions. A Pod satisfies a class if every node that its nodeSelector and required node
// affinity allow belongs to the class.
//
// The package uses no client, clock or logger. Package policy caches the compiled objects. Package
// webhook/review calls them and decides whether a violation is denied, warned about or recorded.
package affinityclass
