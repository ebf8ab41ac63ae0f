package regression

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/plainpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// findClassLosses returns the losses that do not depend on the namespace.
func (c comparison) findClassLosses() (found []Finding) {
	for _, name := range c.before.policies.Names() {
		if !c.before.isReported(name) {
			continue
		}
		if f, isLoss := c.compareClass(name); isLoss {
			found = append(found, f)
		}
		if prefixes := c.revokedPrefixes(name); len(prefixes) > 0 {
			found = append(found, newClassLoss(name, reasonWithdrawn, "would revoke a grant", "is no longer granted to "+strings.Join(prefixes, ", ")))
		}
	}
	return found
}

// findUnusableNewClasses warns about each new class whose Pods could not run, unless one of the known findings is about
// that class. It is only a warning, because the nodes may be the next step.
func (c comparison) findUnusableNewClasses(known []Finding) (found []Finding) {
	for _, name := range c.after.policies.Names() {
		is := c.after.plain.Naming(name)
		isNew := c.before.pools[name].class == nil && c.after.isReported(name)
		isKnown := slices.ContainsFunc(known, func(f Finding) bool { return f.Class == name && f.Reason == is.Reason })
		if !isNew || is.CanRun() || isKnown {
			continue
		}

		f := newClassLoss(name, "", "", "")
		f.describeStop("new Pods of class "+name, is)
		if missing := taints.FindMissingToleration(c.after.pools[name].class, slices.Collect(maps.Values(c.after.nodes))); missing != nil && f.Fixes == nil {
			f.Fixes = []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: missing.Fix}}
		}
		found = append(found, f)
	}
	return found
}

// findEarlierEvictions warns about each class whose Pods would be evicted when a toleration expires, if that limit is new
// or shorter, or if the class becomes the default of a namespace.
func (c comparison) findEarlierEvictions() (found []Finding) {
	isNewDefault := map[string]bool{}
	for name, is := range c.after.plain.Namespaces {
		if was := c.before.plain.Namespaces[name]; was == nil || was.Unnamed.Class != is.Unnamed.Class {
			isNewDefault[is.Unnamed.Class] = true
		}
	}

	for _, name := range c.after.policies.Names() {
		at := slices.IndexFunc(c.after.pools[name].expiries, func(is checks.Expiry) bool {
			wasAsShort := func(was checks.Expiry) bool { return was.Taint == is.Taint && was.Seconds <= is.Seconds }
			return isNewDefault[name] || !slices.ContainsFunc(c.before.pools[name].expiries, wasAsShort)
		})
		if at >= 0 && c.after.isReported(name) {
			f := fromCheck(c.after.pools[name].expiries[at].Finding(name))
			f.phrase = "would have its Pods evicted"
			found = append(found, f)
		}
	}
	return found
}

func newClassLoss(class, reason, phrase, problem string) Finding {
	f := fromCheck(checks.NewClassFinding(class, checks.Warning, reason, problem))
	f.phrase = phrase
	return f
}

// compareClass returns the worst loss of a class that is valid before the change.
func (c comparison) compareClass(name string) (f Finding, isLoss bool) {
	was, is := c.before.plain.Naming(name), c.after.plain.Naming(name)
	old, edited := c.before.pools[name].class, c.after.pools[name].class

	// 1. The class is deleted.
	if edited == nil {
		return newClassLoss(name, reasonWithdrawn, "would be gone", "is gone, so new Pods can no longer name it"), true
	}

	// 2. Its Pods get less far. To remove the nodes of a class that nobody depends on is how a pool is retired.
	if is.IsWorseThan(was) {
		f = newClassLoss(name, "", "", "")
		f.describeStop("new Pods of class "+name, is)
		isRetired := is.Stage == plainpod.NoNode && !narrowsSelector(old, edited) && !c.after.isNeeded(name)
		if isRetired || is.CanRun() {
			f.Fixes = nil
			return f, true
		}

		f.Correction = c.correctClass(name)
		if blocking := c.findTaintsInTheWay(edited); is.Reason == checks.ReasonNodesNotTolerated && blocking != nil {
			f.Fixes = []fix.Fix{advise.TolerateInClass(name, blocking)}
		}
		if was.CanRun() {
			f.fail(is)
		}
		return f, true
	}

	// 3. No node shows whether its Pods still run.
	if reason, edit := c.findUnconfirmedEdit(name); edit != "" {
		f = newClassLoss(name, reason, "", edit+", and has no node to confirm that its Pods still run")
		f.Fixes = []fix.Fix{advise.StartOneNode}
		f.isDoubt = true
		return f, true
	}

	// 4. Its Pods run, but their images may not.
	if platform := taints.GainedPlatform([]*affinityclass.Class{old}, was.Nodes, is.Nodes); platform != "" {
		return newClassLoss(name, reasonNewPlatform, "would gain a platform", "gains nodes with "+platform+", where the images of its Pods may not run"), true
	}
	return Finding{}, false
}

