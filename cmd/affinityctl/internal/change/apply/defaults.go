package apply

import (
	"cmp"
	"maps"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// setDefaults fills in what the API server adds to the built-in kinds that can affect placement, other than workloads.
// No library exports these rules. They follow the files pkg/apis/GROUP/v1/defaults.go of k8s.io/kubernetes. If a
// default is missing here, an unchanged object counts as changed.
func setDefaults(typed runtime.Object) {
	switch o := typed.(type) {
	case *corev1.LimitRange:
		for i := range o.Spec.Limits {
			setLimitDefaults(&o.Spec.Limits[i])
		}
	case *corev1.PersistentVolume:
		setVolumeDefaults(&o.Spec)
	case *corev1.Secret:
		setSecretDefaults(o)
	case *schedulingv1.PriorityClass:
		setDefault(&o.PreemptionPolicy, corev1.PreemptLowerPriority)
	case *storagev1.StorageClass:
		setDefault(&o.ReclaimPolicy, corev1.PersistentVolumeReclaimDelete)
		setDefault(&o.VolumeBindingMode, storagev1.VolumeBindingImmediate)
	case *storagev1.CSIDriver:
		setDriverDefaults(&o.Spec)
	case *resourcev1.ResourceClaim:
		setDeviceDefaults(o.Spec.Devices.Requests)
	case *resourcev1.ResourceClaimTemplate:
		setDeviceDefaults(o.Spec.Spec.Devices.Requests)
	case *admissionv1.MutatingWebhookConfiguration:
		for i := range o.Webhooks {
			w := &o.Webhooks[i]
			setWebhookDefaults(&w.ClientConfig, w.Rules, &w.FailurePolicy, &w.MatchPolicy, &w.TimeoutSeconds, &w.NamespaceSelector, &w.ObjectSelector)
			setDefault(&w.ReinvocationPolicy, admissionv1.NeverReinvocationPolicy)
		}
	case *admissionv1.ValidatingWebhookConfiguration:
		for i := range o.Webhooks {
			w := &o.Webhooks[i]
			setWebhookDefaults(&w.ClientConfig, w.Rules, &w.FailurePolicy, &w.MatchPolicy, &w.TimeoutSeconds, &w.NamespaceSelector, &w.ObjectSelector)
		}
	case *admissionv1.ValidatingAdmissionPolicy:
		setDefault(&o.Spec.FailurePolicy, admissionv1.Fail)
		setMatchDefaults(o.Spec.MatchConstraints)
	case *admissionv1.ValidatingAdmissionPolicyBinding:
		setMatchDefaults(o.Spec.MatchResources)
	case *admissionv1.MutatingAdmissionPolicy:
		setDefault(&o.Spec.FailurePolicy, admissionv1.Fail)
		setMatchDefaults(o.Spec.MatchConstraints)
	case *admissionv1.MutatingAdmissionPolicyBinding:
		setMatchDefaults(o.Spec.MatchResources)
	}
}

func setDefault[T any](field **T, value T) {
	if *field == nil {
		*field = &value
	}
}

func setLimitDefaults(item *corev1.LimitRangeItem) {
	if item.Type != corev1.LimitTypeContainer {
		return
	}
	// A missing default limit is the maximum. A missing default request is the default limit, or else the minimum.
	item.Default = overlay(item.Max, item.Default)
	item.DefaultRequest = overlay(item.Min, item.Default, item.DefaultRequest)
}

// overlay merges resource lists. A later list takes precedence.
func overlay(lists ...corev1.ResourceList) corev1.ResourceList {
	merged := corev1.ResourceList{}
	for _, list := range lists {
		maps.Copy(merged, list)
	}
	return merged
}

func setVolumeDefaults(spec *corev1.PersistentVolumeSpec) {
	spec.PersistentVolumeReclaimPolicy = cmp.Or(spec.PersistentVolumeReclaimPolicy, corev1.PersistentVolumeReclaimRetain)
	setDefault(&spec.VolumeMode, corev1.PersistentVolumeFilesystem)
	if spec.HostPath != nil {
		setDefault(&spec.HostPath.Type, corev1.HostPathUnset)
	}
}

func setSecretDefaults(secret *corev1.Secret) {
	secret.Type = cmp.Or(secret.Type, corev1.SecretTypeOpaque)

	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, value := range secret.StringData {
		secret.Data[key] = []byte(value)
	}
	secret.StringData = nil
}

func setDriverDefaults(spec *storagev1.CSIDriverSpec) {
	setDefault(&spec.AttachRequired, true)
	setDefault(&spec.PodInfoOnMount, false)
	setDefault(&spec.StorageCapacity, false)
	setDefault(&spec.RequiresRepublish, false)
	setDefault(&spec.SELinuxMount, false)
	setDefault(&spec.PreventPodSchedulingIfMissing, false)
	setDefault(&spec.FSGroupPolicy, storagev1.ReadWriteOnceWithFSTypeFSGroupPolicy)
	if len(spec.VolumeLifecycleModes) == 0 {
		spec.VolumeLifecycleModes = []storagev1.VolumeLifecycleMode{storagev1.VolumeLifecyclePersistent}
	}
}

func setDeviceDefaults(requests []resourcev1.DeviceRequest) {
	complete := func(mode *resourcev1.DeviceAllocationMode, count *int64, tolerations []resourcev1.DeviceToleration) {
		*mode = cmp.Or(*mode, resourcev1.DeviceAllocationModeExactCount)
		if *mode == resourcev1.DeviceAllocationModeExactCount {
			*count = cmp.Or(*count, 1)
		}
		for i := range tolerations {
			tolerations[i].Operator = cmp.Or(tolerations[i].Operator, resourcev1.DeviceTolerationOpEqual)
		}
	}

	// request is a copy, but Exactly is a pointer and FirstAvailable a slice, so this changes the original.
	for _, request := range requests {
		if exact := request.Exactly; exact != nil {
			complete(&exact.AllocationMode, &exact.Count, exact.Tolerations)
		}
		for i := range request.FirstAvailable {
			option := &request.FirstAvailable[i]
			complete(&option.AllocationMode, &option.Count, option.Tolerations)
		}
	}
}

// setWebhookDefaults takes single fields, because mutating and validating webhooks share no type.
func setWebhookDefaults(client *admissionv1.WebhookClientConfig, rules []admissionv1.RuleWithOperations,
	failure **admissionv1.FailurePolicyType, match **admissionv1.MatchPolicyType, timeout **int32, selectors ...**metav1.LabelSelector,
) {
	setDefault(failure, admissionv1.Fail)
	setDefault(match, admissionv1.Equivalent)
	setDefault(timeout, 10)
	for _, selector := range selectors {
		setDefault(selector, metav1.LabelSelector{})
	}

	if client.Service != nil {
		setDefault(&client.Service.Port, 443)
	}
	for i := range rules {
		setDefault(&rules[i].Scope, admissionv1.AllScopes)
	}
}

func setMatchDefaults(match *admissionv1.MatchResources) {
	if match == nil {
		return
	}
	setDefault(&match.MatchPolicy, admissionv1.Equivalent)
	setDefault(&match.NamespaceSelector, metav1.LabelSelector{})
	setDefault(&match.ObjectSelector, metav1.LabelSelector{})

	for _, rules := range [][]admissionv1.NamedRuleWithOperations{match.ResourceRules, match.ExcludeResourceRules} {
		for i := range rules {
			setDefault(&rules[i].Scope, admissionv1.AllScopes)
		}
	}
}
