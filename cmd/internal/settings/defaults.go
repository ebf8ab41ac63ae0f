package settings

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/config"
)

// This file describes the default installation, which affinityctl assumes if it has no settings to read. The server's
// own flags have other defaults, because the chart turns a setting off by omitting its flag.

// DefaultRules returns the rules that the chart's default values give the server. A test compares them with the
// rendered chart.
func DefaultRules() state.Options {
	return state.Options{
		Tenants: state.FromTenants,
		Binary:  policy.Binary{UnsatisfiableRequire: v1alpha1.Deny},
		Scope: policy.Scope{
			AllMode:        policy.Standard,
			PlatformMode:   policy.Deny,
			PlatformInject: true,
			ReservedNodes:  policy.Deny,
			Excluded: []string{
				"affinity-system", "gke-gmp-system", "gmp-system", "kube-system", "local-path-storage", "mount-s3",
				"openshift-multus", "openshift-network-diagnostics",
			},
		},
	}
}

// DefaultKinds returns the settings of the default installation that say which kinds the server may read. Its other
// fields are empty. The caller must not change the result.
func DefaultKinds() *Settings { return defaultKinds() }

// defaultKinds reads the lists of kinds from the rendered chart. It panics if the embedded manifests are malformed.
var defaultKinds = sync.OnceValue(func() *Settings {
	s := &Settings{ReadableKinds: Resources{}, ReadableKindsComplete: true}
	for _, file := range []string{config.ServerRole, config.OwnerKinds, config.Settings} {
		for document := range strings.SplitSeq(file, "\n---\n") {
			if err := s.addKinds(document); err != nil {
				panic(fmt.Errorf("read the embedded manifests of the chart: %w", err))
			}
		}
	}
	return s
})

// addKinds adds the kinds that a ClusterRole lets the server get, or that the ConfigMap of the settings lists as
// unchecked. It ignores other objects.
func (s *Settings) addKinds(document string) error {
	var object rbacv1.ClusterRole // its metadata serves for the other kinds too
	if err := yaml.Unmarshal([]byte(document), &object); err != nil {
		return err
	}
	if text, ok := object.Annotations[uncheckedKindsAnnotation]; ok {
		return json.Unmarshal([]byte(text), &s.UncheckedKinds)
	}

	for _, rule := range object.Rules {
		if object.Kind != "ClusterRole" || !slices.Contains(rule.Verbs, "get") || len(rule.ResourceNames) > 0 {
			continue
		}
		for _, group := range rule.APIGroups {
			s.ReadableKinds[group] = append(s.ReadableKinds[group], rule.Resources...)
		}
	}
	return nil
}
