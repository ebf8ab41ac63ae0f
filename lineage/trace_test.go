package lineage_test

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// formatOutcome formats an outcome as one line for use in test tables.
func formatOutcome(outcome lineage.Outcome) string {
	switch o := outcome.(type) {
	case lineage.Resolved:
		return "resolved " + lineage.ChainString(o.Chain)
	case lineage.Unmanaged:
		return "unmanaged " + o.Top.String() + ": " + string(o.Why)
	case lineage.Ambiguous:
		text := "ambiguous"
		for _, branch := range o.Branches {
			text += " " + branch.Release.Namespace + "/" + branch.Release.Name
		}
		return text
	case lineage.Broken:
		return "broken " + o.Hop.Ref.String() + ": " + string(o.Why)
	case lineage.Unknown:
		if o.Lasting {
			return "unknown permanently " + o.Hop.Ref.String()
		}
		return "unknown temporarily " + o.Hop.Ref.String()
	}
	return "no outcome"
}

func trace(world *chains.World) lineage.Outcome {
	return lineage.Trace(context.Background(), world.Start, world)
}

func TestTrace_KnownChainsResolve(t *testing.T) {
	for _, named := range chains.Known() {
		t.Run(named.Name, func(t *testing.T) {
			world := named.World()
			outcome := trace(world)
			if diff := cmp.Diff("resolved "+named.Path, formatOutcome(outcome)); diff != "" {
				t.Fatalf("wanted (-), got (+):\n%s", diff)
			}
			chain := outcome.(lineage.Resolved).Chain
			if got, want := len(world.Reads()), len(chain)-1; got != want {
				t.Errorf("%d reads, wanted one a hop: %d", got, want)
			}
		})
	}
}

