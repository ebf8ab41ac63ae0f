// Package audit takes the decision of package review on what nobody sent just now: Pods that
// run, and templates of which the next will be made, each as if it were created at this moment.
// An Audit lists what is wrong with them, an Impact whose verdict a change of policy would change.
//
// It decides nothing by itself, and writes nothing. affinityctl and the server both ask it, so a
// PolicyReport of the one is that of the other.
package audit
