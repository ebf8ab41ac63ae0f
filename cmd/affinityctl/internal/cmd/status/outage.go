package status

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports which workloads failStatic would cover if the server stopped now.
//
// With failStatic, admission policies in the API server decide about new Pods while the server is down.
// They can admit a Pod in two ways, and the leader publishes the data for both in advance:
//
//   - Selectors: the Pod's own nodeSelector matches one that is published for its namespace.
//   - Replay, with failStaticReplay: the Pod matches a decision that is published for its owner.
//
// A workload is covered if each of its next Pods would be admitted in one of these ways. Otherwise it
// "waits": its new Pods are rejected until the server is back.
//
// checkOutage works in four steps: findMissingPolicy checks that the admission policies are installed, the
// published data is read, the scan predicts the next Pods, and whyWorkloadWaits tests them.

// outageCheck is the name of the check.
const outageCheck = "outage"

// Coverage reports whether a workload could replace all of its Pods while the server is down.
type Coverage struct {
	Object  audit.Object     `json:"object"`
	Covered bool             `json:"covered"`
	Reason  decisions.Reason `json:"reason,omitempty"` // why it is not covered
}

// The reasons that only status reports.
//
//reference:table outage
const (
	// replayOff means that replay is off, or the cluster is too old for it.
	replayOff decisions.Reason = "ReplayOff"

	// noPods means that the workload has no Pod from which a decision could be made.
	noPods decisions.Reason = "NoPods"

	// newJobs means that each run of a CronJob is a new Job, which has no decision.
	newJobs decisions.Reason = "NewJobs"

	// nextPodDiffers means that the running Pods have a decision, but their replacements would not match it.
	nextPodDiffers decisions.Reason = "NextPodDiffers"

	// reservedNodes means that the namespace has no enforce label, and the Pods set `spec.nodeName` or
	// tolerate a taint in `reservedNodes.taints`.
	reservedNodes decisions.Reason = "ReservedNodes"
)

// waitCauses explains each reason. Only those that an admin can remove have a fix.
var waitCauses = map[decisions.Reason]struct{ cause, fix string }{
	decisions.NoOwner:         {cause: "the Pods have no owner"},
	decisions.BinaryAffinity:  {cause: "the Pods use binary affinity"},
	decisions.NodeName:        {cause: "the Pods set spec.nodeName"},
	decisions.Gated:           {cause: "the Pods have scheduling gates"},
	decisions.Exempt:          {cause: "the Pods rely on an exemption"},
	decisions.Denied:          {cause: "the server would deny a copy of the running Pods"},
	decisions.OwnerUnreadable: {cause: "the leader could not read the owners"},
	decisions.NotPublished:    {cause: "the leader has not published a current decision yet"},
	decisions.OverLimit: {
		fmt.Sprintf("the decisions exceed %d KiB for a namespace, %d KiB for a Pod, or %d for an owner", decisions.MaxBytes>>10, decisions.MaxDecisionBytes>>10, decisions.MaxPerOwner),
		"if the namespace is full, move some workloads to another one",
	},
	nextPodDiffers: {cause: "the next Pod may not match the decision for the running ones, because their template has changed or they were changed after injection"},
	reservedNodes: {
		"the Pods set spec.nodeName or tolerate a taint in reservedNodes.taints",
		"if you trust the namespace and it has no injected DaemonSet, label it " + policy.EnforceLabel + "=warn, which admits its Pods unchecked",
	},
	noPods:    {cause: "no running Pod shows which decision to replay"},
	newJobs:   {cause: "each run of a CronJob is a new Job"},
	replayOff: {cause: "decisions are not replayed"},
}

// fallback holds what the admission policies would read during an outage.
type fallback struct {
	policies  *policy.Snapshot
	replays   map[string]*decisions.Spec // by namespace; nil if replay is off
	selectors map[string]string          // by namespace, in the format of review.StaticParameter
}

func (f *fallback) isReplayOff() bool { return f.replays == nil }

