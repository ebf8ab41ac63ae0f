package fixbuilder

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file builds the commands that need no trial. Each of them either changes nothing, or is affinityctl adopt,
// which tries its change on every Pod before it makes it. All other commands come from the trials of a scan.

const (
	intoImpact = " | affinityctl impact -f -"
	dryRun     = " --dry-run=client -o yaml" + intoImpact
)

// literalName matches a name that a shell takes literally, and that is not a flag.
var literalName = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9_./]*$`)

// WithAffinityctl gives a fix an affinityctl command. It adds none if a name would need quoting, because a tenant
// chooses some names and an admin may paste the command.
func WithAffinityctl(f fix.Fix, format string, names ...string) fix.Fix {
	var values []any
	for _, name := range names {
		if !literalName.MatchString(name) {
			return f
		}
		values = append(values, name)
	}

	f.Command = "affinityctl " + fmt.Sprintf(format, values...)
	return f
}

// WithDryRun gives a fix the command that predicts the effect of "kubectl <verb> <f.Object> <args>".
func WithDryRun(f fix.Fix, verb string, args ...string) fix.Fix {
	return withPrediction(f, f.Object.Kubectl(verb, args...), dryRun)
}

// WithDryRunOfPatch is like WithDryRun for a JSON merge patch of f.Object.
func WithDryRunOfPatch(f fix.Fix, patch string) fix.Fix {
	return withPrediction(f, f.Object.PatchCommand(patch), dryRun)
}

// WithDryRunOfCreation is like WithDryRun for a new object in JSON.
func WithDryRunOfCreation(f fix.Fix, object string) fix.Fix {
	printObject := strings.TrimSuffix(fix.CreateCommand(object), " | kubectl create -f -")
	return withPrediction(f, printObject, intoImpact)
}

func withPrediction(f fix.Fix, change, pipe string) fix.Fix {
	f.Text += "; check the effect first"
	if change == "" {
		f.Text += " with affinityctl impact -f FILE"
		return f
	}

	f.Command = change + pipe
	return f
}
