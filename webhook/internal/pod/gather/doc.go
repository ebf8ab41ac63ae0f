// Package gather is the first stage of a Pod review, and the only one that reads a cluster or files. It
// turns a Request into a Description, from which the stages decide, inject and advise work.
//
// [Reads.Owners] and [Reads.Cached] describe a Pod from caches. [Reads.Live] describes it again from the
// API server. The caller chooses: package review reads live before it denies a Pod.
package gather
