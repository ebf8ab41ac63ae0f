package status

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports which workloads failStatic would cover if the server stopped now.

// Coverage reports whether a workload could replace all of its Pods while the server is down.
type Coverage struct {
	Object  audit.Object     `json:"object"`
	Covered bool             `json:"covered"`
	Reason  decisions.Reason `json:"reason,omitempty"` // why it is not covered
}

// The reasons that only status reports.
const (
	replayOff decisions.Reason = "ReplayOff"
	noPods    decisions.Reason = "NoPods"
	newJobs   decisions.Reason = "NewJobs"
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
	noPods:    {cause: "no running Pod shows which decision to replay"},
	newJobs:   {cause: "each run of a CronJob is a new Job"},
	replayOff: {"decisions are not replayed", "set the chart value failStaticReplay to true, which needs Kubernetes 1.36 or later"},
}

// fallback holds what the admission policies would read during an outage.
type fallback struct {
	policies  *policy.Snapshot
	replays   map[string]*decisions.Spec // by namespace; nil if replay is off
	selectors map[string]string          // by namespace, in the format of review.StaticParameter
}

// checkOutage compares the active workloads in deny mode with what the leader has published.
func (r *Report) checkOutage(ctx context.Context, reader client.Reader, server *settings.Settings, policies *policy.Snapshot, scan *audit.Scan) Check {
	const name = "outage"
	if missing := findMissingPolicy(ctx, reader, server); missing != "" {
		return failedCheck(name, Problem, "PolicyMissing", missing+" is missing or disabled, so Pods are not admitted safely while the server is down", reinstallAdvice)
	}
	f, configMap := fallback{policies: policies}, &corev1.ConfigMap{}
	err := reader.Get(ctx, client.ObjectKey{Namespace: server.Namespace, Name: server.Name + "-fail-static"}, configMap)
	f.selectors = configMap.Data
	selectorsForbidden := apierrors.IsForbidden(err)
	if server.FailStaticReplay && (err == nil || selectorsForbidden) {
		f.replays, err = decisions.List(ctx, reader, r.Namespace)
	}
	switch {
	case apierrors.IsForbidden(err):
		return newCheck(name, NotChecked, "no permission to read what the leader publishes for failStatic")
	case err != nil:
		return failedCheck(name, Unknown, "Unread", err.Error(), "try again")
	}

	covered, waiting := 0, map[decisions.Reason][]audit.Object{}
	for _, workload := range scan.Workloads {
		if namespace, _ := policies.Namespace(workload.Object.Namespace); namespace.Mode != policy.Deny || workload.Observed.Idle {
			continue
		}
		reason := f.whyWorkloadWaits(workload)
		if r.Outage = append(r.Outage, Coverage{Object: workload.Object, Covered: reason == "", Reason: reason}); reason == "" {
			covered++
		} else {
			waiting[reason] = append(waiting[reason], workload.Object)
		}
	}
	c := newCheck(name, OK, "%d of %s in deny mode could replace their Pods without the server", covered, output.Plural(len(r.Outage), "active workload"))
	if selectorsForbidden && len(waiting) > 0 {
		c.add(Finding{Result: NotChecked, Reason: "Unread", Message: "no permission to read the fail-static selectors, which may cover more workloads"})
	}
	for _, reason := range slices.Sorted(maps.Keys(waiting)) {
		c.add(waitingFinding(reason, waiting[reason]))
	}
	return c
}

func waitingFinding(reason decisions.Reason, objects []audit.Object) Finding {
	names := make([]string, len(objects))
	for i, object := range objects {
		names[i] = object.Kind + " " + object.Namespace + "/" + object.Name
	}
	f := Finding{
		Result: Note, Reason: string(reason), Object: &objects[0], Fix: waitCauses[reason].fix,
		Message: bounded.JoinTruncated(names, audit.Shown, len(names)) + " would wait during an outage: " + waitCauses[reason].cause,
	}
	if len(objects) > 1 {
		f.Objects = objects
	}
	if reason == decisions.OverLimit {
		f.Result = Warning
	}
	return f
}

