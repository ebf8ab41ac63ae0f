package platform

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// installValues is the part of Install that follows Prepare, for Options.Values.
func (p *Platform) installValues(ctx context.Context, options Options) error {
	policies, err := Rendered(ctx, options.Values, "policy/*", "readers/roles.yaml")
	if err != nil {
		return err
	}
	webhooks, err := Rendered(ctx, options.Values, "webhook/*")
	if err != nil {
		return err
	}
	flags, err := scopeFlags(ctx, options.Values)
	if err != nil {
		return err
	}
	if err := p.Apply(ctx, policies...); err != nil {
		return err
	}
	options.Flags = append(flags, options.Flags...)
	if err := p.Serve(ctx, options); err != nil {
		return err
	}
	if err := p.Point(ctx, cmp.Or(options.URL, p.URL), webhooks...); err != nil {
		return err
	}
	return p.Enforced(ctx)
}

// scopeFlags returns those of the chart's server flags that must agree with its webhooks and policies.
func scopeFlags(ctx context.Context, values []string) ([]string, error) {
	objects, err := Rendered(ctx, values, "server/deployment.yaml")
	if err != nil {
		return nil, err
	}
	var server appsv1.Deployment
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &server); err != nil {
		return nil, err
	}
	wanted := regexp.MustCompile(`^--(excluded-namespaces|platform-|reserved-|fail-static|pod-labels|previews)`)
	return slices.DeleteFunc(server.Spec.Template.Spec.Containers[0].Args, func(flag string) bool { return !wanted.MatchString(flag) }), nil
}

// ReservedNodes returns the chart values that reserve nodes in deny mode, and list NoSchedule taints by key.
func ReservedNodes(keys ...string) []string {
	values := []string{"reservedNodes.mode=deny"}
	for i, key := range keys {
		values = append(values, fmt.Sprintf("reservedNodes.taints[%d].key=%s,reservedNodes.taints[%[1]d].effect=NoSchedule", i, key))
	}
	return values
}
