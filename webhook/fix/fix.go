// Package fix describes the changes that resolve a problem. Verdicts, the findings of a scan and the
// CLI's own findings carry the same type, so every message and report offers the same advice. Order decides which
// fix comes first, and order.go says why.
package fix

// Fix is one change that resolves a problem. A Fix can come from a verdict, which sees only one Pod or template, or
// from a scan, which sees all Pods of a workload and can simulate the change.
//
// A Command that edits the cluster is safe to run without review, because a scan has tried the change on every Pod
// that it affects. Any other Command only shows the effect of the change, or more about the problem.
type Fix struct {
	Kind  Kind  `json:"kind"`
	Actor Actor `json:"actor"`
	// Text is the change as an imperative phrase. In JSON, it is one line with all of the Wording, and may end with what the
	// change would cost, such as stopping running Pods. It does not repeat Command.
	Text    string `json:"text"`
	Wording `json:"-"`
	// Command is a shell command that makes the change, or that checks it.
	Command string `json:"command,omitempty"`
	// Object is the object to edit, and Field the path in it, such as spec.template.spec.nodeSelector.
	Object Object `json:"object,omitzero"`
	Field  string `json:"field,omitempty"`
	// ClassPlace is set if the fix names a class in an annotation. It says in words which annotation that is, because Field
	// is only the path of the map.
	ClassPlace string `json:"-"`
	// SelectsNodes is set if the fix chooses a class by copying its selector, instead of naming it.
	SelectsNodes bool `json:"-"`
	// Patch is the edit as a JSON merge patch of Object. A Pod or a Job must be created again with it.
	// A patch from a verdict is untested, and is meant for a manifest. For a workload in a cluster, a scan sets Patch
	// only if a simulation shows that all Pods of the workload would run with it.
	Patch string `json:"patch,omitempty"`
	// Manifest is the JSON of an object that the fix creates. It is untested, and a person must review it.
	Manifest string `json:"manifest,omitempty"`
	// LeavesClass is set if the change takes a workload out of a class that it may use, whether named or default.
	LeavesClass bool `json:"-"`
	// DropsPlatform is set if the change removes a node constraint without which the program may not run.
	DropsPlatform bool `json:"-"`
}

// Object identifies the object to change.
type Object struct {
	Group     string `json:"group,omitempty"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
}

// Actor says who can make a change.
type Actor string

// The actors.
const (
	User  Actor = "user"  // anyone who may edit the workload
	Admin Actor = "admin" // anyone who may edit namespaces, nodes, classes, exemptions or the chart
)
