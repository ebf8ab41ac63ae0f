// Package describe builds the descriptions that several commands and the web UI show: the chain of an object's owners,
// a class, the policy of a namespace, and the verdict on a workload. Most are part of a JSON report in docs/schemas.
package describe