func TestTrace(t *testing.T) {
	dropUIDs := func(w *chains.World) {
		for _, object := range w.Objects {
			object.UID = ""
		}
	}
	for _, test := range []struct {
		name    string
		diagram []string
		change  func(*chains.World)
		want    string
		reason  string
	}{
		{
			name:    "a Pod with neither owner nor label is unmanaged",
			diagram: []string{"Pod shop/p"},
			want:    "unmanaged Pod shop/p: no owner and no Flux label",
		},
		{
			name:    "a workload with no label is the unmanaged top",
			diagram: []string{"Pod shop/p < ReplicaSet r < Deployment d"},
			want:    "unmanaged Deployment shop/d: no owner and no Flux label",
		},
		{
			name:    "a cluster-scoped owner is followed",
			diagram: []string{"Pod shop/p < Node n"},
			want:    "unmanaged Node n: no owner and no Flux label",
		},
		{
			name:    "a label that names no release is no evidence",
			diagram: []string{"Pod shop/p @ shop/web !gone"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
		},
		{
			name:    "a label that names a release elsewhere gets the same wording",
			diagram: []string{"Pod shop/p @ bank/vault"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
			reason:  "a different one would say what exists in another namespace",
		},
		{
			name:    "a release elsewhere that deploys to a third namespace is not taken",
			diagram: []string{"Pod shop/p @ bank/vault ->safe"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
		},
		{
			name:    "a release of the same namespace that has a kubeConfig is not taken",
			diagram: []string{"Pod shop/p @ shop/web !remote"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
		},
		{
			name:    "a label is no evidence in a cluster without HelmReleases",
			diagram: []string{"Pod shop/p @ shop/web !nokind"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
		},
		{
			name:    "a label on a cluster-scoped owner is not taken",
			diagram: []string{"Pod shop/p < Node n @ flux/web"},
			want:    "unmanaged Node n: the Flux label names no release that deploys here",
		},
		{
			name:    "a label whose release could not be read now is unknown",
			diagram: []string{"Pod shop/p @ shop/web !timeout"},
			want:    "unknown temporarily HelmRelease shop/web",
		},
		{
			name:    "a label whose release we may not read is unknown permanently",
			diagram: []string{"Pod shop/p @ shop/web !forbidden"},
			want:    "unknown permanently HelmRelease shop/web",
		},
		{
			name:    "an owner that is gone breaks the chain",
			diagram: []string{"Pod shop/p < ReplicaSet r < Deployment d !gone @ shop/web"},
			want:    "broken Deployment shop/d: an owner reference leads to no such object",
		},
		{
			name:    "an owner with another uid breaks the chain with the same words",
			diagram: []string{"Pod shop/p < ReplicaSet r !uid @ shop/web"},
			want:    "broken ReplicaSet shop/r: an owner reference leads to no such object",
		},
		{
			name:    "an owner that could not be read now is unknown",
			diagram: []string{"Pod shop/p < ReplicaSet r !timeout"},
			want:    "unknown temporarily ReplicaSet shop/r",
		},
		{
			name:    "an owner we may not read is unknown permanently",
			diagram: []string{"Pod shop/p < Kafka k !forbidden"},
			want:    "unknown permanently Kafka shop/k",
		},
		{
			name:    "an owner of a kind that nobody serves is unknown permanently",
			diagram: []string{"Pod shop/p < Kafka k !nokind"},
			want:    "unknown permanently Kafka shop/k",
		},
		{
			name:    "owners that own each other are a cycle",
			diagram: []string{"Pod shop/p < ConfigMap a < ConfigMap b < ConfigMap a"},
			want:    "broken ConfigMap shop/a: the owner references form a cycle",
		},
		{
			name:    "a release labelled for itself is a cycle",
			diagram: []string{"Pod shop/p @ shop/web @ shop/web !child"},
			want:    "broken HelmRelease shop/web: the owner references form a cycle",
		},
		{
			name:    "a Pod that names a ConfigMap of its own beside its controller changes nothing",
			diagram: []string{"Pod shop/p < ReplicaSet r @ shop/web", "Pod shop/p <- ConfigMap mine @ shop/db"},
			want:    "resolved Pod shop/p < ReplicaSet r < HelmRelease shop/web",
			reason:  "other references count only where the controller says nothing",
		},
		{
			name:    "a Pod owned only by a ConfigMap of its own is unmanaged",
			diagram: []string{"Pod shop/p < ConfigMap mine"},
			want:    "unmanaged ConfigMap shop/mine: no owner and no Flux label",
		},
		{
			name:    "other references are followed when the controller's chain is unmanaged",
			diagram: []string{"Pod shop/p < ReplicaSet r", "Pod shop/p <- ConfigMap c @ shop/web"},
			want:    "resolved Pod shop/p < ConfigMap c < HelmRelease shop/web",
		},
		{
			name:    "the object's own label counts when all its owners are unmanaged",
			diagram: []string{"Pod shop/p < ReplicaSet r", "Pod shop/p @ shop/web"},
			want:    "resolved Pod shop/p < HelmRelease shop/web",
		},
		{
			name:    "the object's own label does not count against its owners' release",
			diagram: []string{"Pod shop/p < ReplicaSet r @ shop/web", "Pod shop/p @ shop/db"},
			want:    "resolved Pod shop/p < ReplicaSet r < HelmRelease shop/web",
		},
		{
			name:    "two releases are ambiguous, in the order of their names",
			diagram: []string{"Pod shop/p <- ConfigMap a @ shop/web", "Pod shop/p <- ConfigMap b @ shop/db"},
			want:    "ambiguous shop/db shop/web",
		},
		{
			name:    "the same release through two references is resolved",
			diagram: []string{"Pod shop/p <- ConfigMap a @ shop/web", "Pod shop/p <- ConfigMap b @ shop/web"},
			want:    "resolved Pod shop/p < ConfigMap a < HelmRelease shop/web",
		},
		{
			name: "two owners with one owner above them are not a cycle",
			diagram: []string{
				"Pod shop/p <- ConfigMap a < Deployment d @ shop/web",
				"Pod shop/p <- ConfigMap b < Deployment d",
			},
			want: "resolved Pod shop/p < ConfigMap a < Deployment d < HelmRelease shop/web",
		},
		{
			name: "an unknown reference outranks a broken one",
			diagram: []string{
				"Pod shop/p <- ConfigMap a !gone", "Pod shop/p <- ConfigMap b !timeout", "Pod shop/p <- ConfigMap c @ shop/web",
			},
			want: "unknown temporarily ConfigMap shop/b",
		},
		{
			name: "a broken reference outranks two releases",
			diagram: []string{
				"Pod shop/p <- ConfigMap a @ shop/web", "Pod shop/p <- ConfigMap b @ shop/db", "Pod shop/p <- ConfigMap c !gone",
			},
			want: "broken ConfigMap shop/c: an owner reference leads to no such object",
		},
		{
			name:    "a release without application labels ends the walk when nothing is above it",
			diagram: []string{"Pod shop/p < ReplicaSet r @ shop/web !child"},
			want:    "resolved Pod shop/p < ReplicaSet r < HelmRelease shop/web",
		},
		{
			name:    "a child release whose parent could not be read is unknown",
			diagram: []string{"Pod shop/p @ shop/web-db @ shop/web !timeout"},
			want:    "unknown temporarily HelmRelease shop/web",
			reason:  "the parent may name the class",
		},
		{
			name:    "a child release stands when its label names a release elsewhere",
			diagram: []string{"Pod shop/p @ shop/web-db !child @ bank/web"},
			want:    "resolved Pod shop/p < HelmRelease shop/web-db",
		},
		{
			name:    "an application's release ends the walk though it has a label itself",
			diagram: []string{"Pod shop/p @ shop/web", "HelmRelease shop/web @ shop/umbrella"},
			want:    "resolved Pod shop/p < HelmRelease shop/web",
		},
		{
			name:    "an owner release with a kubeConfig never ends a chain",
			diagram: []string{"Pod shop/p < HelmRelease web !remote"},
			want:    "unmanaged HelmRelease shop/web: no owner and no Flux label",
		},
		{
			name:    "an owner release with a kubeConfig is passed on the way to its parent",
			diagram: []string{"Pod shop/p < HelmRelease guest !remote < HelmRelease web"},
			want:    "resolved Pod shop/p < HelmRelease shop/guest < HelmRelease shop/web",
		},
		{
			name:    "a release can be traced itself",
			diagram: []string{"HelmRelease shop/web-db @ shop/web"},
			want:    "resolved HelmRelease shop/web-db < HelmRelease shop/web",
		},
		{
			name:    "releases of one name in two namespaces are ambiguous",
			diagram: []string{"Pod shop/p <- ConfigMap a @ shop/web", "Pod shop/p <- ConfigMap b @ flux/web ->shop"},
			want:    "ambiguous flux/web shop/web",
		},
		{
			name:    "an unmanaged owner does not hide an earlier release",
			diagram: []string{"Pod shop/p <- ConfigMap a @ shop/web", "Pod shop/p <- ConfigMap b"},
			want:    "resolved Pod shop/p < ConfigMap a < HelmRelease shop/web",
		},
		{
			name:    "a label that names no release is reported before an unmanaged owner",
			diagram: []string{"Pod shop/p < ReplicaSet r", "Pod shop/p @ shop/web !gone"},
			want:    "unmanaged Pod shop/p: the Flux label names no release that deploys here",
		},
		{
			name:    "the chain ends at a release whose own owner is unmanaged",
			diagram: []string{"Pod shop/p @ shop/web < ConfigMap c"},
			want:    "resolved Pod shop/p < HelmRelease shop/web",
		},
		{
			name:    "objects from files need no UID to be told apart",
			diagram: []string{"Pod shop/web < ConfigMap a < ConfigMap web @ shop/web @ flux/web ->shop"},
			change:  dropUIDs,
			want:    "resolved Pod shop/web < ConfigMap a < ConfigMap web < HelmRelease shop/web < HelmRelease flux/web",
		},
		{
			name:    "an earlier object of the same name is no cycle",
			diagram: []string{"Pod shop/p < ConfigMap c", "Pod shop/old @ shop/web"},
			change: func(w *chains.World) {
				w.Start = new(*w.Start)
				w.Start.Name, w.Start.Owners[0] = "old", reference("v1", "Pod", "old")
			},
			want: "resolved Pod shop/old < Pod old < HelmRelease shop/web",
		},
		{
			name:    "a reference without a UID does not leave the namespace",
			diagram: []string{"Pod shop/p < Node n"},
			change:  func(w *chains.World) { w.Start.Owners[0].UID = "" },
			want:    "broken Node shop/n: an owner reference leads to no such object",
		},
		{
			name:    "a broken reference outranks a later release",
			diagram: []string{"Pod shop/p <- ConfigMap a !gone", "Pod shop/p <- ConfigMap b @ shop/web"},
			want:    "broken ConfigMap shop/a: an owner reference leads to no such object",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			world := chains.Draw(test.diagram...)
			if test.change != nil {
				test.change(world)
			}
			got := formatOutcome(trace(world))
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Fatalf("wanted (-), got (+): %s\n%s", test.reason, diff)
			}
		})
	}
}

func TestResolved_ReleasesNearestFirst(t *testing.T) {
	outcome := trace(chains.Draw("Pod shop/p @ shop/a @ shop/b < HelmRelease guest !remote < HelmRelease web"))
	var names []string
	for _, release := range outcome.(lineage.Resolved).Releases() {
		names = append(names, release.Name)
	}
	if diff := cmp.Diff([]string{"a", "b", "web"}, names); diff != "" {
		t.Fatalf("wanted (-), got (+):\n%s", diff)
	}
}

func TestTrace_ApplicationLabels(t *testing.T) {
	const noOwner = ": " + string(lineage.WhyNoOwner)
	web := lineage.Application{Group: "apps.cozystack.io", Kind: "App", Name: "web"}
	for name, tt := range map[string]struct {
		diagram string // its last object gets the labels of the application web
		found   string // the release that a search by labels returns
		want    string
	}{
		"on a Pod":                  {"Pod shop/p", "web", "resolved Pod shop/p < HelmRelease shop/web"},
		"on an owner":               {"Pod shop/p < ConfigMap c", "web", "resolved Pod shop/p < ConfigMap c < HelmRelease shop/web"},
		"on a remote release":       {"Pod shop/p < HelmRelease guest !remote", "web", "unmanaged HelmRelease shop/guest" + noOwner},
		"on a cluster-scoped owner": {"Pod shop/p < Node n", "web", "unmanaged Node n" + noOwner},
		"of a remote release":       {"Pod shop/p", "web !remote", "unmanaged Pod shop/p" + noOwner},
		"of another application":    {"Pod shop/p", "db", "unmanaged Pod shop/p" + noOwner},
	} {
		t.Run(name, func(t *testing.T) {
			world := chains.Draw(tt.diagram)
			world.Objects[len(world.Objects)-1].Labels = web.Labels()
			get := getter(func(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
				if ref.Application == web {
					return chains.Draw("HelmRelease " + tt.found).Start, nil
				}
				return world.Get(ctx, ref)
			})

			if got := formatOutcome(lineage.Trace(t.Context(), world.Start, get)); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestTrace_IncompleteReferenceIsBrokenWithoutARead(t *testing.T) {
	for kind, name := range map[string]string{"ConfigMap": "", "": "mine"} {
		world := chains.Draw("Pod shop/p")
		world.Start.Owners = append(world.Start.Owners, reference("v1", kind, name))
		outcome := trace(world)
		if _, broken := outcome.(lineage.Broken); !broken || len(world.Reads()) > 0 {
			t.Errorf("kind %q, name %q: got %s after the reads %v", kind, name, formatOutcome(outcome), world.Reads())
		}
	}
}

func TestIsApplication_NeedsAllThreeLabels(t *testing.T) {
	web := lineage.Application{Group: "apps.cozystack.io", Kind: "App", Name: "web"}
	for key := range web.Labels() {
		release := &lineage.Object{Labels: web.Labels()}
		delete(release.Labels, key)
		if lineage.IsApplication(release) {
			t.Errorf("a release without %s is an application", key)
		}
	}
}

func TestApplication_FirstReleaseByNameWins(t *testing.T) {
	web := lineage.Application{Group: "apps.cozystack.io", Kind: "App", Name: "web"}
	var releases []*lineage.Object
	for _, name := range []string{"b", "a", "c"} {
		releases = append(releases, &lineage.Object{Name: name, Labels: web.Labels(), Release: &lineage.Release{}})
	}
	if got := web.Release(releases).Name; got != "a" {
		t.Errorf("got the release %s, want a", got)
	}
}
