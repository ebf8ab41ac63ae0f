// Package files reads manifests from files, directories and standard input, and loads them into a
// state.State. It also reads the configuration files for deliveries and for kube-scheduler.
//
// Nothing is skipped silently: input that cannot be read is an error with its file and line, and
// unknown or duplicate fields are reported as findings. Package feed loads a State from a cluster.
package files
