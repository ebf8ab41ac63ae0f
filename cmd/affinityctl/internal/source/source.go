// Package source loads cluster state from a cluster or from files, for all commands and the web UI.
package source

import (
	"context"
	"fmt"
	"io"
	"os"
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
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Source is where a command reads cluster state: the files that the user named, or else the cluster.
// A value serves one invocation, and a command may modify it.
type Source struct {
	// ConfigFlags select the cluster and the namespace, as in kubectl.
	*genericclioptions.ConfigFlags

	Files          []string      // to read instead of a cluster; "-" is Stdin
	Recursive      bool          // also read the subdirectories of a directory
	Rules          state.Options // the server's settings that affect verdicts
	AssumeGoverned []string      // namespaces to evaluate as if they were governed
	Cache          Cache         // objects that are already loaded; optional

	Stdin  io.Reader
	Stderr io.Writer // for warnings and progress
}

// New returns a source that reads the cluster of the default kubeconfig, has no input and
// discards warnings.
func New() *Source {
	kube := genericclioptions.NewConfigFlags(true)
	kube.WrapConfigFn = func(config *rest.Config) *rest.Config {
		config.QPS, config.Burst = qps, burst
		config.Wrap(feed.DepthLimitTransport)
		return config
	}
	return &Source{ConfigFlags: kube, Stdin: strings.NewReader(""), Stderr: io.Discard}
}

// Fork returns a source for one more invocation. It reads the same files or cluster as s, with the
// same credentials and rules, but selects no namespace and has no input, output or cache.
func (s *Source) Fork() *Source {
	fork := s.forkWithoutCredentials()
	fork.KubeConfig, fork.Context, fork.ClusterName, fork.AuthInfoName = s.KubeConfig, s.Context, s.ClusterName, s.AuthInfoName
	fork.CertFile, fork.KeyFile, fork.BearerToken, fork.ProxyURL = s.CertFile, s.KeyFile, s.BearerToken, s.ProxyURL
	fork.Impersonate, fork.ImpersonateUID = s.Impersonate, s.ImpersonateUID
	fork.ImpersonateGroup, fork.ImpersonateUserExtra = s.ImpersonateGroup, s.ImpersonateUserExtra
	return fork
}

// ForkWithToken is like Fork, but token is the only credential and no kubeconfig is read.
func (s *Source) ForkWithToken(token string) *Source {
	fork := s.forkWithoutCredentials()
	fork.KubeConfig, fork.BearerToken = new(os.DevNull), &token
	return fork
}

// forkWithoutCredentials copies only the connection flags that cannot identify a user.
func (s *Source) forkWithoutCredentials() *Source {
	fork := New()
	fork.Files, fork.Recursive, fork.Rules = s.Files, s.Recursive, s.Rules
	fork.APIServer, fork.CAFile, fork.TLSServerName, fork.Insecure = s.APIServer, s.CAFile, s.TLSServerName, s.Insecure
	fork.Timeout, fork.CacheDir, fork.DisableCompression = s.Timeout, s.CacheDir, s.DisableCompression
	return fork
}

// ReadScheduler reads a KubeSchedulerConfiguration file. It returns nil if file is empty.
func (s *Source) ReadScheduler(file string) (*placement.Scheduler, error) {
	return files.Source{Stdin: s.Stdin}.Scheduler(file)
}

// Load reads kinds, of every namespace. Of a cluster, what it does not serve has no
// objects, and what else cannot be read ends the program; what files lack is unread.
func (s *Source) Load(ctx context.Context, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	read, err := s.LoadPartial(ctx, options, kinds...)
	if err != nil || len(s.Files) > 0 {
		return read, err
	}
	return read, RequireKinds(read, "", kinds...)
}

// LoadPartial is the same for who can do without some of the kinds: the State says what is unread.
func (s *Source) LoadPartial(ctx context.Context, options state.Options, kinds ...schema.GroupKind) (*state.State, error) {
	options.Scope, options.Tenants = s.Rules.Scope, s.Rules.Tenants
	mirror := s.Cache.takePlacement(&options)
	read := state.New(options)
	if len(s.Files) > 0 {
		loader := files.NewLoader(read)
		loader.Existing = true
		err := s.VisitFiles(loader.Add, func(held []*feed.CachedObject) error {
			if !slices.Contains(kinds, state.HelmRelease) {
				return feed.Set(read, held, state.HelmRelease) // many, and dear to read
			}
			return feed.Set(read, held)
		})
		if err != nil {
			return nil, err
		}
		loader.Lacking(append(kinds, state.Storage(read.Options())...)...)
		return read, PrintWarnings(s.Stderr, loader.Findings)
	}
	cluster, err := s.Connect()
	if err == nil {
		cluster.Mirror = mirror
		err = cluster.List(ctx, read, "", append(kinds, state.Storage(read.Options())...)...)
	}
	if err == nil && slices.Contains(kinds, read.Options().Tenants.Kind().GroupKind()) {
		err = cluster.compareServerRules(ctx, read)
	}
	if err != nil {
		return nil, err
	}
	IgnoreUnserved(read, state.AffinityClass, state.AffinityExemption)
	return read, nil
}

// VisitFiles visits the objects of the files: as they are read or, for the page, as it holds them.
func (s *Source) VisitFiles(read func(*manifest.Document) error, held func([]*feed.CachedObject) error) error {
	if mirror := s.Cache.Mirror; mirror != nil {
		return held(mirror.Files())
	}
	return s.FileReader(metav1.NamespaceDefault).Each(s.Files, read)
}

// VisitAll calls visit for each cached object, and stops at the first error.
func VisitAll(all []*feed.CachedObject, visit func(*feed.CachedObject) error) error {
	for _, held := range all {
		if err := visit(held); err != nil {
			return err
		}
	}
	return nil
}

// UnreadError is why a kind was not read; nil when it was.
func UnreadError(s *state.State, kind schema.GroupKind) error {
	if missing := s.Unread("", kind); missing != nil {
		return missing
	}
	return nil
}

// FileReader is what reads files, with the namespace for objects that do not set one.
func (s *Source) FileReader(namespace string) files.Source {
	return files.Source{Stdin: s.Stdin, Namespace: namespace, Recursive: s.Recursive}
}

// PrintWarnings tells of fields that were read past.
func PrintWarnings(stderr io.Writer, findings []files.LocatedFinding) error {
	for i := range findings {
		if _, err := fmt.Fprint(stderr, output.Wrap("warning: "+output.Visible(findings[i].String()), output.Width(stderr), 2)); err != nil {
			return err
		}
	}
	return nil
}

// Cache is what the page holds for all questions; nothing where each reads by itself.
type Cache struct {
	Mirror *feed.ObjectCache
	Owners *manifest.Index     // of files
	Lease  *feed.SnapshotLease // of one question, until it is answered
}

// takePlacement spares a State of all that is placed the placing of nodes and Pods, where it can. It gives
// the Mirror from which the State is to be filled.
func (h Cache) takePlacement(options *state.Options) *feed.ObjectCache {
	if h.Lease == nil || options.Extent != "" || !h.Lease.Take(h.Mirror) {
		return h.Mirror
	}
	options.Placed = h.Lease.Placed
	return h.Lease.Mirror
}
