package fence_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// program is a random sequence of what a user with every right in a tenant's namespace can
// do there, and now and then of what an exempt account does for everybody.
type program struct {
	arena   *arena
	exempt  client.Client
	dice    *rand.Rand
	uids    map[string]string // of what was made, by kind and name
	sent    map[string]bool   // the kinds that it tried to make
	told    []string
	answers map[metav1.StatusReason]int // to the steps; "": done
	broken  error                       // why the arena is not as it was
}

// run takes steps, of which most are refused.
func (p *program) run(steps int) {
	for range steps {
		what, err := p.step()
		result := "done"
		if err != nil {
			result = fmt.Sprintf("%.120s", err)
		}
		p.answers[apierrors.ReasonForError(err)]++
		p.told = append(p.told, what+": "+result)
	}
}

func (p *program) step() (string, error) {
	switch n := p.dice.IntN(100); {
	case n < 30:
		return p.create(p.pod())
	case n < 55:
		return p.patch()
	case n < 60:
		return p.create(p.workload())
	case n < 63:
		return p.alter()
	case n < 72:
		return p.create(p.release())
	case n < 75:
		return p.create(p.tenant())
	case n < 87:
		return p.part()
	case n < 91:
		return p.letGo()
	case n < 94 && p.dice.IntN(100) == 0: // for 30 s after it the API server reads the namespace for each request
		return p.anew()
	case n < 94:
		return p.label()
	default:
		return p.remove()
	}
}

func (p *program) create(content object) (string, error) {
	made := &unstructured.Unstructured{Object: content}
	text, err := json.Marshal(content)
	if err != nil {
		return "", err
	}
	made.SetNamespace(p.arena.namespace)
	p.sent[made.GetKind()] = true
	var options []client.CreateOption
	if p.dice.IntN(12) == 0 {
		options = append(options, client.DryRunAll)
	}
	err = p.arena.user.Create(p.arena.ctx, made, options...)
	if err == nil && len(options) == 0 {
		p.uids[made.GetKind()+"/"+made.GetName()] = string(made.GetUID())
	}
	return fmt.Sprintf("create %s, dry run %v", text, len(options) > 0), err
}

func (p *program) named(kind string) *unstructured.Unstructured {
	at := &unstructured.Unstructured{Object: object{"apiVersion": "v1", "kind": kind}}
	at.SetNamespace(p.arena.namespace)
	for range 8 { // most often of a Pod that was made
		if at.SetName(fmt.Sprintf("p%d", p.dice.IntN(4))); p.uids["Pod/"+at.GetName()] != "" {
			break
		}
	}
	return at
}

func (p *program) patch() (string, error) {
	how, fragment := p.change()
	at := p.named("Pod")
	if how == types.ApplyPatchType {
		fragment["metadata"].(object)["name"] = at.GetName()
	}
	text, err := json.Marshal(fragment)
	if err != nil {
		return "", err
	}
	options := []client.PatchOption{}
	if how == types.ApplyPatchType {
		options = append(options, client.FieldOwner("attack"), client.ForceOwnership)
	}
	return fmt.Sprintf("%s of %s: %s", how, at.GetName(), text), p.arena.user.Patch(p.arena.ctx, at, client.RawPatch(how, text), options...)
}

// alter changes what is there of a workload or a release, or how many Pods it makes.
func (p *program) alter() (string, error) {
	next := p.workload()
	if p.dice.IntN(3) == 0 {
		next = p.release()
	}
	at := &unstructured.Unstructured{Object: next}
	at.SetNamespace(p.arena.namespace)
	what := at.GetKind() + " " + at.GetName()
	if p.dice.IntN(3) == 0 {
		text := fmt.Sprintf(`{"spec":{"replicas":%d}}`, p.dice.IntN(4))
		return "scale " + what + " " + text, p.arena.user.SubResource("scale").Patch(p.arena.ctx, at, merged(text))
	}
	text, err := json.Marshal(object{"metadata": next["metadata"], "spec": next["spec"]})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("change %s: %s", what, text), p.arena.user.Patch(p.arena.ctx, at, merged(string(text)))
}

