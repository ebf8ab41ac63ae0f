package feed_test

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// Until a namespace is adopted, its releases name classes but have no class label.
func TestReferrers_IncludesUnderivedReleases(t *testing.T) {
	const release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: %s, namespace: shop, labels: {apps.cozystack.io/affinity-class: %q}}\nspec: {values: {affinityClass: %q}}\n---\n"
	server := apiserver.New(t, fmt.Sprintf(release, "derived", "dc1", "dc1")+fmt.Sprintf(release, "named", "", "dc1")+
		fmt.Sprintf(release, "moved", "dc1", "dc2")+fmt.Sprintf(release, "other", "dc2", "dc2")+fmt.Sprintf(release, "mended", "", "dc1"))
	reader, err := client.New(server.Config(), client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	s := state.New(state.Options{})
	if err := (feed.Cluster{Reader: reader, Mapper: reader.RESTMapper()}).List(t.Context(), s, "", state.HelmRelease); err != nil {
		t.Fatal(err)
	}
	server.Add(t, []byte(`{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"mended","namespace":"shop"}}`)) // the State does not see this update
	names, total, err := feed.NewPolicies(s, reader).Referrers(t.Context(), "dc1", 5)
	if got, want := fmt.Sprint(names, total, err), "[HelmRelease shop/derived HelmRelease shop/moved HelmRelease shop/named] 3 <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReferrers_IncludesNamespaces(t *testing.T) {
	const namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: %s, annotations: {affinity.cozystack.io/%s: %q}}\n---\n"
	server := apiserver.New(t, fmt.Sprintf(namespace, "a", "default-class", "dc1")+fmt.Sprintf(namespace, "b", "allowed-classes", "dc2, dc1")+
		fmt.Sprintf(namespace, "c", "allowed-classes", "dc10"))
	config := server.Config()
	config.Wrap(feed.FieldFilterTransport)
	reader, err := client.New(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	names, total, err := feed.NewPolicies(state.New(state.Options{}), reader).Referrers(t.Context(), "dc1", 5)
	if got, want := fmt.Sprint(names, total, err), "[Namespace a Namespace b] 2 <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