// checkOutage compares the next Pods of the active workloads in deny mode with what the leader has published.
// It also fills r.Outage with the result for each of those workloads.
func (r *Report) checkOutage(ctx context.Context, cluster *source.Cluster, server *settings.Settings, st *state.State, scan *audit.Scan) Check {
	if missing := findMissingPolicy(ctx, cluster.Reader, server); missing != "" {
		return failedCheck(outageCheck, Problem, "PolicyMissing", missing+" is missing or disabled, so Pods are not admitted safely while the server is down", restoreAdvice)
	}

	// Read what the leader has published. The replay decisions are useful even without the selectors.
	const publishedData = "what the leader publishes for failStatic"
	configMap := &corev1.ConfigMap{}
	err := cluster.Reader.Get(ctx, client.ObjectKey{Namespace: server.Namespace, Name: server.Name + "-fail-static"}, configMap)
	selectorsForbidden := apierrors.IsForbidden(err)
	canUseReplayAlone := selectorsForbidden && server.FailStaticReplay
	if err != nil && !canUseReplayAlone {
		return outageUnread(publishedData, err)
	}

	published := fallback{policies: st.Policy(), selectors: configMap.Data}
	if server.FailStaticReplay {
		published.replays, err = decisions.List(ctx, cluster.Reader, r.Namespace)
		if err != nil {
			return outageUnread(publishedData, err)
		}
	}

	active := activeInDenyMode(scan.Workloads, published.policies)
	if len(active) == 0 {
		return newCheck(outageCheck, NotChecked, "there is no active workload in deny mode")
	}

	covered := 0
	waiting := map[decisions.Reason][]audit.Object{}
	for _, workload := range active {
		reason := published.whyWorkloadWaits(scan, workload)
		isCovered := reason == ""
		r.Outage = append(r.Outage, Coverage{Object: workload.Object, Covered: isCovered, Reason: reason})
		if isCovered {
			covered++
		} else {
			waiting[reason] = append(waiting[reason], workload.Object)
		}
	}

	c := newCheck(outageCheck, OK, "%d of %s in deny mode could replace their Pods without the server", covered, output.Plural(len(active), "active workload"))
	c.effects = []string{fmt.Sprintf("%d of %s in deny mode could replace their Pods", covered, output.Plural(len(active), "workload"))}
	switch {
	case selectorsForbidden && len(waiting) > 0:
		c.add(Finding{Result: NotChecked, Reason: "Unread", Message: "no permission to read the fail-static selectors, which may cover more workloads"})
	case covered == 0:
		c.add(Finding{Result: Warning, Reason: "NothingCovered", Message: "failStatic covers no workload, so an outage of the server would block all their new Pods"})
	}
	for _, reason := range slices.Sorted(maps.Keys(waiting)) {
		c.add(waitingFinding(reason, waiting[reason]))
	}
	return c
}

// mergeOutageCheck adds the result for one chart value to the outage check, which they all share.
func mergeOutageCheck(checks []Check, part Check) []Check {
	if part.effects == nil {
		part.effects = []string{part.Summary}
	}

	at := slices.IndexFunc(checks, func(c Check) bool { return c.Name == outageCheck })
	if at < 0 {
		at, checks = len(checks), append(checks, Check{Name: outageCheck, Result: OK})
	}

	merged := &checks[at]
	merged.Summary = strings.TrimPrefix(merged.Summary+"; "+part.Summary, "; ")
	merged.effects = append(merged.effects, part.effects...)
	merged.Result = worse(merged.Result, part.Result)
	for _, f := range part.Findings {
		merged.add(f)
	}

	merged.Brief = strings.Join(merged.effects, "; ")
	if merged.Brief != merged.Summary {
		merged.Brief = "without the server: " + merged.Brief
	}
	return checks
}

// describeNamespaces names one namespace, and counts several.
func describeNamespaces(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return output.Plural(len(names), "namespace")
}

// outageUnread returns the outage check for input that could not be read.
func outageUnread(what string, err error) Check {
	if apierrors.IsForbidden(err) {
		return newCheck(outageCheck, NotChecked, "no permission to read %s", what)
	}
	return failedCheck(outageCheck, Unknown, "Unread", err.Error(), "try again")
}

// activeInDenyMode returns the workloads that depend on the server: those in deny mode that are neither
// idle nor node agents.
func activeInDenyMode(workloads []*audit.WorkloadRecord, policies *policy.Snapshot) []*audit.WorkloadRecord {
	return slices.DeleteFunc(slices.Clone(workloads), func(workload *audit.WorkloadRecord) bool {
		namespace, _ := policies.Namespace(workload.Object.Namespace)
		isNodeAgent := slices.ContainsFunc(workload.Standings, func(s *audit.Standing) bool {
			_, verdict := s.Review()
			return verdict.Reason == review.NodeAgent
		})
		return namespace.Mode != policy.Deny || workload.Observed.Idle || isNodeAgent
	})
}

