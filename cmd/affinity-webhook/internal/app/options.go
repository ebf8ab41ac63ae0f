package app

import (
	"errors"
	"flag"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinity-webhook/internal/httpserver"
	"github.com/cozystack/affinityclass/webhook"
)

// options holds the server's flags.
type options struct {
	https       httpserver.Options
	metricsAddr string
	probeAddr   string
	limits      webhook.Limits
	qps         float32
	burst       int
	zap         zap.Options

	rules               state.Options
	lineageLabels       bool
	ownerKindsRole      string
	previews            bool
	configFile          string
	schedulerConfigFile string
	reviewLogFile       string

	leaderElect      bool
	leaderNamespace  string
	recordsRetention time.Duration
	recordsNamespace string
	reportsInterval  time.Duration
	failStatic       configMapFlag
}

func (o *options) addFlags(f *pflag.FlagSet) {
	o.limits = webhook.DefaultLimits()
	f.StringVar(&o.https.Host, "webhook-host", "", "address the webhook listens on; empty for all")
	f.IntVar(&o.https.Port, "webhook-port", 9443, "port the webhook listens on")
	f.StringVar(&o.https.CertDir, "cert-dir", "/certs", "directory of tls.crt and tls.key, read again when they change")
	f.StringVar(&o.https.ClientAuth.CAFile, "client-ca", "", "file of the CA whose certificates the API server calls with, read at each connection; without one whoever reaches the port is answered")
	f.StringSliceVar(&o.https.ClientAuth.AllowedNames, "client-allowed-names", nil, "common names of these certificates; empty for any that the CA signed")
	f.BoolVar(&o.https.ClientAuth.NetworkPolicy, "network-policy", false, "a NetworkPolicy lets nobody but the API server reach the port, so do without the warning that --client-ca is not set")
	f.StringVar(&o.metricsAddr, "metrics-bind-address", ":8080", `address of the metrics; "0" turns them off`)
	f.StringVar(&o.probeAddr, "health-probe-bind-address", ":8081", `address of /healthz and /readyz; "0" turns them off`)
	f.BoolVar(&o.leaderElect, "leader-elect", false, "elect one replica for what only one may do; reviews are answered by every replica")
	f.StringVar(&o.leaderNamespace, "leader-election-namespace", "", "namespace of the lease; by default the Pod's own")
	f.BoolVar(&o.lineageLabels, "lineage-labels", true, "set the application labels on Pods; false leaves them to another lineage webhook of the cluster")
	f.StringVar(&o.ownerKindsRole, "owner-kinds-role", "affinity-webhook-owner-kinds", "ClusterRole that a message asks to extend when an owner's kind is forbidden")
	o.rules.AddRules(f)
	f.StringVar(&o.configFile, "config", "", "configuration file, with how classes reach charts that do not read _scheduling")
	f.BoolVar(&o.previews, "previews", true, "answer dry runs with where the Pods could land, and with what a change of policy would do; false keeps only Pods with tags in memory, and asks nothing about users")
	f.StringVar(&o.schedulerConfigFile, "scheduler-config", "", "file with the KubeSchedulerConfiguration by which previews rank; by default that of a kube-scheduler without one")
	f.DurationVar(&o.recordsRetention, "placement-records", 0, "how long it is kept how each Pod of a governed namespace came to its node; 0 records nothing")
	f.StringVar(&o.recordsNamespace, "placement-records-namespace", "", "namespace of the ConfigMaps that hold these records: one that tenants may neither read nor write")
	f.StringVar(&o.reviewLogFile, "record-reviews", "", "file to write the reviews of Pods to, for affinityctl replay; it is turned over, and those before are compressed")
	f.DurationVar(&o.reportsInterval, "policy-reports", 0, "how often the elected replica audits the governed namespaces and writes a PolicyReport into each; 0 never")
	f.Var(&o.failStatic, "fail-static", "ConfigMap, namespace/name, that the elected replica keeps for the admission policy that judges Pods while no replica answers")
	f.Float32Var(&o.qps, "kube-api-qps", 200, "requests a second to the API server")
	f.IntVar(&o.burst, "kube-api-burst", 400, "requests to the API server beyond the rate in one burst")
	f.IntVar(&o.limits.Concurrent, "max-concurrent-reviews", o.limits.Concurrent, "reviews at work at once; others wait until their deadline")
	f.DurationVar(&o.limits.Deadline, "review-deadline", o.limits.Deadline, "time in which a review is answered; shorter than the webhook's timeoutSeconds")
	f.Int64Var(&o.limits.InFlight, "max-bytes-in-flight", o.limits.InFlight, "memory of all reviews that are read or judged at once, in bytes: what was read of them and what is made of it; others wait")
	f.Int64Var(&o.limits.Body, "max-review-bytes", o.limits.Body, "size of a review that is read, in bytes")
	zapFlags := flag.NewFlagSet("zap", flag.ContinueOnError)
	o.zap.BindFlags(zapFlags)
	f.AddGoFlagSet(zapFlags)
}

// validate checks the flags that depend on one another.
func (o *options) validate() error {
	errs := []error{o.https.ClientAuth.Validate()}
	switch {
	case o.recordsRetention < 0:
		errs = append(errs, errors.New("--placement-records is less than 0"))
	case o.recordsRetention > 0 && (o.recordsNamespace == "" || !o.previews || !o.leaderElect):
		errs = append(errs, errors.New("--placement-records needs --placement-records-namespace, --leader-elect and --previews"))
	}
	if o.reportsInterval < 0 || o.reportsInterval > 0 && !o.leaderElect {
		errs = append(errs, errors.New("--policy-reports is 0 or more, and needs --leader-elect"))
	}
	return errors.Join(errs...)
}

// configMapFlag is a pflag.Value that names a ConfigMap as namespace/name.
type configMapFlag struct{ name types.NamespacedName }

// Set implements pflag.Value.
func (f *configMapFlag) Set(text string) error {
	namespace, name, ok := strings.Cut(text, "/")
	if !ok || namespace == "" || name == "" {
		return errors.New("must be namespace/name")
	}
	f.name = types.NamespacedName{Namespace: namespace, Name: name}
	return nil
}

func (f *configMapFlag) String() string { return strings.Trim(f.name.String(), "/") }

// Type implements pflag.Value.
func (f *configMapFlag) Type() string { return "configmap" }

func (f *configMapFlag) isSet() bool { return f.name.Name != "" }