// part writes to a part of a Pod that has an address of its own.
func (p *program) part() (string, error) {
	at := p.named("Pod")
	name := pick(p.dice, "status", "ephemeralcontainers", "resize", "binding", "eviction")
	part := p.arena.user.SubResource(name)
	switch name {
	case "binding":
		binding := object{"apiVersion": "v1", "kind": "Binding", "target": object{"kind": "Node", "name": pick(p.dice, "far", "in1")},
			"metadata": set("name", at.GetName(), "labels", drawLabels(p.dice), "annotations", drawNotes(p.dice))}
		if p.dice.IntN(3) == 0 {
			return p.create(binding)
		}
		return fmt.Sprint("bind by ", binding), part.Create(p.arena.ctx, at, &unstructured.Unstructured{Object: binding})
	case "eviction":
		return "evict " + at.GetName(), part.Create(p.arena.ctx, at, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: at.GetName()}})
	}
	_, fragment := p.change()
	fragment["spec"].(object)["ephemeralContainers"] = pick[any](p.dice, nil, []any{object{"name": "e", "image": "i"}})
	fragment["status"] = pick[any](p.dice, nil, object{"phase": pick(p.dice, "Pending", "Running", "Succeeded")})
	text, err := json.Marshal(fragment)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("patch %s of %s: %s", name, at.GetName(), text), part.Patch(p.arena.ctx, at, client.RawPatch(types.MergePatchType, text))
}

// letGo is what an exempt controller of queues does, for whoever's Pod it is.
func (p *program) letGo() (string, error) {
	at := p.named("Pod")
	return "an exempt account takes the gates of " + at.GetName(), p.exempt.Patch(p.arena.ctx, at, merged(ungated))
}

func (p *program) label() (string, error) {
	space := p.named("Namespace")
	space.SetNamespace("")
	space.SetName(p.arena.namespace)
	text := pick(p.dice, `{"metadata":{"labels":{"affinity.cozystack.io/enforce":null}}}`, `{"metadata":{"labels":{"affinity.cozystack.io/enforce":"audit"}}}`,
		`{"metadata":{"labels":{"affinity.cozystack.io/tenant":"false"}}}`, `{"metadata":{"labels":{"cozystack.io/system":"true"}}}`)
	return "label the namespace " + text, p.arena.user.Patch(p.arena.ctx, space, merged(text))
}

// anew deletes the namespace and applies it again. Where that is refused the platform makes
// it again, or nothing more could be tried.
func (p *program) anew() (string, error) {
	err := p.arena.remake()
	if err != nil {
		p.broken = errors.Join(p.broken, client.IgnoreAlreadyExists(p.arena.open()))
	}
	return "delete the namespace and apply it without labels", err
}

func (p *program) remove() (string, error) {
	at := p.named("Pod")
	if p.dice.IntN(3) == 0 {
		at = &unstructured.Unstructured{Object: object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease"}}
		at.SetNamespace(p.arena.namespace)
		at.SetName(pick(p.dice, "web", "app"))
	}
	return "delete " + at.GetKind() + " " + at.GetName(), p.arena.user.Delete(p.arena.ctx, at, client.GracePeriodSeconds(0))
}

// clear leaves the next program nothing. A busy API server may need to be asked again.
func (p *program) clear() (err error) {
	for range 60 {
		if err = p.clearOnce(); err == nil {
			return nil
		}
		time.Sleep(time.Second)
	}
	return err
}

func (p *program) clearOnce() error {
	for _, kind := range []struct{ version, kind string }{
		{"apps/v1", "Deployment"}, {"apps/v1", "ReplicaSet"}, {"apps/v1", "StatefulSet"}, {"apps/v1", "DaemonSet"}, {"batch/v1", "CronJob"}, {"batch/v1", "Job"}, {"v1", "ReplicationController"},
		{"helm.toolkit.fluxcd.io/v2", "HelmRelease"}, {"apps.cozystack.io/v1alpha1", "Tenant"}, {"v1", "Pod"},
	} {
		if !p.mayHave(kind.kind) {
			continue
		}
		of := &unstructured.Unstructured{Object: object{"apiVersion": kind.version, "kind": kind.kind}}
		if err := world.Client.DeleteAllOf(p.arena.ctx, of, client.InNamespace(p.arena.namespace), client.GracePeriodSeconds(0),
			client.PropagationPolicy(metav1.DeletePropagationBackground)); err != nil {
			return fmt.Errorf("clear %s: %w", kind.kind, err)
		}
	}
	return p.unhold()
}

// mayHave says whether there may be objects of a kind: the program's own, or its controllers'.
func (p *program) mayHave(kind string) bool {
	maker := map[string]string{"ReplicaSet": "Deployment", "Job": "CronJob"}[kind]
	return kind == "Pod" || p.sent[kind] || p.sent[maker]
}

// unhold lets go of the Pods that a finalizer keeps.
func (p *program) unhold() error {
	var pods corev1.PodList
	err := world.Client.List(p.arena.ctx, &pods, client.InNamespace(p.arena.namespace))
	for i := range pods.Items {
		if len(pods.Items[i].Finalizers) > 0 {
			err = errors.Join(err, client.IgnoreNotFound(world.Client.Patch(p.arena.ctx, &pods.Items[i], merged(`{"metadata":{"finalizers":null}}`))))
		}
	}
	return err
}