// findUnconfirmedEdit describes an edit that could keep Pods off the future nodes of a class, or returns "".
func (c comparison) findUnconfirmedEdit(name string) (reason, edit string) {
	was, is := c.before.plain.Naming(name), c.after.plain.Naming(name)
	old, edited := c.before.pools[name].class, c.after.pools[name].class

	for _, spread := range edited.Scheduling().TopologySpread {
		key := string(spread.TopologyKey)
		had, has := len(plainpod.Domains(was.Nodes, key)), len(plainpod.Domains(is.Nodes, key))
		if has < min(had, int(spread.MinDomains)) && !is.HasNodePool {
			return reasonUnconfirmed, "loses a value of " + key + " that its minDomains needs"
		}
	}
	if len(is.Nodes) > 0 {
		return "", ""
	}

	for _, key := range strictSpreadKeys(edited) {
		if !slices.Contains(strictSpreadKeys(old), key) && !c.after.hasNodeLabel(key) {
			return reasonUnconfirmed, "spreads over the unknown label " + key
		}
	}

	isEmpty := len(c.after.pools[name].missing) == 0
	remains := func(node *corev1.Node) bool { return c.after.nodes[node.Name] != nil }
	switch lost := lostTolerations(old, edited); {
	case is.HasNodePool: // it confirms the selector and the tolerations
	case isEmpty && narrowsSelector(old, edited):
		return reasonUnconfirmed, "selects " + edited.String() + " instead of " + old.String()
	case len(lost) > 0:
		return checks.ReasonNodesNotTolerated, "no longer tolerates " + strings.Join(lost, ", ")
	case slices.ContainsFunc(was.Nodes, remains): // an autoscaler deletes nodes, but does not relabel them
		return reasonUnconfirmed, "loses its nodes through a change of their labels"
	}
	return "", ""
}

// revokedPrefixes returns the entries such as "preview-*" that a reservation no longer grants. Their namespaces come
// and go, so none may exist now. A report on one namespace has the loss of that namespace instead.
func (c comparison) revokedPrefixes(class string) (revoked []string) {
	is := c.after.pools[class]
	if len(is.taints) == 0 || c.after.selected != "" {
		return nil
	}

	for _, grant := range c.before.pools[class].grants {
		if strings.HasSuffix(grant, "*") && !is.class.Grants(grant) {
			revoked = append(revoked, grant)
		}
	}
	return revoked
}

// narrowsSelector reports whether some possible node matches only the old version of a class.
func narrowsSelector(old, edited *affinityclass.Class) bool {
	if old == edited {
		return false
	}
	affinity := &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: old.Scheduling().NodeAffinity.Required}
	return len(edited.Check(affinityclass.ConstraintsOf(&corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: affinity}}))) > 0
}

// lostTolerations names the lasting taints that only the old version of a class tolerates.
func lostTolerations(old, edited *affinityclass.Class) (lost []string) {
	for _, was := range old.Scheduling().Tolerations {
		covers := func(is v1alpha1.Toleration) bool {
			coversValue := is.Operator == corev1.TolerationOpExists || was.Operator != corev1.TolerationOpExists && is.Value == was.Value
			return coversValue && (is.Key == "" || is.Key == was.Key) && (is.Effect == "" || is.Effect == was.Effect)
		}
		isOptional := was.Effect == corev1.TaintEffectPreferNoSchedule || taints.IsTransient(was.Key)
		if !isOptional && !slices.ContainsFunc(edited.Scheduling().Tolerations, covers) {
			taint := corev1.Taint{Key: cmp.Or(was.Key, "*"), Value: string(was.Value), Effect: was.Effect}
			lost = append(lost, strings.TrimSuffix(taint.ToString(), ":"))
		}
	}
	return lost
}

// strictSpreadKeys returns the labels that a node needs for the spread constraints of a class.
func strictSpreadKeys(class *affinityclass.Class) (keys []string) {
	for _, spread := range class.Scheduling().TopologySpread {
		if spread.WhenUnsatisfiable == corev1.DoNotSchedule {
			keys = append(keys, string(spread.TopologyKey))
		}
	}
	return keys
}
