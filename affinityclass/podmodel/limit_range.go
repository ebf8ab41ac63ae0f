package podmodel

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"
)

// This file models the LimitRanger admission plugin of Kubernetes v1.37 (plugin/pkg/admission/limitranger).

// maxLimitRangeWork limits the number of containers times the entries of all LimitRanges. A tenant
// chooses both, and every default is copied into every container.
const maxLimitRangeWork = 2048

// isTooLarge reports whether applying the LimitRanges to the Pod would exceed maxLimitRangeWork.
func isTooLarge(spec *corev1.PodSpec, ranges []*corev1.LimitRange) bool {
	entries := len(ranges)
	for _, limitRange := range ranges {
		for i := range limitRange.Spec.Limits {
			item := &limitRange.Spec.Limits[i]
			entries += 1 + len(item.Default) + len(item.DefaultRequest) + len(item.Max) + len(item.Min) + len(item.MaxLimitRequestRatio)
		}
	}
	return entries*(len(spec.Containers)+len(spec.InitContainers)) > maxLimitRangeWork
}

// applyLimitRanges gives each container the default requests and limits that it lacks. It returns a
// note for each LimitRange that added a request.
func applyLimitRanges(spec *corev1.PodSpec, ranges []*corev1.LimitRange) (notes []string) {
	for _, limitRange := range ranges {
		defaults := containerDefaults(limitRange)
		added := map[string]bool{} // as name=amount
		for _, c := range allContainers(spec) {
			for name, amount := range defaults.Requests {
				if _, set := c.Resources.Requests[name]; !set {
					added[string(name)+"="+amount.String()] = true
				}
			}
			c.Resources.Requests = withDefaults(c.Resources.Requests, defaults.Requests)
			c.Resources.Limits = withDefaults(c.Resources.Limits, defaults.Limits)
		}

		if len(added) > 0 {
			notes = append(notes, fmt.Sprintf("LimitRange %s sets the default request %s", limitRange.Name, strings.Join(slices.Sorted(maps.Keys(added)), ", ")))
		}
	}
	return notes
}

// containerDefaults returns the default requests and limits of a LimitRange. The API server completes a
// LimitRange when it stores it, but one from a file is incomplete, so this function does the same. A missing
// default limit is the maximum. A missing default request is the default limit, or else the minimum.
func containerDefaults(limitRange *corev1.LimitRange) (defaults corev1.ResourceRequirements) {
	for i := range limitRange.Spec.Limits {
		item := &limitRange.Spec.Limits[i]
		if item.Type != corev1.LimitTypeContainer {
			continue
		}

		limits := withDefaults(item.Default, item.Max)
		requests := withDefaults(withDefaults(item.DefaultRequest, limits), item.Min)

		// A later item overrides an earlier one.
		defaults.Limits = withDefaults(limits, defaults.Limits)
		defaults.Requests = withDefaults(requests, defaults.Requests)
	}
	return defaults
}

// checkLimitRanges returns the first violation of the LimitRanges. A default limit below a
// container's request is one too, because it makes the Pod invalid.
func checkLimitRanges(pod *corev1.Pod, ranges []*corev1.LimitRange) error {
	for _, limitRange := range ranges {
		defaults := containerDefaults(limitRange)
		for _, c := range allContainers(&pod.Spec) {
			for _, name := range slices.Sorted(maps.Keys(defaults.Limits)) {
				request, limit := c.Resources.Requests[name], c.Resources.Limits[name]
				// Blame this LimitRange only if it supplied the limit. checkRequests reports an author's own limit.
				if request.Cmp(limit) > 0 && limit.Equal(defaults.Limits[name]) {
					return fmt.Errorf("container %s requests %s %s, more than the default limit %s of LimitRange %s; set its limit",
						c.Name, &request, name, &limit, limitRange.Name)
				}
			}
		}

		for i := range limitRange.Spec.Limits {
			if err := checkLimitItem(pod, &limitRange.Spec.Limits[i]); err != nil {
				return fmt.Errorf("LimitRange %s: %w", limitRange.Name, err)
			}
		}
	}
	return nil
}

func checkLimitItem(pod *corev1.Pod, item *corev1.LimitRangeItem) error {
	switch item.Type {
	case corev1.LimitTypeContainer:
		for _, c := range allContainers(&pod.Spec) {
			if err := checkBounds("container "+c.Name, c.Resources.Requests, c.Resources.Limits, item); err != nil {
				return err
			}
		}
	case corev1.LimitTypePod:
		options := resourcehelper.PodResourcesOptions{ExcludeOverhead: true}
		return checkBounds("the Pod", resourcehelper.PodRequests(pod, options), resourcehelper.PodLimits(pod, options), item)
	}
	return nil
}

// checkBounds checks the resources of a container or Pod against the minimum, maximum and ratio. It imitates
// minConstraint, maxConstraint and limitRequestRatioConstraint of the plugin.
func checkBounds(subject string, requests, limits corev1.ResourceList, item *corev1.LimitRangeItem) error {
	// A minimum requires a request. The limit is optional.
	for _, name := range slices.Sorted(maps.Keys(item.Min)) {
		least := item.Min[name]
		request, hasRequest := requests[name]
		limit, hasLimit := limits[name]
		limitIsTooLow := hasLimit && limit.Cmp(least) < 0
		if !hasRequest || request.Cmp(least) < 0 || limitIsTooLow {
			return fmt.Errorf("%s needs a %s request and limit of at least %s", subject, name, &least)
		}
	}

	// A maximum requires a limit. The request is optional.
	for _, name := range slices.Sorted(maps.Keys(item.Max)) {
		most := item.Max[name]
		request := requests[name]
		limit, hasLimit := limits[name]
		if !hasLimit || limit.Cmp(most) > 0 || request.Cmp(most) > 0 {
			return fmt.Errorf("%s needs a %s request and limit of at most %s", subject, name, &most)
		}
	}

	// A ratio requires both.
	const rounding = 1 + 1e-9 // tolerates the error of floating-point arithmetic
	for _, name := range slices.Sorted(maps.Keys(item.MaxLimitRequestRatio)) {
		ratio := item.MaxLimitRequestRatio[name]
		request, limit := requests[name], limits[name]
		maxLimit := request.AsApproximateFloat64() * ratio.AsApproximateFloat64() * rounding
		if request.IsZero() || limit.IsZero() || limit.AsApproximateFloat64() > maxLimit {
			return fmt.Errorf("%s needs a %s request, and a limit of at most %s times that", subject, name, &ratio)
		}
	}
	return nil
}
