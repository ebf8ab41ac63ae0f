package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	semver "k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// serverPatience is how long a cluster may take to say which server it has.
const serverPatience = 5 * time.Second

// versionOptions select where to look for the server.
type versionOptions struct {
	alone  bool // do not contact a cluster
	server string
}

// versionCommand holds the parsed flags.
type versionCommand struct {
	commonFlags
	versionOptions
}

func (o *versionCommand) run(cmd *cobra.Command) error {
	report := runVersion(cmd.Context(), o.sourceFor(cmd), o.versionOptions)
	_, err := io.WriteString(cmd.OutOrStdout(), report.text(cmd.Root().DisplayName()))
	return err
}

// versionReport holds the versions of this program and of the server.
type versionReport struct {
	Client    string
	Server    string // empty if no cluster was contacted, or ServerErr is set
	ServerErr error
}

// runVersion reports the version of this program and, if there is a kubeconfig, that of the server.
func runVersion(ctx context.Context, src *source, o versionOptions) *versionReport {
	report := &versionReport{Client: version()}
	if raw, err := src.ToRawKubeConfigLoader().RawConfig(); !o.alone && (err != nil || len(raw.Clusters) > 0) {
		report.Server, report.ServerErr = o.served(ctx, src)
	}
	return report
}

func (r *versionReport) text(program string) string {
	text := program + " version " + r.Client + "\n"
	switch {
	case r.ServerErr != nil:
		text += "the server's could not be told: " + r.ServerErr.Error() + "\n"
	case r.Server != "":
		text += "affinity-webhook version " + r.Server + "\n" + differ(r.Client, r.Server)
	}
	return text
}

func newVersion() *cobra.Command {
	o := &versionCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Say which build this is, and which the server's",
		Long: `Say which build this is: its version, the commit it was made of and the Go that made it.
Where there is a kubeconfig, say which version the admission server of its cluster has, too,
and whether the two differ: then the server may decide otherwise than this program says.`,
		Example: `  affinityctl version

  # without asking a cluster
  affinityctl version --client`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVar(&o.alone, "client", false, "ask no cluster")
	f.StringVar(&o.server, "server-namespace", "affinity-system", "namespace of the server")
	o.bindConnection(cmd, "")
	f.Lookup("namespace").Hidden = true // of the kubeconfig flags, which all come together
	return cmd
}

// served is the version that the chart, or install.yaml, gave the server's Deployment.
func (o *versionOptions) served(ctx context.Context, src *source) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, serverPatience)
	defer cancel()
	cluster, err := src.connect()
	if err != nil {
		return "", err
	}
	found := &metav1.PartialObjectMetadataList{}
	found.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind("DeploymentList"))
	err = cluster.Reader.List(ctx, found, client.InNamespace(o.server), client.MatchingLabels{"app.kubernetes.io/name": "affinity-webhook"})
	switch {
	case err != nil:
		return "", err
	case len(found.Items) == 0:
		return "", fmt.Errorf("no affinity-webhook in namespace %s", o.server)
	}
	served := found.Items[0].Labels["app.kubernetes.io/version"]
	if served == "" {
		return "", errors.New("its Deployment does not say it")
	}
	return "v" + strings.TrimPrefix(served, "v"), nil
}

// differ is a line of advice where two releases do.
func differ(client, server string) string {
	client, _, _ = strings.Cut(client, ",")
	if _, err := semver.ParseSemantic(client); err != nil || client == server {
		return ""
	}
	return fmt.Sprintf("the two differ: affinityctl %s says what this server decides\n", server)
}

// version is what the toolchain wrote into the program.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	return versionOf(info)
}

func versionOf(info *debug.BuildInfo) string {
	settings := map[string]string{}
	for _, setting := range info.Settings {
		settings[setting.Key] = setting.Value
	}
	text := cmp.Or(info.Main.Version, "unknown")
	if commit := settings["vcs.revision"]; commit != "" {
		text += ", commit " + commit
	}
	if settings["vcs.modified"] == "true" {
		text += " with changes"
	}
	return text + ", " + info.GoVersion
}
