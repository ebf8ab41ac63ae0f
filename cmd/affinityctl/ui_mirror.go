package main

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// holding is what the page holds for all questions; nothing where each reads by itself.
type holding struct {
	mirror *feed.Mirror
	owners *manifest.Index // of files
	loan   *feed.Loan      // of one question, until it is answered
}

// placed spares a State of all that is placed the placing of nodes and Pods, where it can. It gives
// the Mirror from which the State is to be filled.
func (h holding) placed(options *state.Options) *feed.Mirror {
	if h.loan == nil || options.Extent != "" || !h.loan.Take(h.mirror) {
		return h.mirror
	}
	options.Placed = h.loan.Placed
	return h.loan.Mirror
}

// holdingKey has it in the context of a verb that the page asks.
type holdingKey struct{}

func holdingOf(verb *cobra.Command) (held holding) {
	if verb != nil && verb.Context() != nil {
		held, _ = verb.Context().Value(holdingKey{}).(holding)
	}
	return held
}

// hold reads what the page shows, once for all questions. Behind a proxy nothing of a cluster is
// held: each user may see another part of it.
func (o *uiOptions) hold(cmd *cobra.Command) (err error) {
	kinds := audit.KnownKinds()
	mirror := &feed.Mirror{Reduce: func(d *manifest.Document) any {
		if d.Object.GroupKind == eventKind && bytes.Contains(d.JSON, []byte(server)) {
			return new(*d)
		}
		if told := heldToOf(d); told != nil {
			return told
		}
		return kinds.Templates(d)
	}}
	switch {
	case len(o.files) > 0:
		o.mirror = mirror
		err = o.holdFiles(cmd)
	case !o.proxied:
		o.mirror = mirror
		err = o.holdCluster(cmd.Context())
	}
	if first := new(feed.Loan); err == nil && first.Take(o.mirror) { // so that no question has to place them all
		first.Return()
	}
	return err
}

func (o *uiOptions) holdFiles(cmd *cobra.Command) error {
	files := feed.NewFiles(state.New(o.rules))
	files.Existing = true
	err := o.sourceFor(cmd).text(metav1.NamespaceDefault).Each(o.files, func(d *manifest.Document) error {
		return cmp.Or(cmd.Context().Err(), o.mirror.Add(files, d))
	})
	if err != nil && cmd.Context().Err() == nil {
		return err
	}
	o.owners = manifest.NewIndex(ownersIn(o.mirror)...)
	return warn(cmd.ErrOrStderr(), files.Findings)
}

// holdCluster follows the kinds that are served now. What is not followed a verb reads by itself,
// and says what is wrong.
func (o *uiOptions) holdCluster(ctx context.Context) error {
	cluster, err := o.connect()
	if err != nil {
		return err
	}
	kinds := slices.DeleteFunc(runningKinds(), func(kind schema.GroupKind) bool { return state.Lookup(kind) != nil })
	for _, row := range state.Kinds(state.New(o.rules).Options()) {
		kinds = append(kinds, row.GroupKind())
	}
	served, err := feed.Served(cluster.kinds, append(kinds, audit.NamespaceAffinity)...)
	if err != nil {
		o.say(err.Error())
	}
	o.mirror.Follow(ctx, cluster.config, slices.DeleteFunc(served, func(r feed.Resource) bool {
		row := state.Lookup(r.GroupKind())
		return row != nil && !row.Preferred && row.Version != r.Version
	})...)
	return nil
}

// ownersIn are the objects of a Mirror's files that a walk may come to: of Pods and the other
// kinds of a State those alone of which some object names one as its owner.
func ownersIn(mirror *feed.Mirror) (known []manifest.Document) {
	named := map[string]bool{}
	for _, held := range mirror.Files() {
		var owners []metav1.OwnerReference
		if t, ok := held.Reduced.(*audit.Templates); ok {
			known, owners = append(known, t.Owner), t.Owner.Object.Owners
		} else if held.Object != nil {
			owners = held.Object.GetOwnerReferences()
		}
		for i := range owners {
			named[owners[i].Kind] = true
		}
	}
	for _, held := range mirror.Files() {
		if held.Object != nil && named[held.Kind.Kind] {
			known = append(known, manifest.Document{Object: lineage.FromMeta(held.Kind, held.Object)})
		}
	}
	return known
}
