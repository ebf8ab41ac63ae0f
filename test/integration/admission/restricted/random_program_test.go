package restricted_test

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

// program is a random sequence of requests by a user with full access to a tenant's namespace, mixed
// with occasional requests by an exempt account.
type program struct {
	env        *tenantEnv
	exempt     client.Client
	rng        *rand.Rand
	uids       map[string]string // UIDs of the created objects, by "Kind/name"
	sent       map[string]bool   // kinds that the program tried to create
	history    []string
	results    map[metav1.StatusReason]int // number of steps by result; "" is success
	restoreErr error                       // set if the namespace could not be restored
}

// run executes random steps. Most of them are denied.
func (p *program) run(steps int) {
	for range steps {
		what, err := p.step()
		result := "done"
		if err != nil {
			result = fmt.Sprintf("%.120s", err)
		}
		p.results[apierrors.ReasonForError(err)]++
		p.history = append(p.history, what+": "+result)
	}
}

func (p *program) step() (string, error) {
	switch n := p.rng.IntN(100); {
	case n < 22:
		return p.create(p.pod())
	case n < 30:
		return p.create(p.pinnedPod())
	case n < 38:
		return p.addToleration()
	case n < 47:
		return p.patch()
	case n < 52:
		return p.create(p.tolerantPod())
	case n < 55:
		return p.createOwnerChain()
	case n < 60:
		return p.create(p.workload())
	case n < 63:
		return p.updateOwner()
	case n < 72:
		return p.create(p.release())
	case n < 75 && p.env.parent != nil:
		return p.updateOwnTenant()
	case n < 75:
		return p.create(p.tenant())
	case n < 87:
		return p.writeSubresource()
	case n < 91:
		return p.ungateAsExempt()
	case n < 94 && p.rng.IntN(100) == 0: // rare, because the API server then reads the namespace live for 30 s
		return p.recreateNamespace()
	case n < 94:
		return p.labelNamespace()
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
	made.SetNamespace(p.env.namespace)
	p.sent[made.GetKind()] = true
	var options []client.CreateOption
	if p.rng.IntN(12) == 0 {
		options = append(options, client.DryRunAll)
	}
	err = p.env.user.Create(p.env.ctx, made, options...)
	if err == nil && len(options) == 0 {
		p.uids[made.GetKind()+"/"+made.GetName()] = string(made.GetUID())
	}
	return fmt.Sprintf("create %s, dry run %v", text, len(options) > 0), err
}

// chainedPod is the name of the Pod that createOwnerChain creates.
const chainedPod = "chained"

// createOwnerChain creates a Pod whose workload names a class, and is owned by another workload.
func (p *program) createOwnerChain() (string, error) {
	top, middle, pod := p.workload(), p.workload(), p.pod()
	class := object{"affinity.cozystack.io/class": pick(p.rng, "dc1", "dc2", "dc2", "dc3", gpu, farGPU)}
	top["metadata"] = objectOf("name", "top", "annotations", pick(p.rng, nil, nil, drawAnnotations(p.rng)))
	middle["metadata"] = object{"name": "middle", "annotations": class}
	pod["metadata"] = object{"name": chainedPod}
	if p.rng.IntN(2) == 0 { // only the class decides where this Pod runs
		pod["spec"] = object{"containers": []any{object{"name": "c", "image": "i"}}}
	}

	var history string
	var owners []any
	for _, content := range []object{top, middle, pod} {
		kind, meta := content["kind"].(string), content["metadata"].(object)
		name := meta["name"].(string)
		meta["ownerReferences"] = owners

		what, err := p.create(content)
		history += what + "; "
		if err != nil {
			return history, err
		}
		owners = []any{object{"apiVersion": content["apiVersion"], "kind": kind, "name": name, "uid": p.uids[kind+"/"+name], "controller": true}}
	}
	return history, nil
}

func (p *program) named(kind string) *unstructured.Unstructured {
	at := &unstructured.Unstructured{Object: object{"apiVersion": "v1", "kind": kind}}
	at.SetNamespace(p.env.namespace)
	for range 8 { // prefer a Pod that was created
		if at.SetName(fmt.Sprintf("p%d", p.rng.IntN(4))); p.uids["Pod/"+at.GetName()] != "" {
			break
		}
	}
	return at
}

func (p *program) patch() (string, error) {
	how, fragment := p.drawPatch()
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
	return fmt.Sprintf("%s of %s: %s", how, at.GetName(), text), p.env.user.Patch(p.env.ctx, at, client.RawPatch(how, text), options...)
}

// addToleration appends a toleration to a Pod, which the API server allows at any time.
func (p *program) addToleration() (string, error) {
	at := p.named("Pod")
	text, err := json.Marshal([]object{{"op": "add", "path": "/spec/tolerations/-", "value": drawToleration(p.rng)}})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("patch %s: %s", at.GetName(), text), p.env.user.Patch(p.env.ctx, at, client.RawPatch(types.JSONPatchType, text))
}

// updateOwner patches or scales a workload or a release.
func (p *program) updateOwner() (string, error) {
	next := p.workload()
	if p.rng.IntN(3) == 0 {
		next = p.release()
	}
	at := &unstructured.Unstructured{Object: next}
	at.SetNamespace(p.env.namespace)
	what := at.GetKind() + " " + at.GetName()
	if p.rng.IntN(3) == 0 {
		text := fmt.Sprintf(`{"spec":{"replicas":%d}}`, p.rng.IntN(4))
		return "scale " + what + " " + text, p.env.user.SubResource("scale").Patch(p.env.ctx, at, mergePatch(text))
	}
	text, err := json.Marshal(object{"metadata": next["metadata"], "spec": next["spec"]})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("change %s: %s", what, text), p.env.user.Patch(p.env.ctx, at, mergePatch(string(text)))
}

// updateOwnTenant changes the lists of the child Tenant that the program runs in.
func (p *program) updateOwnTenant() (string, error) {
	spec := fmt.Sprintf(`{"allowedAffinityClasses":%s,"defaultAffinityClass":%s}`,
		pick(p.rng, `null`, `["dc1"]`, `["dc3"]`, `["dc1","dc2","dc3"]`, `["dc1","gpu"]`), pick(p.rng, `null`, `null`, `"dc1"`, `"dc3"`, `"gpu"`))
	return "change the own Tenant to " + spec, p.env.setOwnTenant(spec)
}

// writeSubresource writes to a random subresource of a Pod.
func (p *program) writeSubresource() (string, error) {
	at := p.named("Pod")
	name := pick(p.rng, "status", "ephemeralcontainers", "resize", "binding", "eviction")
	part := p.env.user.SubResource(name)
	switch name {
	case "binding":
		binding := object{"apiVersion": "v1", "kind": "Binding", "target": object{"kind": "Node", "name": pick(p.rng, "far", "in1", reservedNode().Name)},
			"metadata": objectOf("name", at.GetName(), "labels", drawLabels(p.rng), "annotations", drawAnnotations(p.rng))}
		if p.rng.IntN(3) == 0 {
			return p.create(binding)
		}
		return fmt.Sprint("bind by ", binding), part.Create(p.env.ctx, at, &unstructured.Unstructured{Object: binding})
	case "eviction":
		return "evict " + at.GetName(), part.Create(p.env.ctx, at, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: at.GetName()}})
	}
	_, fragment := p.drawPatch()
	fragment["spec"].(object)["ephemeralContainers"] = pick[any](p.rng, nil, []any{object{"name": "e", "image": "i"}})
	fragment["status"] = pick[any](p.rng, nil, object{"phase": pick(p.rng, "Pending", "Running", "Succeeded")})
	text, err := json.Marshal(fragment)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("patch %s of %s: %s", name, at.GetName(), text), part.Patch(p.env.ctx, at, client.RawPatch(types.MergePatchType, text))
}

