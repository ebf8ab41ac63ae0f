package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file stands in for the webhook when a PodModel admits a Pod. It reads the policy of a namespace only when a
// verdict needs it.

// verdict returns what the server would answer when a Pod is created, or NotGoverned if it would not be called.
func (m *PodModel) verdict(request *review.Request) review.Verdict {
	notCalled := review.Verdict{Kind: review.NotGoverned}
	namespace, _ := m.state.Policy().Namespace(request.Namespace)
	isGoverned := namespace.Mode != ""

	_, hasNoClasses := errors.AsType[unusedClassesError](UnreadError(m.state, state.AffinityClass))
	needsClasses := namesClass(request) || namespace.DefaultClass != "" || namespace.Restricted

	switch {
	case hasNoClasses && !needsClasses:
		return notCalled

	case isGoverned:
		return m.evaluate(request)

	case m.lacksNamespace(request.Namespace):
		// Whether the namespace is governed is unknown. That is assumed to matter only for a Pod that names a class.
		if namesClass(request) {
			return unknownVerdict(fmt.Errorf("the snapshot lacks Namespace %s, whose labels decide whether a class applies", request.Namespace))
		}

	case m.state.Options().Scope.ReservedNodes != "":
		// The namespace is not governed, but the server keeps every Pod off reserved nodes. So only that rule or a
		// failed read counts. Any other verdict says what governing the namespace would do, and is dropped.
		verdict := m.evaluate(request)
		if verdict.Facts.ReservedNodesOnly || m.loadPolicy(request.Namespace) != nil {
			return verdict
		}
	}
	return notCalled
}

// lacksNamespace reports whether a snapshot is known to lack a Namespace. That can be known only if the State keeps
// Namespace objects (Options.Whole), because the lookup otherwise finds none.
func (m *PodModel) lacksNamespace(name string) bool {
	_, found := state.Object[*corev1.Namespace](m.state, state.Namespace, client.ObjectKey{Name: name})
	return m.isOffline() && !found && slices.Contains(m.state.Options().Whole, state.Namespace)
}

// namesClass reports whether a Pod or its workload has the class annotation.
func namesClass(request *review.Request) bool {
	var chain namedclass.Chain
	if template := request.Template; template != nil {
		chain = namedclass.ChainOf(template.Child, template.Owner)
	}
	return namedclass.Find(request.Pod.Metadata.Annotations, chain).Class != ""
}

func unknownVerdict(err error) review.Verdict {
	return review.Verdict{Kind: review.Unknown, Reason: review.ClassUnreadable, Message: err.Error()}
}

// evaluate returns the verdict that the webhook would give if the Pod's namespace were governed.
func (m *PodModel) evaluate(request *review.Request) review.Verdict {
	if err := m.loadPolicy(request.Namespace); err != nil {
		return unknownVerdict(err)
	}

	if isBarePod := request.Template == nil; isBarePod {
		// Add the affinity terms that the server derives from the binary affinity annotation.
		completed, err := podrequest.Completed(request.Pod)
		if err != nil {
			return unknownVerdict(err)
		}
		request = new(*request)
		request.Pod = completed
	}

	verdict := m.evaluator.Verdict(m.ctx, request)
	if injection := verdict.Facts.Injection; injection != nil && injection.VolumesErr != nil {
		m.note("a default class or a spread is assumed to be only a preference, because the volumes could not be read: " + injection.VolumesErr.Error())
	}

	// A snapshot without AffinityClasses is probably incomplete. If the Pod has a class or a violation, the verdict
	// may only reflect the missing classes, so it is Unknown.
	noClasses := notInSnapshot(m.state, state.AffinityClass)
	if m.isOffline() && noClasses != nil {
		if len(verdict.Facts.Classes) > 0 || verdict.HasViolation() {
			return unknownVerdict(noClasses)
		}
		m.note("the snapshot has no AffinityClasses: no nodes are assumed to be reserved")
	}
	return verdict
}

// loadPolicy calls readPolicy once for each namespace, and returns the result of that call.
func (m *PodModel) loadPolicy(namespace string) error {
	if _, wasCalled := m.policyErrors[namespace]; !wasCalled {
		m.policyErrors[namespace] = m.readPolicy(namespace)
	}
	return m.policyErrors[namespace]
}

// readPolicy reads the Tenants of a namespace and, on first use, everything else that verdicts need.
func (m *PodModel) readPolicy(namespace string) error {
	if m.evaluator == nil {
		if err := m.setUpEvaluator(); err != nil {
			return err
		}
	}

	// A snapshot is already loaded. A tenant's namespace cannot be evaluated if the snapshot has no Tenants.
	if m.isOffline() {
		if settings, _ := m.state.Policy().Namespace(namespace); settings.Tenant {
			return notInSnapshot(m.state, m.state.Options().Tenants.Kind().GroupKind())
		}
		return nil
	}

	err := m.cluster.LoadNamespace(m.ctx, m.state, namespace)
	settings, _ := m.state.Policy().Namespace(namespace)
	if apierrors.IsNotFound(err) && !settings.Tenant {
		err = nil // the namespace does not exist yet, and Apply has added it
	}

	// The read may have replaced objects that were applied.
	for _, applied := range m.applied {
		err = cmp.Or(err, m.state.Set(applied.kind, applied.object))
	}
	return err
}

// setUpEvaluator creates the evaluator. From a cluster, it first reads the classes and exemptions.
func (m *PodModel) setUpEvaluator() error {
	options := evaluate.Options{Options: m.source.Settings.ReviewOptions(), Now: time.Now(), Running: true}
	options.State = review.NotAsked{} // placement evaluates binary affinity itself
	options.Admission = m.state
	options.Nodes = m.state.Placement().NodeObjects

	if m.isOffline() {
		options.Deployers = state.Fixed{State: m.state}
		m.evaluator = evaluate.New(m.state, review.Files(m.Owners), inventory.KnownKinds(), options)
		return nil
	}

	err := m.cluster.List(m.ctx, m.state, "", state.AffinityClass, state.AffinityExemption)
	if err != nil {
		return err
	}
	IgnoreUnserved(m.state, state.AffinityClass, state.AffinityExemption)

	m.evaluator, _, err = m.cluster.newEvaluator(m.ctx, m.state, nil, options)
	return err
}
