package main

import (
	"cmp"
	"fmt"
	"log"
	"os"
	"strings"
)

// This file prints the chart's roles. The purpose of a rule is the YAML comment above it.

// rbacObject holds the fields of a role or a role binding.
type rbacObject struct {
	Kind            string
	Metadata        struct{ Name string }
	Rules           []struct{ APIGroups, Resources, ResourceNames, Verbs []string }
	AggregationRule *struct {
		ClusterRoleSelectors []struct{ MatchLabels map[string]string }
	}
	RoleRef  struct{ Kind, Name string }
	Subjects []struct{ Kind, Name string }

	purposes []string // one for each rule
}

func printRoles(objects []rbacObject) {
	for _, role := range objects {
		if role.Kind != "Role" && role.Kind != "ClusterRole" {
			continue
		}
		fmt.Printf("\n## %s %s\n", role.Kind, role.Metadata.Name)
		for _, binding := range objects {
			if binding.RoleRef.Kind == role.Kind && binding.RoleRef.Name == role.Metadata.Name {
				for _, subject := range binding.Subjects {
					fmt.Printf("\nBound to %s %s.\n", subject.Kind, code(subject.Name))
				}
			}
		}
		if role.AggregationRule != nil {
			for _, selector := range role.AggregationRule.ClusterRoleSelectors {
				fmt.Printf("\nAggregates the ClusterRoles labelled %s.\n", jsonCode(selector.MatchLabels))
			}
			continue
		}
		fmt.Print("\n| API group | Resources | Verbs | Purpose |\n|---|---|---|---|\n")
		for i, rule := range role.Rules {
			resources := strings.Join(rule.Resources, ", ")
			if len(rule.ResourceNames) > 0 {
				resources += " named " + code(strings.Join(rule.ResourceNames, ", "))
			}
			group := cmp.Or(strings.Join(rule.APIGroups, ", "), "core")
			printRow(group, resources, strings.Join(rule.Verbs, ", "), cmp.Or(role.purposes[i], "As above."))
		}
	}
}

// readRBAC reads the rendered chart, and exits if the first rule of a role has no comment.
func readRBAC(file string) []rbacObject {
	text, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	var objects []rbacObject
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		object := decodeDocuments[rbacObject](file, []byte(document))[0]
		object.purposes = ruleComments(document)
		if len(object.purposes) != len(object.Rules) {
			log.Fatalf("%s %s: indent each rule by two spaces", object.Kind, object.Metadata.Name)
		}
		if len(object.Rules) > 0 && object.purposes[0] == "" {
			log.Fatalf("%s %s: add a comment with the purpose of its first rule", object.Kind, object.Metadata.Name)
		}
		objects = append(objects, object)
	}
	return objects
}

// ruleComments returns the comment above each rule of a role. It is empty for a rule that shares the
// comment of the rule before it, as those from a loop in a template do.
func ruleComments(document string) []string {
	_, rules, _ := strings.Cut(document, "\nrules:\n")
	var comments, pending []string
	for line := range strings.Lines(rules) {
		switch {
		case strings.HasPrefix(line, "  # "):
			pending = append(pending, strings.TrimPrefix(line, "  # "))
		case strings.HasPrefix(line, "  - "):
			comments = append(comments, prose(strings.Join(pending, "")))
			pending = nil
		}
	}
	return comments
}