func waitingFinding(reason decisions.Reason, objects []audit.Object) Finding {
	names := output.MapSlice(objects, conclusion.Name)

	f := Finding{
		Result: Note, Reason: string(reason), Object: &objects[0], Fix: waitCauses[reason].fix,
		Message: output.Some(names, audit.Shown) + " would get no new Pods during an outage: " + waitCauses[reason].cause,
	}
	if len(objects) > 1 {
		f.Objects = objects
	}
	if reason == decisions.OverLimit {
		f.Result = Warning
	}
	return f
}

// findMissingPolicy returns an admission policy or binding of failStatic that does not exist or does not deny, or "".
// It assumes that those it cannot read are correct.
func findMissingPolicy(ctx context.Context, reader client.Reader, server *settings.Settings) string {
	type admissionPolicy struct {
		kind, suffix string
		scoped       bool // it has another binding for each way in which platformNamespaces sets deny mode
	}
	policies := []admissionPolicy{{kind: "ValidatingAdmissionPolicy", scoped: true}}
	if server.FailStaticReplay {
		policies = append(policies,
			admissionPolicy{kind: "ValidatingAdmissionPolicy", suffix: "-replay", scoped: true},
			admissionPolicy{kind: "MutatingAdmissionPolicy", suffix: "-replay", scoped: true},
			admissionPolicy{kind: "ValidatingAdmissionPolicy", suffix: "-replay-writer"})
	}

	for _, each := range policies {
		name := server.Name + "-fail-static" + each.suffix
		bindingKind := each.kind + "Binding"
		wanted := []audit.Object{{Kind: each.kind, Name: name}, {Kind: bindingKind, Name: name}}
		if each.scoped && server.Platform.LabelKey != "" && server.Platform.Mode == policy.Deny {
			wanted = append(wanted, audit.Object{Kind: bindingKind, Name: name + "-platform"})
		}
		if each.scoped && server.Platform.AllMode == policy.Deny {
			wanted = append(wanted, audit.Object{Kind: bindingKind, Name: name + "-all"})
		}

		for _, want := range wanted {
			object := &unstructured.Unstructured{}
			object.SetGroupVersionKind(admissionv1.SchemeGroupVersion.WithKind(want.Kind))
			err := reader.Get(ctx, client.ObjectKey{Name: want.Name}, object)

			// Only the binding of a validating policy has validationActions. After a failed Get, the object has none.
			actions, hasActions, _ := unstructured.NestedStringSlice(object.Object, "spec", "validationActions")
			isDisabled := hasActions && !slices.Contains(actions, string(admissionv1.Deny))
			if apierrors.IsNotFound(err) || isDisabled {
				return want.Kind + " " + want.Name
			}
		}
	}
	return ""
}

// whyWorkloadWaits returns why some Pod of a workload could not be replaced, or "". The first loop
// finds the reasons that need no replacement Pod. The second checks the replacement of each running Pod.
func (f *fallback) whyWorkloadWaits(scan *audit.Scan, workload *audit.WorkloadRecord) decisions.Reason {
	for _, standing := range workload.Standings {
		request, _ := standing.Review()
		isRunningPod := request.Template == nil
		switch {
		case len(request.Pod.Spec.SchedulingGates) > 0:
			return decisions.Gated
		case isRunningPod: // its replacement is checked below
		case request.Pod.Spec.NodeName != "":
			return decisions.NodeName
		case f.selectorsAdmit(corePod(request.Namespace, &request.Pod)): // it needs no replayed decision

		// From here on the template needs a replayed decision. Decisions are made from existing Pods and
		// stored by the UID of their owner, so there is none for a future Job or for a workload without Pods.
		case standing.Object.Kind == "CronJob":
			return newJobs
		case workload.Observed.Pods == 0:
			return noPods
		}
	}

	var last *review.Request
	for _, standing := range workload.Standings {
		request, _ := standing.Review()
		if request.Template != nil || request == last { // similar Pods share a request
			continue
		}
		last = request

		if reason := f.whyPodWaits(scan, standing); reason != "" {
			return reason
		}
	}
	return ""
}

