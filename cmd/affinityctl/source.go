package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// source is where a command reads cluster state: the files that the user named, or else the cluster.
// A value serves one invocation, and a command may modify it.
type source struct {
	// ConfigFlags select the cluster and the namespace, as in kubectl.
	*genericclioptions.ConfigFlags

	files     []string      // to read instead of a cluster; "-" is Stdin
	recursive bool          // also read the subdirectories of a directory
	rules     state.Options // the server's settings that affect verdicts
	labelled  []string      // namespaces to evaluate as if they were governed
	cache     holding       // objects that are already loaded; optional

	stdin  io.Reader
	stderr io.Writer // for warnings and progress
}

// newSource returns a source that reads the cluster of the default kubeconfig, has no input and
// discards warnings.
func newSource() *source {
	kube := genericclioptions.NewConfigFlags(true)
	kube.WrapConfigFn = func(config *rest.Config) *rest.Config {
		config.QPS, config.Burst = qps, burst
		config.Wrap(feed.Shallow)
		return config
	}
	return &source{ConfigFlags: kube, stdin: strings.NewReader(""), stderr: io.Discard}
}

// scheduler reads a KubeSchedulerConfiguration file. It returns nil if file is empty.
func (s *source) scheduler(file string) (*placement.Scheduler, error) {
	return feed.Source{Stdin: s.stdin}.Scheduler(file)
}

// state reads kinds, of every namespace. Of a cluster, what it does not serve has no
// objects, and what else cannot be read ends the program; what files lack is unread.
func (s *source) state(ctx context.Context, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	read, err := s.known(ctx, options, kinds...)
	if err != nil || len(s.files) > 0 {
		return read, err
	}
	return read, need(read, "", kinds...)
}

// known is the same for who can do without some of the kinds: the State says what is unread.
func (s *source) known(ctx context.Context, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	options.Scope, options.Tenants = s.rules.Scope, s.rules.Tenants
	mirror := s.cache.placed(&options)
	read := state.New(options)
	if len(s.files) > 0 {
		files := feed.NewFiles(read)
		files.Existing = true
		err := s.dump(files.Add, func(held []*feed.Held) error {
			if !slices.Contains(kinds, state.HelmRelease) {
				return feed.Set(read, held, state.HelmRelease) // many, and dear to read
			}
			return feed.Set(read, held)
		})
		if err != nil {
			return nil, err
		}
		files.Lacking(append(kinds, state.Storage(read.Options())...)...)
		return read, warn(s.stderr, files.Findings)
	}
	cluster, err := s.connect()
	if err == nil {
		cluster.Mirror = mirror
		err = cluster.List(ctx, read, "", append(kinds, state.Storage(read.Options())...)...)
	}
	if err == nil && slices.Contains(kinds, read.Options().Tenants.Kind().GroupKind()) {
		err = cluster.compare(ctx, read)
	}
	if err != nil {
		return nil, err
	}
	unserved(read, state.AffinityClass, state.AffinityExemption)
	return read, nil
}

// dump visits the objects of the files: as they are read or, for the page, as it holds them.
func (s *source) dump(read func(*manifest.Document) error, held func([]*feed.Held) error) error {
	if mirror := s.cache.mirror; mirror != nil {
		return held(mirror.Files())
	}
	return s.text(metav1.NamespaceDefault).Each(s.files, read)
}

func visitAll(all []*feed.Held, visit func(*feed.Held) error) error {
	for _, held := range all {
		if err := visit(held); err != nil {
			return err
		}
	}
	return nil
}

// reasonOf is why a kind was not read; nil when it was.
func reasonOf(s *state.State, kind schema.GroupKind) error {
	if missing := s.Unread("", kind); missing != nil {
		return missing
	}
	return nil
}

// text is what reads files, with the namespace of objects that name none.
func (s *source) text(namespace string) feed.Source {
	return feed.Source{Stdin: s.stdin, Namespace: namespace, Recursive: s.recursive}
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