// findMissingPolicy names a policy or binding that is known not to exist or not to deny, or returns "".
func findMissingPolicy(ctx context.Context, reader client.Reader, server *settings.Settings) string {
	type admissionPolicy struct {
		kind, suffix string
		scoped       bool // it has a second binding for the platform's namespaces
	}
	policies := []admissionPolicy{{"Validating", "", true}}
	if server.FailStaticReplay {
		policies = append(policies, []admissionPolicy{{"Validating", "-replay", true}, {"Mutating", "-replay", true}, {"Validating", "-replay-writer", false}}...)
	}
	for _, each := range policies {
		kind, name := each.kind+"AdmissionPolicy", server.Name+"-fail-static"+each.suffix
		wanted := []audit.Object{{Kind: kind, Name: name}, {Kind: kind + "Binding", Name: name}}
		if each.scoped && server.Platform.LabelKey != "" && server.Platform.Mode == policy.Deny {
			wanted = append(wanted, audit.Object{Kind: kind + "Binding", Name: name + "-platform"})
		}
		for _, want := range wanted {
			object := &unstructured.Unstructured{}
			object.SetGroupVersionKind(admissionv1.SchemeGroupVersion.WithKind(want.Kind))
			err := reader.Get(ctx, client.ObjectKey{Name: want.Name}, object)
			actions, validates, _ := unstructured.NestedStringSlice(object.Object, "spec", "validationActions")
			if apierrors.IsNotFound(err) || validates && !slices.Contains(actions, string(admissionv1.Deny)) {
				return want.Kind + " " + want.Name
			}
		}
	}
	return ""
}

// whyWorkloadWaits returns why some Pod of a workload could not be replaced, or "".
func (f *fallback) whyWorkloadWaits(workload *audit.WorkloadRecord) decisions.Reason {
	var last *review.Request
	for _, standing := range workload.Standings {
		switch request, _ := standing.Review(); {
		case request == last: // similar Pods share a request
		case len(request.Pod.Spec.SchedulingGates) > 0:
			return decisions.Gated
		case request.Template == nil:
			if reason := f.whyPodWaits(request.Namespace, &request.Pod); reason != "" {
				return reason
			}
			last = request
		case request.Pod.Spec.NodeName != "":
			return decisions.NodeName
		case f.selectorsAdmit(request.Namespace, &request.Pod):
		case standing.Object.Kind == "CronJob":
			return newJobs
		case workload.Observed.Pods == 0:
			return noPods
		}
	}
	return ""
}

func (f *fallback) whyPodWaits(namespace string, pod *review.Pod) decisions.Reason {
	sample, reason := decisions.NewSample(pod)
	current, _ := f.policies.Namespace(namespace)
	switch spec := f.replays[namespace]; {
	case sample == nil:
		return reason
	case f.selectorsAdmit(namespace, pod):
		return ""
	case f.replays == nil:
		return replayOff
	case spec == nil || spec.Settings != decisions.SettingsOf(current):
		return decisions.NotPublished
	default:
		return spec.Lookup(sample)
	}
}

// selectorsAdmit reports whether the fail-static policy would admit the Pod without its injection.
func (f *fallback) selectorsAdmit(namespace string, stored *review.Pod) bool {
	entry, found := f.selectors[namespace]
	selectors, _, _ := strings.Cut(entry, ";")
	releaseNamespace, namesOne := stored.Metadata.Labels[lineage.LabelFluxNamespace]
	_, binary := stored.Metadata.Annotations[binaryaffinity.Annotation]
	if current, _ := f.policies.Namespace(namespace); !found || binary || current.Inject || entry != review.StaticParameter(f.policies, namespace, selectors) ||
		stored.Metadata.Annotations[policy.ClassAnnotation] != "" || namesOne && releaseNamespace != namespace {
		return false
	}
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: stored.Spec.NodeSelector, Tolerations: stored.Spec.Tolerations}}
	affinityclass.RecordedInjection(stored.Metadata.Annotations).Revert(pod)
	for _, key := range review.ReservedTaintKeys(f.policies, namespace) {
		if slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == "" || t.Key == key }) {
			return false
		}
	}
	return slices.ContainsFunc(strings.Split(selectors, "|"), func(text string) bool {
		selector, err := labels.Parse(text)
		return err == nil && selector.Matches(labels.Set(pod.Spec.NodeSelector))
	})
}
