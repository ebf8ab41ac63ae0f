package cmdutil

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// SetValues declares the words that a string flag accepts, for completion and case-insensitive
// matching. The command still validates the value. A flag type can have a Values method instead.
func SetValues(cmd *cobra.Command, name string, values ...string) {
	flag := cmd.Flags().Lookup(name)
	flag.Value = caseInsensitive{flag.Value, values}
}

// enumValues returns the words that a flag accepts, or nil if it is not an enum.
func enumValues(flag *pflag.Flag) []string {
	switch value := flag.Value.(type) {
	case interface{ Values() []string }:
		return value.Values()
	case *policy.Mode:
		return toStrings(policy.Modes()...)
	case *state.TenantSource:
		return toStrings(state.FromTenants, state.FromReleases)
	}

	// These flags are recognized by name, because their type does not list the words.
	switch flag.Name {
	case "profile":
		return toStrings(placement.Profiles()...)
	case "verdict":
		return toStrings(review.NotGoverned, review.Allowed, review.Warned, review.Denied, review.Unknown)
	}
	return nil
}

func toStrings[T ~string](values ...T) []string {
	return output.MapSlice(values, func(value T) string { return string(value) })
}

// caseInsensitive corrects the case of each comma-separated word before it sets the flag. Other
// words are passed on unchanged.
type caseInsensitive struct {
	pflag.Value
	values []string
}

func (c caseInsensitive) Set(text string) error {
	words := strings.Split(text, ",")
	for i, word := range words {
		sign, name := cutSign(word) // as in --fail-on +outside
		if at := slices.IndexFunc(c.values, func(value string) bool { return strings.EqualFold(value, name) }); at >= 0 {
			words[i] = sign + c.values[at]
		}
	}
	return c.Value.Set(strings.Join(words, ","))
}

func (c caseInsensitive) Values() []string { return c.values }
