package root

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file prints the help of all commands.

const maxHelpWidth = 80

// mainCommands are those that a new user needs, in the order of the top-level help.
var mainCommands = []string{"status", "why", "classes", "impact", "adopt", "check"}

// helpWidth returns the width of the terminal, up to maxHelpWidth. If that width is unknown, it returns maxHelpWidth.
func helpWidth(w io.Writer) int { return min(cmp.Or(output.Width(w), maxHelpWidth), maxHelpWidth) }

func printHelp(cmd *cobra.Command, _ []string) {
	w := cmd.OutOrStdout()
	width := helpWidth(w)
	var b strings.Builder
	b.WriteString(reflow(cmp.Or(cmd.Long, cmd.Short), width))

	b.WriteString("\nUsage:\n")
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s COMMAND [flags]\n", cmd.CommandPath())
		writeCommands(&b, cmd, width)
	} else {
		b.WriteString(output.Wrap("  "+cmd.UseLine(), width, 4))
	}

	if len(cmd.Aliases) > 0 {
		fmt.Fprintf(&b, "\nAliases:\n  %s\n", cmd.NameAndAliases())
	}
	if cmd.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}

	flags := splitFlags(cmd)
	if !cmd.HasAvailableSubCommands() && flags.own.HasFlags() {
		b.WriteString("\nFlags:\n" + formatFlags(flags.own, width))
	}
	if pointers := furtherHelp(cmd, flags); len(pointers) > 0 {
		b.WriteString("\n")
		for _, line := range pointers {
			b.WriteString(output.Wrap(line, width, 0))
		}
	}
	fmt.Fprint(w, b.String())
}

// furtherHelp returns the last lines of a command's help, which say where its subcommands and its shared flags
// are described.
func furtherHelp(cmd *cobra.Command, flags flagGroups) []string {
	program := cmd.Root().DisplayName()
	var lines []string
	if cmd.HasAvailableSubCommands() {
		lines = append(lines, fmt.Sprintf(`Use "%s COMMAND --help" for more about a command.`, cmd.CommandPath()))
	}
	if !cmd.HasParent() {
		lines = append(lines, fmt.Sprintf(`Use "%s help TOPIC" to read a topic.`, program))
	}
	if flags.directory.HasFlags() {
		lines = append(lines, fmt.Sprintf(`Use "%s help input" for the rules on files, -R and --exclude.`, program))
	}
	if flags.overrides.HasFlags() {
		lines = append(lines, fmt.Sprintf(`Use "%s help %s" for flags that override the server.`, program, serverSettingsTopic))
	}
	if flags.connection.HasFlags() || !cmd.HasParent() {
		lines = append(lines, fmt.Sprintf(`Use "%s options" for the connection flags, such as --context.`, program))
	}
	return lines
}

// writeCommands lists the subcommands of parent. Those in a group are only named, on the line of
// their group.
func writeCommands(b *strings.Builder, parent *cobra.Command, width int) {
	const indent, topicIndent = 14, 19
	writeItem := func(name, text string) {
		b.WriteString(output.Wrap(fmt.Sprintf("  %-*s%s", indent-2, name, text), width, indent))
	}

	byName := map[string]*cobra.Command{}
	byGroup := map[string][]string{}
	for _, cmd := range parent.Commands() {
		if cmd.IsAvailableCommand() {
			byName[cmd.Name()] = cmd
			byGroup[cmd.GroupID] = append(byGroup[cmd.GroupID], cmd.Name())
		}
	}

	title := "Available Commands"
	described := byGroup[""] // the commands that are in no group
	if !parent.HasParent() {
		title = "Main Commands"
		described = mainCommands
	}
	fmt.Fprintf(b, "\n%s:\n", title)
	for _, name := range described {
		writeItem(name, byName[name].Short)
	}

	if len(parent.Groups()) > 0 {
		b.WriteString("\nOther Commands:\n")
	}
	for _, group := range parent.Groups() {
		writeItem(group.Title, strings.Join(byGroup[group.ID], ", "))
	}

	if !parent.HasParent() {
		b.WriteString("\nHelp Topics:\n")
		for _, t := range topics {
			b.WriteString(output.Wrap(fmt.Sprintf("  %-*s%s", topicIndent-2, t.name, t.summary), width, topicIndent))
		}
	}
}

// termPattern matches the start of an item in a list of definitions or flags: an indented term, and the gap
// before its description.
var termPattern = regexp.MustCompile(`^ +\S+( \S+)*?  +`)

