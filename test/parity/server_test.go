package parity_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/config/crd"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// answer is what all must agree on.
type answer struct {
	Verdict, Reason, Class, Release string
	Message                         string   // of a Pod alone: of a template it has other paths
	Warnings                        []string // the same
	Code                            int32
	Violations                      []string
}

func (a *answer) short() string { return a.Verdict + " " + a.Reason }

// server is the admission server of a world: its handlers, over a State of the objects
// that its API server has.
type server struct {
	state      *state.State
	cluster    *apiserver.Server
	kubeconfig string
	config     webhook.Config
}

func newServer(t *testing.T, w *world) *server {
	t.Helper()
	s := &server{state: state.New(w.options(t)), cluster: apiserver.New(t, "")}
	s.cluster.Serve(w.kinds...)
	s.kubeconfig = s.cluster.Kubeconfig(t, "default")
	reads, err := lineagecluster.New(lineagecluster.Options{Config: s.cluster.Config(), Releases: s.state.Releases(), Share: lineagecluster.Share{QPS: 1000, Burst: 1000}})
	if err != nil {
		t.Fatal(err)
	}
	live, err := client.New(s.cluster.Config(), client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	policies := feed.NewPolicies(s.state, live)
	s.config = webhook.Config{
		Record: s.again(t),
		Reviewer: review.New(review.RecordReads(func(namespace string) review.Reads { return reads.Begin(namespace) }), policies, review.Options{
			Deployers: policies,
			Releases:  s.state.Releases(), State: state.Neighbours{Fixed: state.Fixed{State: s.state}}, Values: valuesFrom{live}, Binary: s.state.Options().Binary,
		}),
		Recorder: silent{}, Metrics: webhook.NewMetrics(prometheus.NewRegistry()), Limits: webhook.DefaultLimits(), Log: logr.Discard(),
	}
	seen := map[key]bool{}
	for _, a := range w.cases {
		if seen[a.key()] {
			t.Fatalf("two cases are %v", a.key())
		}
		seen[a.key()] = true
	}
	for _, o := range w.objects {
		s.store(t, s.completed(t, o))
	}
	for _, a := range w.cases {
		if a.ofPods() || a.group() == state.HelmRelease {
			s.store(t, s.completed(t, a.object))
		}
	}
	if w.fault != nil {
		w.fault(s.cluster, s.state)
	}
	return s
}

// store makes the object one that exists, of which the watches have told.
func (s *server) store(t *testing.T, o object) {
	t.Helper()
	text := marshal(t, o)
	s.cluster.Add(t, text)
	kind := schema.FromAPIVersionAndKind(o["apiVersion"].(string), o["kind"].(string)).GroupKind()
	row := state.Lookup(kind)
	if row == nil {
		return
	}
	decoded, _, err := row.Decode(text, "")
	if err == nil {
		err = s.state.Set(kind, decoded)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// completed is an object as the mutating webhooks leave it. One that bears what they
// derive had its creation long ago.
func (s *server) completed(t *testing.T, o object) object {
	t.Helper()
	var response *admissionv1.AdmissionResponse
	switch meta := o["metadata"].(object); o["kind"] {
	case "HelmRelease":
		if annotations, _ := meta["annotations"].(object); annotations["affinity.cozystack.io/class-source"] != nil {
			return o
		}
		response = post(t, webhook.MutateRelease(s.config), s.review(t, o, "helmreleases", ""))
	case "Pod":
		response = post(t, webhook.MutatePod(s.config), s.review(t, o, "pods", ""))
	default:
		return o
	}
	if response.Patch == nil {
		return o
	}
	patch, err := jsonpatch.DecodePatch(response.Patch)
	if err != nil {
		t.Fatal(err)
	}
	text, err := patch.Apply(marshal(t, o))
	if err != nil {
		t.Fatal(err)
	}
	complete := object{}
	if err := json.Unmarshal(text, &complete); err != nil {
		t.Fatal(err)
	}
	return complete
}

// judge is what the server says of a case: of an object with rules of its own, or of
// each Pod that comes of it.
func (s *server) judge(t *testing.T, a *asked) []*judged {
	t.Helper()
	if !a.ofPods() {
		return []*judged{{asked: a, key: a.key(), server: s.ofObject(t, a)}}
	}
	paths, pods := a.pods(t)
	fields := slices.Clone(a.fields)
	var all []*judged
	for i, pod := range pods {
		j := &judged{asked: a, key: a.key(), path: paths[i], server: s.ofPod(t, a, pod)}
		if j.path != "" || j.server.Verdict == string(review.Unknown) {
			j.server.Message, j.server.Warnings = "", nil // of other fields, and a verb gives the cluster's own words
		}
		for n, said := range j.server.Violations {
			if len(fields) > 0 { // told by the resource's own, without its key
				_, said, _ = strings.Cut(said, " ")
				j.server.Violations[n], fields = fields[0]+" "+said, fields[1:]
			}
		}
		all = append(all, j)
	}
	return all
}

// mode is that of a namespace, and where no webhook is asked that in which the verbs show
// what one would say.
func (s *server) mode(namespace string) policy.Mode {
	if known, governed := s.state.Policy().Namespace(namespace); governed {
		return known.Mode
	}
	return policy.Deny
}

// ofPod is the answer in the mode of the namespace.
func (s *server) ofPod(t *testing.T, a *asked, pod object) answer {
	t.Helper()
	namespace, _ := pod["metadata"].(object)["namespace"].(string)
	if !a.bare {
		pod = s.completed(t, pod)
	}
	return answerOf(post(t, webhook.ValidatePod(s.config, s.mode(namespace)), s.review(t, pod, "pods", a.creator, a.groups...)))
}

func (s *server) ofObject(t *testing.T, a *asked) answer {
	t.Helper()
	if state.Lookup(a.group()) == nil {
		return answerOf(post(t, webhook.ValidateApplication(s.config), s.review(t, a.object, strings.ToLower(a.key().Kind)+"es", "")))
	}
	if a.group() != state.HelmRelease {
		broken, err := crd.Validate(t.Context(), marshal(t, a.object), nil)
		if err != nil || len(broken) > 0 {
			return answer{Verdict: "not", Reason: "stored", Code: http.StatusUnprocessableEntity} // the API server itself refuses it
		}
	}
	switch a.group() {
	case state.AffinityClass:
		return answerOf(post(t, webhook.ValidateClass(s.config), s.review(t, a.object, "affinityclasses", "")))
	case state.Tenant:
		return answerOf(post(t, webhook.ValidateTenant(s.config), s.review(t, a.object, "tenants", "")))
	}
	o := a.object
	if !a.bare {
		o = s.completed(t, o)
	}
	return answerOf(post(t, webhook.ValidateReleaseInMode(s.config, s.mode(a.key().Namespace)), s.review(t, o, "helmreleases", "")))
}
