package main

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
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// The rate of calls: a page is one, so these are seldom felt.
const (
	qps   = 100
	burst = 200
)

// cluster is a cluster that is read with the user's own rights, and never written.
type cluster struct {
	feed.Cluster
	config    *rest.Config
	kinds     meta.RESTMapper // knows kinds by what users call them
	namespace string          // of the flag, else of the context
}

// connect finds the cluster. It makes no call. What the user names that there is not is
// a slip of the pen.
func (s *source) connect() (*cluster, error) {
	loader := s.ToRawKubeConfigLoader()
	config, err := s.ToRESTConfig()
	if raw, unread := loader.RawConfig(); unread == nil {
		if slip := s.misnamed(&raw); slip != nil {
			return nil, slip
		}
	}
	if err != nil {
		return nil, unread(err)
	}
	c := &cluster{config: config}
	if c.namespace, _, err = loader.Namespace(); err != nil {
		return nil, err
	}
	if c.kinds, err = s.ToRESTMapper(); err != nil {
		return nil, unread(err)
	}
	reader, err := client.New(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		return nil, unread(err)
	}
	c.Cluster = feed.Cluster{Reader: reader, Mapper: reader.RESTMapper(), Mirror: s.cache.mirror}
	return c, nil
}

// misnamed says what the flags name that the kubeconfig lacks, and that there is none.
func (s *source) misnamed(config *clientcmdapi.Config) error {
	if len(config.Contexts)+len(config.Clusters) == 0 && *s.APIServer == "" && os.Getenv("KUBERNETES_SERVICE_HOST") == "" {
		return unread(errors.New("no kubeconfig: use --kubeconfig, or set KUBECONFIG"))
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

// in is the namespace that is asked about: "" for all.
func (c *cluster) in(ctx context.Context, everywhere bool) (string, error) {
	if everywhere {
		return "", nil
	}
	return c.namespace, c.hasNamespace(ctx)
}

// hasNamespace refuses a namespace that there is not: a list of what is in one is empty,
// which looks like an answer. A user who may not read it goes on.
func (c *cluster) hasNamespace(ctx context.Context) error {
	err := c.Reader.Get(ctx, client.ObjectKey{Name: c.namespace}, &corev1.Namespace{})
	switch {
	case feed.Absent(err):
		return fmt.Errorf("namespace %s not found", c.namespace)
	case err == nil, apierrors.IsForbidden(err):
		return nil
	default:
		return unread(fmt.Errorf("read namespace %s: %w", c.namespace, err))
	}
}

// meant are the kinds that a word may stand for, as kubectl takes it: pod, pods, po,
// deployment.apps, clusters.postgresql.cnpg.io. That which kubectl would take comes first.
func (c *cluster) meant(word string) (kinds []schema.GroupVersionKind, err error) {
	resource, group, _ := strings.Cut(strings.ToLower(word), ".")
	asked := schema.GroupVersionResource{Group: group, Resource: resource}
	first, err := c.kinds.KindFor(asked)
	if meta.IsNoMatchError(err) {
		return nil, exit{code: exitBad, err: fmt.Errorf("the cluster serves no such kind: %s", word)}
	}
	var others []schema.GroupVersionKind
	if err == nil {
		others, err = c.kinds.KindsFor(asked)
	}
	if err != nil {
		return nil, unread(fmt.Errorf("ask the cluster for its kinds: %w", err))
	}
	for _, kind := range append([]schema.GroupVersionKind{first}, others...) {
		if !slices.ContainsFunc(kinds, func(k schema.GroupVersionKind) bool { return k.GroupKind() == kind.GroupKind() }) {
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

// find reads the object that a user names. A word may stand for kinds of several groups,
// as cluster does: then it is the one that has an object of the name.
func (c *cluster) find(ctx context.Context, asked named) (*manifest.Document, error) {
	kinds, err := c.meant(asked.kind)
	if err != nil {
		return nil, err
	}
	for _, kind := range kinds {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		err := c.Reader.Get(ctx, client.ObjectKey{Namespace: c.namespace, Name: asked.name}, object)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, unread(fmt.Errorf("could not tell: read %s %s: %w", kind.Kind, asked.name, err))
		}
		text, err := object.MarshalJSON()
		if err != nil {
			return nil, unread(err)
		}
		document, err := manifest.Served(asked.String(), kind, text)
		if err != nil {
			return nil, unread(err)
		}
		return document, nil
	}
	return nil, exit{code: exitNo, err: fmt.Errorf("%s not found in namespace %s", asked, c.namespace)}
}

// workers is how many hops are read at once.
const workers = 16

// lineage reads hops of this cluster. The share of a namespace is that of the server's
// many askers; here there is one.
func (c *cluster) lineage(releases lineagecluster.Releases) (*lineagecluster.Reader, error) {
	reader, err := lineagecluster.New(lineagecluster.Options{
		Config: c.config, Releases: releases,
		Share: lineagecluster.Share{QPS: qps, Burst: burst, Concurrency: workers},
	})
	if err != nil {
		return nil, unread(err)
	}
	return reader, nil
}

// unread ends the program because the cluster could not be read.
func unread(err error) error { return exit{code: exitCluster, err: err} }

// need ends the program where kinds could not be read without which there is no answer.
func need(s *state.State, namespace string, kinds ...schema.GroupKind) error {
	if missing := s.Unread(namespace, kinds...); missing != nil {
		return unread(missing)
	}
	return nil
}

// unserved takes it that a kind which the cluster does not serve has no objects.
func unserved(s *state.State, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := s.Unread("", kind); missing != nil && meta.IsNoMatchError(missing.Reason) {
			s.SetUnread(kind, "", nil)
		}
	}
}
