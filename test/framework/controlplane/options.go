package controlplane

import (
	"io"
	"slices"
	"time"
)

// This file defines the options that configure a test control plane.

// The component names, in start order. Each is also the name of the binary and the process name
// for Kill, Pause and Restart.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	Kwok              = "kwok"
)

// readyTimeout is how long a process may take to become ready. It normally needs seconds, but
// the machine may be busy compiling.
const readyTimeout = 3 * time.Minute

// Options configures a control plane. The zero value starts every component in a temporary
// directory, logs nothing, and stops when the current process exits.
type Options struct {
	// Dir is the working directory, which must be missing or empty. It is removed when the
	// control plane stops. The default is a new temporary directory.
	Dir string
	// Components lists the components to start. The default is Everything().
	Components []string
	// Flags holds extra flags by component name. They override the default flags.
	Flags map[string][]string
	// Log receives progress messages. nil discards them.
	Log io.Writer
	// Audit makes the API server log every request to AuditLog at the Metadata level, which
	// includes annotations.
	Audit bool
	// WebhookClientCertificate makes the API server present a certificate of CA to every admission webhook.
	WebhookClientCertificate bool
	// Detach keeps the control plane running after the current process exits. Any process can
	// stop it with Stop(Dir). A signal during Start still stops it.
	Detach bool
}

// Everything returns all components.
func Everything() []string {
	return []string{Etcd, APIServer, ControllerManager, Scheduler, Kwok}
}

// APIOnly returns etcd and the API server. No controllers run, and nodes never become ready.
func APIOnly() []string { return []string{Etcd, APIServer} }

func (o Options) withDefaults() Options {
	if len(o.Components) == 0 {
		o.Components = Everything()
	}
	if o.Log == nil {
		o.Log = io.Discard
	}
	return o
}

func (o Options) has(component string) bool { return slices.Contains(o.Components, component) }
