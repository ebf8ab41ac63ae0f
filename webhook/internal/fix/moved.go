// Package fix forwards to webhook/fix and webhook/internal/fixbuilder until its callers import those.
package fix

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// The moved types.
type (
	Fix      = fix.Fix
	Object   = fix.Object
	Actor    = fix.Actor
	Kind     = fix.Kind
	Workload = fixbuilder.Workload
)

// The moved functions.
var (
	MergePatch    = fix.MergePatch
	CreateCommand = fix.CreateCommand
	Sequence      = fixbuilder.Sequence
	Devices       = fixbuilder.Devices
	DevicesOf     = fixbuilder.DevicesOf
	DeployerOf    = fixbuilder.DeployerOf
)

// The moved constants.
const (
	User               = fix.User
	Admin              = fix.Admin
	NameClass          = fix.NameClass
	EnableInjection    = fix.EnableInjection
	DeliverToPods      = fix.DeliverToPods
	AddConstraints     = fix.AddConstraints
	RemoveConstraint   = fix.RemoveConstraint
	RemoveToleration   = fix.RemoveToleration
	AllowClass         = fix.AllowClass
	Recreate           = fix.Recreate
	TaintNodes         = fix.TaintNodes
	CorrectKey         = fix.CorrectKey
	Correct            = fix.Correct
	Retry              = fix.Retry
	CreateClass        = fix.CreateClass
	ChangeQueue        = fix.ChangeQueue
	SeparateNamespace  = fix.SeparateNamespace
	Exempt             = fix.Exempt
	ScopeExemption     = fix.ScopeExemption
	AddToleration      = fix.AddToleration
	TolerateInClass    = fix.TolerateInClass
	RelaxSpread        = fix.RelaxSpread
	Uncordon           = fix.Uncordon
	Govern             = fix.Govern
	AddNodes           = fix.AddNodes
	MoveData           = fix.MoveData
	Inspect            = fix.Inspect
	RepairInstallation = fix.RepairInstallation
)