// reflow wraps a description again at width. Paragraphs and the items of a definition list are
// wrapped. Other indented text, such as a command, is left as it is.
func reflow(text string, width int) string {
	var blocks []string
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		switch {
		case termPattern.MatchString(block):
			blocks = append(blocks, reflowDefinitions(block, width))
		case strings.HasPrefix(block, " "), strings.HasPrefix(block, "\t"):
			blocks = append(blocks, block+"\n")
		default:
			blocks = append(blocks, output.Wrap(strings.ReplaceAll(block, "\n", " "), width, 0))
		}
	}
	return strings.Join(blocks, "\n")
}

// reflowDefinitions wraps each description of a list in its column. A line without a term continues
// the description above it.
func reflowDefinitions(list string, width int) string {
	var items []string
	for line := range strings.SplitSeq(strings.TrimRight(list, "\n"), "\n") {
		if termPattern.MatchString(line) || len(items) == 0 {
			items = append(items, line)
		} else {
			items[len(items)-1] += " " + strings.TrimSpace(line)
		}
	}

	var b strings.Builder
	for _, item := range items {
		b.WriteString(output.Wrap(item, width, len(termPattern.FindString(item))))
	}
	return b.String()
}

// flagUsages returns pflag's table of flags, with each boolean flag as users type it.
func flagUsages(flags *pflag.FlagSet) string {
	const suffix = "[=true|false]"
	return strings.ReplaceAll(flags.FlagUsages(), suffix, strings.Repeat(" ", len(suffix)))
}

// flagColumn is where the description of a flag starts. A longer flag pushes only its own first line to the right.
const flagColumn = 26

// formatFlags lists flags with their descriptions. It replaces pflag's FlagUsagesWrapped, which stops wrapping at a
// long word, and indents every description by the length of the longest flag.
func formatFlags(flags *pflag.FlagSet, width int) string {
	var b strings.Builder
	for line := range strings.Lines(flagUsages(flags)) {
		term := termPattern.FindString(line)
		description := strings.TrimSpace(line[len(term):])
		term = strings.TrimRight(term, " ")
		if name, isArray := strings.CutSuffix(term, " stringArray"); isArray {
			term = name + " string" // the description says that it may be repeated
		}
		b.WriteString(output.Wrap(fmt.Sprintf("%-*s  %s", flagColumn-2, term, description), width, flagColumn))
	}
	return b.String()
}

// flagGroups separates a command's own flags from those that many commands share, which the help lists only once.
type flagGroups struct {
	own        *pflag.FlagSet
	directory  *pflag.FlagSet // --recursive and --exclude
	overrides  *pflag.FlagSet // those that override the server's settings
	connection *pflag.FlagSet // kubectl's
}

func splitFlags(cmd *cobra.Command) flagGroups {
	newSet := func() *pflag.FlagSet { return pflag.NewFlagSet("", pflag.ContinueOnError) }
	groups := flagGroups{own: newSet(), directory: newSet(), overrides: newSet(), connection: newSet()}
	cmd.NonInheritedFlags().VisitAll(func(flag *pflag.Flag) {
		_, isConnection := flag.Annotations[cmdutil.ConnectionAnnotation]
		_, isOverride := flag.Annotations[cmdutil.OverrideAnnotation]
		switch {
		case isConnection:
			groups.connection.AddFlag(flag)
		case isOverride:
			groups.overrides.AddFlag(flag)
		case flag.Name == "recursive", flag.Name == "exclude":
			groups.directory.AddFlag(flag)
		case flag.Name != "help":
			groups.own.AddFlag(flag)
		}
	})
	return groups
}

// sharedFlags returns the flags of the command why, which has all shared flags.
func sharedFlags(root *cobra.Command) (flagGroups, error) {
	why, _, err := root.Find([]string{"why"})
	if err != nil {
		return flagGroups{}, err
	}
	return splitFlags(why), nil
}

// newOptions returns the command that lists the connection flags. It takes them from example, which may be any
// command that reads a cluster.
func newOptions(example *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use:   "options",
		Short: "List the flags that select and connect to a cluster",
		Example: `  # List the connection flags
  affinityctl options`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			const intro = "Every command that reads a cluster accepts these flags, as kubectl does:"
			connection := splitFlags(example).connection
			width := helpWidth(cmd.OutOrStdout())
			_, err := fmt.Fprint(cmd.OutOrStdout(), output.Wrap(intro, width, 0)+"\n"+formatFlags(connection, width))
			return err
		},
	}
}
