package class

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// This file warns about changes to the default class of the cluster. It uses the cached policy.

// defaultWarnings describes the ways in which a class that is marked as the default will not work as one.
func (r *Reviewer) defaultWarnings(ctx context.Context, req *Request, compiled *affinityclass.Class) (warnings []string) {
	class := req.Object
	warn := func(format string, values ...any) {
		warnings = append(warnings, message.Clip("AffinityClass "+class.Name+": "+fmt.Sprintf(format, values...)))
	}

	value, annotated := class.Annotations[policy.IsDefaultClassAnnotation]
	if !annotated || value == "false" {
		return nil
	}
	if value != "true" {
		warn(`annotation %s has no effect unless its value is "true"`, policy.IsDefaultClassAnnotation)
		return warnings
	}
	if class.Spec.Exclusive != nil {
		warn("it reserves its nodes, so it is the default only in the namespaces that may use them")
	}

	policies, err := sources.Watched(ctx, r.Policies, "")
	if err != nil {
		warn("could not check where it becomes the default; run: affinityctl status")
		return warnings
	}

	nodes := r.knownNodes()
	if platforms := taints.OtherPlatforms(compiled, nodes); len(platforms) > 0 {
		advice := taints.AdviceForOtherPlatforms(platforms, policies.Without(class.Name), nodes)
		warn("Pods that only prefer this default can run on nodes with %s; %s", joinNames(platforms), advice)
	}

	// The remaining warnings are about the policy as it will be with this class.
	withClass := policies.With(class)
	if defaults := withClass.DefaultClasses(); len(defaults) > 1 {
		warn("%d classes are marked as the default, and only the newest, %s, applies; remove the annotation from %s",
			len(defaults), defaults[0], joinNames(defaults[1:]))
	}

	var uninjected []string
	for name, namespace := range withClass.Governed() {
		nsPolicy := withClass.NamespacePolicy(name)
		if nsPolicy.DefaultByCluster && nsPolicy.Default == class.Name && !namespace.Inject {
			uninjected = append(uninjected, name)
		}
	}
	if len(uninjected) > 0 {
		warn("Pods get the default only where injection is on; namespaces where it is off: %s",
			message.NamesOrCount(uninjected, len(uninjected), req.HideNames, "affinityctl status"))
	}
	return warnings
}

// warnIfDefaultIsDeleted says what replaces a default class. As with a StorageClass, being the default does
// not protect a class from deletion.
func (r *Reviewer) warnIfDefaultIsDeleted(ctx context.Context, class *AffinityClass) []string {
	if class.Annotations[policy.IsDefaultClassAnnotation] != "true" {
		return nil
	}

	next := "no longer get it"
	if policies, err := sources.Watched(ctx, r.Policies, ""); err == nil {
		if others := policies.Without(class.Name).DefaultClasses(); len(others) > 0 {
			next = "get class " + others[0] // the newest default applies
		}
	}
	return []string{fmt.Sprintf("AffinityClass %s: it is marked as the default; new Pods that name no class will %s", class.Name, next)}
}

func joinNames(names []string) string {
	return bounded.JoinTruncated(names, message.MaxNamed, len(names))
}
