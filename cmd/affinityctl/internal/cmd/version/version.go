package version

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl version", which looks up the client and server versions.

// serverTimeout limits the lookup of the server's version.
const serverTimeout = 5 * time.Second

// Options select where to look for the server.
type Options struct {
	ClientOnly      bool // do not contact a cluster
	ServerNamespace string
}

// Run reports the version of this program and, if there is a kubeconfig, that of the server.
func Run(ctx context.Context, src *source.Source, o Options) *Report {
	report := &Report{Client: Client()}
	if raw, err := src.ToRawKubeConfigLoader().RawConfig(); !o.ClientOnly && (err != nil || len(raw.Clusters) > 0) {
		report.Server, report.ServerErr = o.serverVersion(ctx, src)
	}
	return report
}

// serverVersion reads the version label that the chart or install.yaml sets on the server's
// Deployment. A user who cannot see the Deployment gets the version in the published settings.
func (o *Options) serverVersion(ctx context.Context, src *source.Source) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	cluster, err := src.Connect()
	if err != nil {
		return "", err
	}
	found := &metav1.PartialObjectMetadataList{}
	found.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind("DeploymentList"))
	err = cluster.Reader.List(ctx, found, client.InNamespace(o.ServerNamespace), client.MatchingLabels{"app.kubernetes.io/name": "affinity-webhook"})
	switch {
	case (err != nil || len(found.Items) == 0) && src.Settings != nil && src.Settings.Namespace == o.ServerNamespace:
		return src.Settings.Version, nil
	case err != nil:
		return "", err
	case len(found.Items) == 0:
		return "", fmt.Errorf("no affinity-webhook in namespace %s", o.ServerNamespace)
	}
	served := found.Items[0].Labels["app.kubernetes.io/version"]
	if served == "" {
		return "", errors.New("the Deployment has no app.kubernetes.io/version label")
	}
	return "v" + strings.TrimPrefix(served, "v"), nil
}

// Client returns this program's version from its Go build information.
func Client() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	return formatBuildInfo(info)
}

func formatBuildInfo(info *debug.BuildInfo) string {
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
