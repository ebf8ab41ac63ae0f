package main

import (
	"flag"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook"
)

// options are the server's flags.
type options struct {
	webhookHost   string
	webhookPort   int
	certDir       string
	clients       clients
	metricsAddr   string
	probeAddr     string
	leaderElect   bool
	leaderNS      string
	lineageLabels bool
	ownersRole    string
	rules         state.Options // how the cluster is read and judged
	previews      bool
	config        string // file
	scheduler     string // the file of kube-scheduler's configuration
	records       records
	recordings    string // file
	static        failStatic
	reports       time.Duration // between two audits

	qps    float32
	burst  int
	limits webhook.Limits
	zap    zap.Options
}

func newCommand() *cobra.Command {
	o := &options{limits: webhook.DefaultLimits()}
	cmd := &cobra.Command{
		Use:           "affinity-webhook",
		Short:         "Check that every Pod of an application keeps the application's AffinityClass",
		Version:       version(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), o) },
	}
	o.bind(cmd)
	return cmd
}

// version is what the toolchain wrote into the program.
func version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Version
	}
	return "unknown"
}

func (o *options) bind(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.webhookHost, "webhook-host", "", "address the webhook listens on; empty for all")
	f.IntVar(&o.webhookPort, "webhook-port", 9443, "port the webhook listens on")
	f.StringVar(&o.certDir, "cert-dir", "/certs", "directory of tls.crt and tls.key, read again when they change")
	o.clients.addFlags(f)
	f.StringVar(&o.metricsAddr, "metrics-bind-address", ":8080", `address of the metrics; "0" turns them off`)
	f.StringVar(&o.probeAddr, "health-probe-bind-address", ":8081", `address of /healthz and /readyz; "0" turns them off`)
	f.BoolVar(&o.leaderElect, "leader-elect", false, "elect one replica for what only one may do; reviews are answered by every replica")
	f.StringVar(&o.leaderNS, "leader-election-namespace", "", "namespace of the lease; by default the Pod's own")
	f.BoolVar(&o.lineageLabels, "lineage-labels", true, "set the application labels on Pods; false leaves them to another lineage webhook of the cluster")
	f.StringVar(&o.ownersRole, "owner-kinds-role", "affinity-webhook-owner-kinds", "ClusterRole that a message asks to extend when an owner's kind is forbidden")
	o.rules.AddRules(f)
	f.StringVar(&o.config, "config", "", "configuration file, with how classes reach charts that do not read _scheduling")
	f.BoolVar(&o.previews, "previews", true, "answer dry runs with where the Pods could land, and with what a change of policy would do; false keeps only Pods with tags in memory, and asks nothing about users")
	f.StringVar(&o.scheduler, "scheduler-config", "", "file with the KubeSchedulerConfiguration by which previews rank; by default that of a kube-scheduler without one")
	o.records.addFlags(f)
	f.StringVar(&o.recordings, "record-reviews", "", "file to write the reviews of Pods to, for affinityctl replay; it is turned over, and those before are compressed")
	f.DurationVar(&o.reports, "policy-reports", 0, "how often the elected replica audits the governed namespaces and writes a PolicyReport into each; 0 never")
	f.Var(&o.static, "fail-static", "ConfigMap, namespace/name, that the elected replica keeps for the admission policy that judges Pods while no replica answers")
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
