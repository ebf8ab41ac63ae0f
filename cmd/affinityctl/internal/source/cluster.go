package source

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// The rate of calls: a page is one, so these are seldom felt.
const (
	qps   = 100
	burst = 200
)

// Cluster is a cluster that is read with the user's own rights, and never written.
type Cluster struct {
	feed.Cluster
	Config    *rest.Config
	Kinds     meta.RESTMapper // knows kinds by what users call them
	Namespace string          // of the flag, else of the context
}

// Connect finds the cluster. It makes no call. What the user names that there is not is
// a slip of the pen.
func (s *Source) Connect() (*Cluster, error) {
	loader := s.ToRawKubeConfigLoader()
	config, err := s.ToRESTConfig()
	if raw, unread := loader.RawConfig(); unread == nil {
		if slip := s.checkKubeconfigNames(&raw); slip != nil {
			return nil, slip
		}
	}
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	c := &Cluster{Config: config}
	if c.Namespace, _, err = loader.Namespace(); err != nil {
		return nil, err
	}
	if c.Kinds, err = s.ToRESTMapper(); err != nil {
		return nil, exit.Unavailable(err)
	}
	reader, err := client.New(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	c.Cluster = feed.Cluster{Reader: reader, Mapper: reader.RESTMapper(), Mirror: s.Cache.Mirror}
	return c, nil
}

// checkKubeconfigNames says what the flags name that the kubeconfig lacks, and that there is none.
func (s *Source) checkKubeconfigNames(config *clientcmdapi.Config) error {
	if len(config.Contexts)+len(config.Clusters) == 0 && *s.APIServer == "" && os.Getenv("KUBERNETES_SERVICE_HOST") == "" {
		return exit.Unavailable(errors.New("no kubeconfig: use --kubeconfig, or set KUBECONFIG"))
	}
	_, context := config.Contexts[*s.Context]
	_, cluster := config.Clusters[*s.ClusterName]
	_, user := config.AuthInfos[*s.AuthInfoName]
	switch {
	case *s.Context != "" && !context:
		return fmt.Errorf("the kubeconfig has no such context: %s", *s.Context)
	case *s.ClusterName != "" && !cluster:
		return fmt.Errorf("the kubeconfig has no such cluster: %s", *s.ClusterName)
	case *s.AuthInfoName != "" && !user:
		return fmt.Errorf("the kubeconfig has no such user: %s", *s.AuthInfoName)
	}
	return nil
}

// TargetNamespace is the namespace that is asked about: "" for all.
func (c *Cluster) TargetNamespace(ctx context.Context, everywhere bool) (string, error) {
	if everywhere {
		return "", nil
	}
	return c.Namespace, c.CheckNamespace(ctx)
}

// CheckNamespace refuses a namespace that there is not: a list of what is in one is empty,
// which looks like an answer. A user who may not read it goes on.
func (c *Cluster) CheckNamespace(ctx context.Context) error {
	err := c.Reader.Get(ctx, client.ObjectKey{Name: c.Namespace}, &corev1.Namespace{})
	switch {
	case feed.Absent(err):
		return fmt.Errorf("namespace %s not found", c.Namespace)
	case err == nil, apierrors.IsForbidden(err):
		return nil
	default:
		return exit.Unavailable(fmt.Errorf("read namespace %s: %w", c.Namespace, err))
	}
}

// ResolveKind are the kinds that a word may stand for, as kubectl takes it: pod, pods, po,
// deployment.apps, clusters.postgresql.cnpg.io. That which kubectl would take comes first.
func (c *Cluster) ResolveKind(word string) (kinds []schema.GroupVersionKind, err error) {
	resource, group, _ := strings.Cut(strings.ToLower(word), ".")
	asked := schema.GroupVersionResource{Group: group, Resource: resource}
	first, err := c.Kinds.KindFor(asked)
	if meta.IsNoMatchError(err) {
		return nil, exit.Error{Code: exit.CodeUsage, Err: fmt.Errorf("the cluster serves no such kind: %s", word)}
	}
	var others []schema.GroupVersionKind
	if err == nil {
		others, err = c.Kinds.KindsFor(asked)
	}
	if err != nil {
		return nil, exit.Unavailable(fmt.Errorf("discover the cluster's API resources: %w", err))
	}
	for _, kind := range append([]schema.GroupVersionKind{first}, others...) {
		if !slices.ContainsFunc(kinds, func(k schema.GroupVersionKind) bool { return k.GroupKind() == kind.GroupKind() }) {
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

// GetObject reads the object that a user names. A word may stand for kinds of several groups,
// as cluster does: then it is the one that has an object of the name.
func (c *Cluster) GetObject(ctx context.Context, asked ObjectRef) (*manifest.Document, error) {
	kinds, err := c.ResolveKind(asked.Kind)
	if err != nil {
		return nil, err
	}
	for _, kind := range kinds {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		err := c.Reader.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: asked.Name}, object)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, exit.Unavailable(fmt.Errorf("could not read %s %s: %w", kind.Kind, asked.Name, err))
		}
		text, err := object.MarshalJSON()
		if err != nil {
			return nil, exit.Unavailable(err)
		}
		document, err := manifest.Served(asked.String(), kind, text)
		if err != nil {
			return nil, exit.Unavailable(err)
		}
		return document, nil
	}
	return nil, exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("%s not found in namespace %s", asked, c.Namespace)}
}

// lineageWorkers is how many hops are read at once.
const lineageWorkers = 16

// NewLineageReader reads hops of this cluster. The share of a namespace is that of the server's
// many askers; here there is one.
func (c *Cluster) NewLineageReader(releases lineagecluster.Releases) (*lineagecluster.Reader, error) {
	reader, err := lineagecluster.New(lineagecluster.Options{
		Config: c.Config, Releases: releases,
		Share: lineagecluster.Share{QPS: qps, Burst: burst, Concurrency: lineageWorkers},
	})
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	return reader, nil
}

// RequireKinds ends the program where kinds could not be read without which there is no answer.
func RequireKinds(s *state.State, namespace string, kinds ...schema.GroupKind) error {
	if missing := s.Unread(namespace, kinds...); missing != nil {
		return exit.Unavailable(missing)
	}
	return nil
}

// IgnoreUnserved takes it that a kind which the cluster does not serve has no objects.
func IgnoreUnserved(s *state.State, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := s.Unread("", kind); missing != nil && meta.IsNoMatchError(missing.Reason) {
			s.SetUnread(kind, "", nil)
		}
	}
}
