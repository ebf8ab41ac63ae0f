package fixbuilder

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file builds the commands that are safe to print without simulating them first. Each of them either changes
// nothing, or is affinityctl adopt, which simulates its change on every Pod before it makes it. Only a scan builds
// other commands, after it has simulated them.

// These suffixes pass the result of a command to affinityctl impact, which predicts its effect.
const (
	intoImpact = " | affinityctl impact -f -"             // for a command that only prints an object
	dryRun     = " --dry-run=client -o yaml" + intoImpact // for a kubectl command that would change one
)

// CheckFirst is the Remark of a fix whose command only predicts its effect.
const CheckFirst = "check the effect first"

// literalName matches a name that a shell takes literally, and that is not a flag.
var literalName = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9_./]*$`)

// WithAffinityctl gives a fix an affinityctl command, whose arguments are format filled in with names. It adds no
// command if a name would need quoting, because a tenant chooses some names and an admin may paste the command.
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

// withPrediction gives a fix the command, followed by suffix, which is intoImpact or dryRun. An empty command means
// that none is safe to paste. The fix then only names affinityctl impact in its text.
func withPrediction(f fix.Fix, command, suffix string) fix.Fix {
	if command == "" {
		f.Remark = CheckFirst + " with affinityctl impact -f FILE"
		return f
	}

	f.Remark, f.Command = CheckFirst, command+suffix
	return f
}
