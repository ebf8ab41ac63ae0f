package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// source is where a verb reads what is there: the files that the user names, else the
// cluster.
type source struct {
	kubeFlags
	files     []string
	recursive bool
	rules     state.Options // as the server's
	format    output.Choice
	labelled  []string // namespaces that are asked about as if they were governed
}

// newSource is that of a verb that answers in these formats, beside those of every verb.
func newSource(more ...output.Format) source {
	return source{kubeFlags: newKubeFlags(), format: output.Formats(more...)}
}

// bind adds the flags of the connection, with what the verb takes a namespace for, and -o.
func (s *source) bind(cmd *cobra.Command, namespace string) {
	s.kubeFlags.bind(cmd, namespace)
	cmd.Flags().VarP(&s.format, "output", "o", s.format.Usage())
}

// bindFiles adds the flag that names files in the place of a cluster.
func (s *source) bindFiles(cmd *cobra.Command, name, short, usage string) {
	cmd.Flags().StringArrayVarP(&s.files, name, short, nil, usage)
	cmd.Flags().BoolVarP(&s.recursive, "recursive", "R", false, "look into the directories of a directory")
}

// state reads kinds, of every namespace. Of a cluster, what it does not serve has no
// objects, and what else cannot be read ends the program; what files lack is unread.
func (s *source) state(cmd *cobra.Command, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	read, err := s.known(cmd, options, kinds...)
	if err != nil || len(s.files) > 0 {
		return read, err
	}
	return read, need(read, "", kinds...)
}

// known is the same for who can do without some of the kinds: the State says what is unread.
func (s *source) known(cmd *cobra.Command, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	options.Scope, options.Tenants = s.rules.Scope, s.rules.Tenants
	mirror := holdingOf(cmd).placed(&options)
	read := state.New(options)
	if len(s.files) > 0 {
		files := feed.NewFiles(read)
		files.Existing = true
		err := s.dump(cmd, files.Add, func(held []*feed.Held) error {
			if !slices.Contains(kinds, state.HelmRelease) {
				return feed.Set(read, held, state.HelmRelease) // many, and dear to read
			}
			return feed.Set(read, held)
		})
		if err != nil {
			return nil, err
		}
		files.Lacking(append(kinds, state.Storage(read.Options())...)...)
		return read, warn(cmd.ErrOrStderr(), files.Findings)
	}
	cluster, err := s.connect()
	if err == nil {
		cluster.Mirror = mirror
		err = cluster.List(cmd.Context(), read, "", append(kinds, state.Storage(read.Options())...)...)
	}
	if err == nil && slices.Contains(kinds, read.Options().Tenants.Kind().GroupKind()) {
		err = cluster.compare(cmd.Context(), read)
	}
	if err != nil {
		return nil, err
	}
	unserved(read, state.AffinityClass, state.AffinityExemption)
	return read, nil
}

// dump visits the objects of the files: as they are read or, for the page, as it holds them.
func (s *source) dump(cmd *cobra.Command, read func(*manifest.Document) error, held func([]*feed.Held) error) error {
	if mirror := holdingOf(cmd).mirror; mirror != nil {
		return held(mirror.Files())
	}
	return s.text(cmd, metav1.NamespaceDefault).Each(s.files, read)
}

func visitAll(all []*feed.Held, visit func(*feed.Held) error) error {
	for _, held := range all {
		if err := visit(held); err != nil {
			return err
		}
	}
	return nil
}

// tell writes an answer, and ends with 1 where there are notes of what it had to do without.
func (s *source) tell(cmd *cobra.Command, found output.Report, notes []string) error {
	err := s.format.Write(cmd.OutOrStdout(), found)
	if err == nil && len(notes) > 0 {
		return exit{code: exitNo}
	}
	return err
}

// reasonOf is why a kind was not read; nil when it was.
func reasonOf(s *state.State, kind schema.GroupKind) error {
	if missing := s.Unread("", kind); missing != nil {
		return missing
	}
	return nil
}

// text is what reads files, with the namespace of objects that name none.
func (s *source) text(cmd *cobra.Command, namespace string) feed.Source {
	return feed.Source{Stdin: cmd.InOrStdin(), Namespace: namespace, Recursive: s.recursive}
}

// warn tells of fields that were read past.
func warn(stderr io.Writer, findings []feed.Located) error {
	for i := range findings {
		if _, err := fmt.Fprint(stderr, output.Wrap("warning: "+output.Visible(findings[i].String()), output.Width(stderr), 2)); err != nil {
			return err
		}
	}
	return nil
}
