package classref

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file writes the fixes that let a namespace use a class. They widen what an admin has allowed, so they
// have no command.

// GrantField is the field in which an exclusive class lists its namespaces.
const GrantField = "spec.exclusive.namespaces"

// UseAnotherNamespace is the alternative to Allow in a namespace that allows no class at all.
var UseAnotherNamespace = fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "run it in another namespace"}

// NameAnother is the advice that precedes Grant and Allow. It names no class, because another one may lack the
// devices or the architecture that the program needs.
var NameAnother = fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "name that class"}.If("if it can run on the nodes of another class")

// Grant returns the fix that lists a namespace in an exclusive class. It has no patch, because a merge patch
// would have to repeat the names of the other namespaces.
func Grant(namespace, class string) fix.Fix {
	return fix.Fix{
		Kind: fix.GrantClass, Actor: fix.Admin,
		Text:   fmt.Sprintf("add %s to %s of %s", namespace, GrantField, class),
		Object: fix.Object{Group: v1alpha1.GroupVersion.Group, Kind: "AffinityClass", Name: class},
		Field:  GrantField,
	}.If("if it should use the pool")
}

// Allow returns the fix that adds a class to the lists of allowed classes of a restricted namespace. It does not reveal
// whether the class exists.
func Allow(namespace, class string, nsPolicy *policy.NamespacePolicy) fix.Fix {
	text := fmt.Sprintf("decide whether to add %s to %s", message.Quoted(class), AllowListOf(namespace, nsPolicy))
	return fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: text}
}

// AllowListOf names the lists that restrict a namespace.
func AllowListOf(namespace string, nsPolicy *policy.NamespacePolicy) string {
	var lists []string
	if nsPolicy.Tenant {
		lists = append(lists, AllowedField+" of its Tenants")
	}

	// Name only the nearest Namespace that has the annotation: the namespace itself, or else an ancestor.
	annotated := nsPolicy.RestrictedByAncestor
	if nsPolicy.RestrictedByNamespace {
		annotated = namespace
	}
	if annotated != "" {
		lists = append(lists, "annotation "+policy.AllowedClassesAnnotation+" of namespace "+annotated)
	}
	return strings.Join(lists, " and ")
}
