// Package review decides whether a Pod, HelmRelease, Tenant or AffinityClass is admitted. The
// admission server and affinityctl both call it, so they reach the same verdict. It does no I/O
// itself: all data comes through interfaces such as Reads, Policies and State.
//
// A Pod passes through four stages under webhook/internal/pod: gather, decide, inject and advise. Start
// reading at [Reviewer.Pod].
//
// Three rules hold throughout. In deny mode, a verdict that could not be determined is Unknown and
// admits nothing. A denial is confirmed with live reads, never taken from a cache. Nothing that a
// tenant can write on a Pod counts as evidence.
package review