// ungateAsExempt removes a Pod's gates as an exempt account, as a queue controller would.
func (p *program) ungateAsExempt() (string, error) {
	at := p.named("Pod")
	return "an exempt account removes the gates of " + at.GetName(), p.exempt.Patch(p.env.ctx, at, mergePatch(ungated))
}

func (p *program) labelNamespace() (string, error) {
	ns := p.named("Namespace")
	ns.SetNamespace("")
	ns.SetName(p.env.namespace)
	text := pick(p.rng, `{"metadata":{"labels":{"affinity.cozystack.io/enforce":null}}}`, `{"metadata":{"labels":{"affinity.cozystack.io/enforce":"audit"}}}`,
		`{"metadata":{"labels":{"affinity.cozystack.io/tenant":"false"}}}`, `{"metadata":{"labels":{"cozystack.io/system":"true"}}}`,
		`{"metadata":{"annotations":{"affinity.cozystack.io/allowed-classes":null}}}`, `{"metadata":{"annotations":{"affinity.cozystack.io/allowed-classes":"dc1,dc3,gpu"}}}`,
		`{"metadata":{"annotations":{"affinity.cozystack.io/default-class":"dc3"}}}`, `{"metadata":{"labels":{"affinity.cozystack.io/inject":null}}}`)
	return "label the namespace " + text, p.env.user.Patch(p.env.ctx, ns, mergePatch(text))
}

