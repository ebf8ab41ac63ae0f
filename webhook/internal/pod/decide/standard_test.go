package decide_test

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

var (
	missingOwner   = lineage.Broken{}
	forbiddenOwner = lineage.Unknown{Lasting: true, Err: apierrors.NewForbidden(schema.GroupResource{}, "db", errTimeout)}
	slowOwner      = lineage.Unknown{Err: errTimeout}
)

// runStandard runs the cases in standard mode. The server's requests have the mode warn, and those of the CLI standard.
func (cases podCases) runStandard(t *testing.T) {
	for _, requested := range []policy.Mode{policy.Warn, policy.Standard} {
		for name, tt := range cases {
			tt.pod.mode, tt.pod.namespaceMode, tt.pod.unlabelled = requested, policy.Standard, true
			t.Run(string(requested)+"/"+name, func(t *testing.T) { expect(t, decide.Pod(tt.pod.describe(t)), tt.want) })
		}
	}
}

func warned(reason verdict.Reason, rules ...decide.Rule) result {
	return waived(verdict.Warned, reason, decide.WarnAction, rules...)
}

func unevaluated(reason verdict.Reason, rules ...decide.Rule) result {
	return waived(verdict.Warned, reason, decide.ModeNotEnforced, rules...)
}

func TestStandard_DeniesPodThatMissesItsClass(t *testing.T) {
	contradicts := denied(verdict.ContractBroken, decide.OutsideClass)
	podCases{
		"satisfied":                       {pod{class: "dc1", zone: "dc1"}, admitted(verdict.Allowed, verdict.ContractKept)},
		"missing":                         {pod{class: "dc9"}, denied(verdict.ClassNotFound)},
		"malformed":                       {pod{class: "DC 1"}, denied(verdict.ClassMalformed)},
		"invalid":                         {pod{class: "invalid"}, denied(verdict.ClassInvalid)},
		"contradicted":                    {pod{class: "dc1", zone: "dc2"}, contradicts},
		"not injected":                    {pod{class: "dc1", noInjection: true}, contradicts},
		"reserved for others":             {pod{class: "gpu"}, denied(verdict.ClassReserved, decide.ReservedClass)},
		"of its release":                  {pod{owners: inRelease("dc1", ""), zone: "dc2"}, contradicts},
		"of its Namespace":                {pod{defaultClass: "dc1", zone: "dc2"}, contradicts},
		"missing default":                 {pod{defaultClass: "dc9"}, denied(verdict.ClassNotFound)},
		"in a template":                   {pod{template: "Deployment", class: "dc9"}, denied(verdict.ClassNotFound)},
		"not allowed, on an allowed node": {pod{allowed: "dc1", class: "dc2", zone: "dc1"}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"behind a scheduling gate": {
			pod{class: "dc1", zone: "dc2", gated: true}, waived(verdict.Allowed, verdict.Gated, decide.StillGated, decide.OutsideClass)},
	}.runStandard(t)
}

func TestStandard_DeniesPodThatCouldLeaveAllowedClasses(t *testing.T) {
	mirror := map[string]string{lineage.AnnotationMirrorPod: "x"}
	podCases{
		"inside":                     {pod{allowed: "dc1", zone: "dc1"}, admitted(verdict.Allowed, verdict.FenceKept)},
		"unconstrained":              {pod{allowed: "dc1"}, denied(verdict.FenceBroken, decide.OutsideAllowed)},
		"mirror annotation":          {pod{allowed: "dc1", zone: "dc1", annotations: mirror}, denied(verdict.FenceBroken, decide.MirrorAnnotation)},
		"its class only warns":       {pod{allowed: "warned", class: "warned"}, denied(verdict.FenceBroken, decide.OutsideAllowed, decide.OutsideClass)},
		"its class is not known yet": {pod{allowed: "dc1", owners: inAwaitingRelease()}, unknown(verdict.ClassAwaited)},
		"a node that a class chose":  {pod{allowed: "by-name", class: "by-name", affinityNode: "future"}, admitted(verdict.Allowed, verdict.ContractKept)},
	}.runStandard(t)
}

func TestStandard_OnlyAnnotationBindsPodForOneNode(t *testing.T) {
	podCases{
		"outside the default":              {pod{defaultClass: "dc1", node: "n2"}, warned(verdict.ContractBroken, decide.WrongNode)},
		"outside the default, by affinity": {pod{defaultClass: "dc1", affinityNode: "n2"}, warned(verdict.ContractBroken, decide.WrongNode)},
		"the default is missing":           {pod{defaultClass: "dc9", node: "n2"}, unevaluated(verdict.ClassNotFound)},
		"DaemonSet outside a release's class": {
			pod{template: "DaemonSet", owners: inRelease("dc1", ""), zone: "dc2"}, warned(verdict.ContractBroken, decide.OutsideClass)},
		"outside the default, and allowed":    {pod{allowed: "dc1,dc2", defaultClass: "dc1", node: "n2"}, warned(verdict.FenceBroken, decide.WrongNode)},
		"the default is missing, and allowed": {pod{allowed: "dc2,dc9", defaultClass: "dc9", node: "n2"}, unevaluated(verdict.ClassNotFound)},

		"outside the allowed classes":             {pod{allowed: "dc1", node: "n2"}, denied(verdict.FenceBroken, decide.WrongNode)},
		"the default is missing, and not allowed": {pod{allowed: "dc1,dc9", defaultClass: "dc9", node: "n2"}, denied(verdict.ClassNotFound)},
		"outside the class that it names":         {pod{class: "dc1", node: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"DaemonSet that names a missing class":    {pod{template: "DaemonSet", class: "dc9"}, denied(verdict.ClassNotFound)},
	}.runStandard(t)
}

func TestStandard_UnresolvedOwnerBlocksNoPodThatNamesNothing(t *testing.T) {
	podCases{
		"missing":                 {pod{owners: missingOwner}, unevaluated(verdict.OwnerBroken)},
		"forbidden":               {pod{owners: forbiddenOwner}, unevaluated(verdict.OwnerForbidden)},
		"contradicts the default": {pod{owners: forbiddenOwner, defaultClass: "dc1", zone: "dc2"}, unevaluated(verdict.OwnerForbidden)},
		"contradicts the default, and is allowed": {
			pod{owners: forbiddenOwner, allowed: "dc1,dc2", defaultClass: "dc1", zone: "dc2"}, unevaluated(verdict.OwnerForbidden)},
		"satisfies the class that it names": {pod{owners: forbiddenOwner, class: "dc1", zone: "dc1"}, unevaluated(verdict.OwnerForbidden)},

		"could leave the allowed classes":       {pod{owners: missingOwner, allowed: "dc1"}, denied(verdict.FenceBroken, decide.OutsideAllowed)},
		"could leave them, and is not read yet": {pod{owners: slowOwner, allowed: "dc1"}, unknown(verdict.OwnerUnreadable)},
		"names a missing class":                 {pod{owners: forbiddenOwner, class: "dc9"}, denied(verdict.ClassNotFound)},
		"contradicts the class that it names":   {pod{owners: slowOwner, class: "dc1", zone: "dc2"}, denied(verdict.ContractBroken, decide.OutsideClass)},
	}.runStandard(t)
}

func TestStandard_LenientClassesAndWaivers(t *testing.T) {
	podCases{
		"class that warns":         {pod{class: "warned", zone: "dc2"}, warned(verdict.ContractBroken, decide.OutsideClass)},
		"class that warns, pinned": {pod{class: "warned", node: "g1"}, warned(verdict.ContractBroken, decide.WrongNode)},
		"class that warns, and tolerates a reserved taint": {
			pod{class: "warned", tolerant: true}, warned(verdict.ClassReserved, decide.ReservedTaint, decide.OutsideClass)},
		"class that audits":            {pod{class: "audited", zone: "dc2"}, waived(verdict.Allowed, verdict.ContractBroken, decide.AuditAction, decide.OutsideClass)},
		"the cluster's default":        {pod{clusterDefault: "dc1", zone: "dc2"}, admitted(verdict.NotGoverned, verdict.NoRelease)},
		"only reaches reserved nodes":  {pod{tolerant: true}, warned(verdict.ClassReserved, decide.ReservedTaint)},
		"node agent":                   {pod{template: "DaemonSet", host: true, class: "dc9"}, unevaluated(verdict.ClassNotFound)},
		"exempt":                       {pod{exempt: true, class: "dc1", zone: "dc2"}, waived(verdict.Allowed, verdict.Exempt, decide.Exempted, decide.OutsideClass)},
		"exempt, with a missing class": {pod{exempt: true, class: "dc9"}, unevaluated(verdict.ClassNotFound)},
		"exempt, but gated":            {pod{exempt: true, gated: true, class: "dc9"}, denied(verdict.ClassNotFound)},
	}.runStandard(t)
}

func TestStandard_FailedRead(t *testing.T) {
	podCases{
		"of the policy":            {pod{class: "dc1", policyErr: errTimeout}, unevaluated(verdict.ClassUnreadable)},
		"of an owner":              {pod{owners: slowOwner, defaultClass: "dc1"}, unevaluated(verdict.OwnerUnreadable)},
		"of the node":              {pod{class: "dc1", node: "n1", nodeErr: errTimeout}, unevaluated(verdict.ClassUnreadable, decide.WrongNode)},
		"of the class's ConfigMap": {pod{owners: inAwaitingRelease()}, unevaluated(verdict.ClassAwaited)},

		"that confirms a denial":                   {pod{class: "dc1", policyErr: errTimeout, confirms: true}, unknown(verdict.ClassUnreadable)},
		"of a forbidden owner, which is no outage": {pod{owners: forbiddenOwner, confirms: true}, unevaluated(verdict.OwnerForbidden)},
		"none, and the denial is lifted":           {pod{tolerant: true, confirms: true}, warned(verdict.ClassReserved, decide.ReservedTaint)},
	}.runStandard(t)
}

func TestStandard_DoesNotApplyUnderLabel(t *testing.T) {
	tolerated := unevaluated(verdict.ClassNotFound)
	podCases{
		"warn":                    {pod{class: "dc9", mode: policy.Warn, namespaceMode: policy.Warn}, tolerated},
		"warn by a chart value":   {pod{class: "dc9", mode: policy.Warn, namespaceMode: policy.Warn, unlabelled: true}, tolerated},
		"an assumed label":        {pod{class: "dc9", mode: policy.Warn, namespaceMode: policy.Standard}, tolerated},
		"audit, before the cache": {pod{class: "dc9", mode: policy.Audit, namespaceMode: policy.Standard, unlabelled: true}, tolerated},
		"deny, before the cache": {
			pod{mode: policy.Deny, namespaceMode: policy.Standard, unlabelled: true, defaultClass: "dc1", node: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
	}.run(t)
}
