package ui

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/impact"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file turns the short form of the Impact page into a patch. The form has three fields: "what" is the kind of
// change, "of" names the object, and "to" is its new mode or its new labels.

// usesShortForm reports whether the request has a field of the short form, even an empty one.
func usesShortForm(req *viewRequest) bool {
	return slices.ContainsFunc([]string{"what", "of", "to"}, req.Form.Has)
}

// queryShortChange asks for the effect of the short form.
func queryShortChange(req *viewRequest) (query, error) {
	what, name := req.field("what"), req.field("of")
	if name == "" {
		return query{}, invalidInput("Enter the name of the namespace, class or node to change.")
	}
	patch, subject, err := buildPatch(what, name, req.field("to"))
	if err != nil {
		return query{}, err
	}
	text, err := json.Marshal(patch)
	if err != nil {
		return query{}, err
	}

	run := runShortChange
	if what == "mode" && policy.Mode(req.field("to")) == policy.Standard {
		run = runStandardMode
	}

	// "-" makes the command read q.Stdin.
	q := query{Request: newRequest("impact", run, impact.Options{Changes: []string{"-"}, Patch: true}), subject: subject, large: true}
	q.Stdin = string(text)

	// These objects are cluster-scoped, so the namespace that is selected for other pages does not apply. Only a user
	// who may not read all namespaces gets the answer for one.
	switch {
	case req.access.Limited && what == "mode":
		q.Namespace = name
	case req.access.Limited:
		q.Namespace = req.namespace()
	}
	return q, nil
}

// runShortChange runs the impact command. It removes the position from an error, because the user has never seen the patch.
func runShortChange(ctx context.Context, src *source.Source, o impact.Options) (*impact.Report, error) {
	report, err := impact.Run(ctx, src, o)
	if located, ok := errors.AsType[*manifest.Error](err); ok {
		return nil, located.Err
	}
	return report, err
}

// runStandardMode is runShortChange for a patch that removes the mode label. It fails if that would select another mode.
func runStandardMode(ctx context.Context, src *source.Source, o impact.Options) (*impact.Report, error) {
	if src.Rules.Scope.AllMode != policy.Standard {
		return nil, errors.New("no namespace can be in standard mode, because the chart value platformNamespaces.all is not standard")
	}
	return runShortChange(ctx, src, o)
}

// buildPatch returns the patch for the fields of the short form, and describes it.
func buildPatch(what, name, to string) (patch map[string]any, subject string, err error) {
	metadata := map[string]any{"name": name}
	patch = map[string]any{"apiVersion": "v1", "metadata": metadata}
	typedLabels := strings.Join(splitList(to), " ")

	switch what {
	case "mode":
		if !slices.Contains(policy.AllModes(), policy.Mode(to)) { // the server would take an unknown value for deny
			return nil, "", invalidInput("The mode must be deny, standard, warn or audit, not %q.", to)
		}
		patch["kind"] = "Namespace"
		if policy.Mode(to) == policy.Standard { // no label selects it
			metadata["labels"] = map[string]any{policy.EnforceLabel: nil}
			return patch, "removing the mode label of namespace " + name + ", for standard mode", nil
		}
		metadata["labels"] = map[string]string{policy.EnforceLabel: to}
		return patch, "setting namespace " + name + " to " + to + " mode", nil

	case "class":
		selector, err := parseLabelChanges(to)
		for key, value := range selector {
			if value == nil {
				return nil, "", invalidInput("%q removes a label, but the list replaces the whole node selector. List only the labels to keep.", key+"-")
			}
		}
		patch["apiVersion"], patch["kind"] = v1alpha1.GroupVersion.String(), "AffinityClass"
		patch["spec"] = map[string]any{"nodeSelector": selector}
		return patch, "giving class " + name + " the node selector " + typedLabels, err

	case "label":
		patch["kind"] = "Node"
		metadata["labels"], err = parseLabelChanges(to)
		return patch, "labelling node " + name + " with " + typedLabels, err
	}
	return nil, "", invalidInput("The change must be mode, class or label, or a manifest.")
}

// parseLabelChanges parses the arguments of kubectl label, such as "zone=a spot-". Commas separate them too. A trailing
// dash removes a label, which gets the value nil.
func parseLabelChanges(list string) (map[string]*string, error) {
	changes := map[string]*string{}
	for _, argument := range splitList(list) {
		pair := argument
		removes := !strings.Contains(argument, "=")
		if removes {
			key, hasDash := strings.CutSuffix(argument, "-")
			if !hasDash {
				return nil, invalidInput("%q is not a label. Write KEY=VALUE, or KEY- to remove the label of a node.", argument)
			}
			pair = key + "=" // so that the parser validates the key
		}

		parsed, err := labels.ConvertSelectorToLabelsMap(pair)
		if err != nil {
			return nil, invalidInput("%q is not a valid label: %v", argument, err)
		}
		for key, value := range parsed { // one entry
			if _, isRepeated := changes[key]; isRepeated {
				return nil, invalidInput("The label %s is listed twice.", key)
			}
			changes[key] = &value
			if removes {
				changes[key] = nil
			}
		}
	}

	if len(changes) == 0 {
		return nil, invalidInput("Enter at least one label, as KEY=VALUE.")
	}
	return changes, nil
}