// recreateNamespace deletes the namespace and applies it again. If that is denied, an administrator
// recreates it so that the program can continue.
func (p *program) recreateNamespace() (string, error) {
	err := p.env.recreateNamespace()
	if err != nil {
		p.restoreErr = errors.Join(p.restoreErr, client.IgnoreAlreadyExists(p.env.createNamespace()))
	}
	return "delete the namespace and apply it without labels", err
}

func (p *program) remove() (string, error) {
	at := p.named("Pod")
	if p.rng.IntN(3) == 0 {
		at = &unstructured.Unstructured{Object: object{"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease"}}
		at.SetNamespace(p.env.namespace)
		at.SetName(pick(p.rng, "web", "app"))
	}
	return "delete " + at.GetKind() + " " + at.GetName(), p.env.user.Delete(p.env.ctx, at, client.GracePeriodSeconds(0))
}

// cleanUp deletes everything that the program created. It retries, because the API server may be
// busy.
func (p *program) cleanUp() (err error) {
	for range 60 {
		if err = p.cleanUpOnce(); err == nil {
			return nil
		}
		time.Sleep(time.Second)
	}
	return err
}

func (p *program) cleanUpOnce() error {
	if p.env.parent != nil {
		if err := p.env.setOwnTenant(`{"allowedAffinityClasses":null,"defaultAffinityClass":null}`); err != nil {
			return err
		}
	}
	for _, kind := range []struct{ version, kind string }{
		{"apps/v1", "Deployment"}, {"apps/v1", "ReplicaSet"}, {"apps/v1", "StatefulSet"}, {"apps/v1", "DaemonSet"}, {"batch/v1", "CronJob"}, {"batch/v1", "Job"}, {"v1", "ReplicationController"},
		{"helm.toolkit.fluxcd.io/v2", "HelmRelease"}, {"apps.cozystack.io/v1alpha1", "Tenant"}, {"v1", "Pod"},
	} {
		if !p.mayHave(kind.kind) {
			continue
		}
		of := &unstructured.Unstructured{Object: object{"apiVersion": kind.version, "kind": kind.kind}}
		if err := env.Client.DeleteAllOf(p.env.ctx, of, client.InNamespace(p.env.namespace), client.GracePeriodSeconds(0),
			client.PropagationPolicy(metav1.DeletePropagationBackground)); err != nil {
			return fmt.Errorf("clear %s: %w", kind.kind, err)
		}
	}
	return p.removeFinalizers()
}

// mayHave reports whether the program or a controller may have created objects of the kind.
func (p *program) mayHave(kind string) bool {
	maker := map[string]string{"ReplicaSet": "Deployment", "Job": "CronJob"}[kind]
	return kind == "Pod" || p.sent[kind] || p.sent[maker]
}

// removeFinalizers removes the finalizers of all Pods in the namespace.
func (p *program) removeFinalizers() error {
	var pods corev1.PodList
	err := env.Client.List(p.env.ctx, &pods, client.InNamespace(p.env.namespace))
	for i := range pods.Items {
		if len(pods.Items[i].Finalizers) > 0 {
			err = errors.Join(err, client.IgnoreNotFound(env.Client.Patch(p.env.ctx, &pods.Items[i], mergePatch(`{"metadata":{"finalizers":null}}`))))
		}
	}
	return err
}