// whyPodWaits returns why the replacement of a Pod would not be admitted, or "". It first rules out the Pods
// that cannot be covered at all, then tries the selectors, and then the replayed decisions.
func (f *fallback) whyPodWaits(scan *audit.Scan, pod *audit.Standing) decisions.Reason {
	// A sample holds the fields of a running Pod from which the leader makes a decision. A Pod that no decision
	// can cover, such as one without an owner, has none.
	running, _ := pod.Review()
	sample, reason := decisions.NewSample(&running.Pod)
	if sample == nil {
		return reason
	}

	next, certain := scan.Replacement(pod)
	current, _ := f.policies.Namespace(running.Namespace)
	spec := f.replays[running.Namespace]
	switch {
	case !certain:
		return nextPodDiffers
	case next.Spec.NodeName != "":
		return decisions.NodeName
	case len(next.Spec.SchedulingGates) > 0:
		return decisions.Gated
	case metav1.HasAnnotation(next.ObjectMeta, binaryaffinity.Annotation):
		return decisions.BinaryAffinity
	case f.selectorsAdmit(next):
		return ""
	case f.isReplayOff():
		return replayOff
	case spec == nil || spec.Settings != decisions.SettingsOf(current): // the namespace's settings have changed since
		return decisions.NotPublished
	case spec.Replays(next):
		return ""
	}

	// No decision matches the next Pod. Lookup says why the running Pod has no decision either. If it
	// has one, the two Pods must differ.
	return cmp.Or(spec.Lookup(sample), nextPodDiffers)
}

// selectorsAdmit reports whether the fail-static policy would admit a new Pod.
func (f *fallback) selectorsAdmit(pod *corev1.Pod) bool {
	// An entry has the form "SELECTOR|SELECTOR;TAINT KEYS;NAMESPACE ANNOTATIONS". If building it again from the
	// current policy gives another text, the entry is out of date and covers nothing. Selectors do not
	// cover a namespace with injection either, because its Pods need the mutating webhook.
	entry, found := f.selectors[pod.Namespace]
	selectors, _, _ := strings.Cut(entry, ";")
	current, _ := f.policies.Namespace(pod.Namespace)
	if !found || current.Inject || entry != review.StaticParameter(f.policies, pod.Namespace, selectors) {
		return false
	}

	// The selectors do not cover a Pod that names a release in another namespace, names its own class, or
	// uses binary affinity.
	releaseNamespace, namesOne := pod.Labels[lineage.LabelFluxNamespace]
	namesOtherNamespace := namesOne && releaseNamespace != pod.Namespace
	hasClassAnnotation := pod.Annotations[policy.ClassAnnotation] != ""
	if namesOtherNamespace || hasClassAnnotation || metav1.HasAnnotation(pod.ObjectMeta, binaryaffinity.Annotation) {
		return false
	}

	// The Pod must not tolerate the taint of a class that is reserved for other namespaces. A toleration
	// without a key matches every taint key.
	for _, key := range review.ReservedTaintKeys(f.policies, pod.Namespace) {
		if slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == "" || t.Key == key }) {
			return false
		}
	}

	return slices.ContainsFunc(strings.Split(selectors, "|"), func(text string) bool {
		selector, err := labels.Parse(text)
		return err == nil && selector.Matches(labels.Set(pod.Spec.NodeSelector))
	})
}

// corePod returns a Pod with the fields that the fail-static policies compare. It shares memory with its argument.
func corePod(namespace string, from *review.Pod) *corev1.Pod {
	pod := &corev1.Pod{Spec: from.Spec.PodSpec()}
	pod.Namespace = namespace
	pod.Labels = from.Metadata.Labels
	pod.Annotations = from.Metadata.Annotations
	pod.OwnerReferences = from.Metadata.OwnerReferences

	pod.Spec.NodeName = from.Spec.NodeName
	pod.Spec.SchedulingGates = from.Spec.SchedulingGates
	pod.Spec.Tolerations = from.Spec.Tolerations
	pod.Spec.TopologySpreadConstraints = from.Spec.TopologySpreadConstraints
	if from.Spec.RuntimeClassName != "" {
		pod.Spec.RuntimeClassName = &from.Spec.RuntimeClassName
	}
	return pod
}
