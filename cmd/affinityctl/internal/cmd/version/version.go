package version

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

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

	raw, err := src.ToRawKubeConfigLoader().RawConfig()
	// A kubeconfig that cannot be loaded counts too, so that serverVersion reports its error.
	hasKubeconfig := err != nil || len(raw.Clusters) > 0
	if hasKubeconfig && !o.ClientOnly {
		report.Server, report.ServerErr = o.serverVersion(ctx, src)
	}
	return report
}

// serverVersion returns the version that the server publishes. If it publishes none, the version
// comes from the label of its Deployment. That label is the chart's version, so it counts only if the
// image has the same tag: "make install" runs another image with the same chart.
func (o *Options) serverVersion(ctx context.Context, src *source.Source) (string, error) {
	hasPublishedSettings := src.Settings != nil && src.Settings.Namespace == o.ServerNamespace
	if hasPublishedSettings {
		return src.Settings.Version, nil
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	cluster, err := src.Connect()
	if err != nil {
		return "", err
	}
	clients, err := kubernetes.NewForConfig(cluster.Config)
	if err != nil {
		return "", err
	}

	found, err := clients.AppsV1().Deployments(o.ServerNamespace).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=affinity-webhook"})
	switch {
	case err != nil:
		return "", err
	case len(found.Items) == 0:
		return "", fmt.Errorf("no affinity-webhook in namespace %s", o.ServerNamespace)
	}

	chartVersion := found.Items[0].Labels["app.kubernetes.io/version"]
	if chartVersion == "" {
		return "", errors.New("the Deployment has no app.kubernetes.io/version label")
	}
	for _, container := range found.Items[0].Spec.Template.Spec.Containers {
		image, _, _ := strings.Cut(container.Image, "@") // drop the digest, so that the tag comes last
		if strings.HasSuffix(image, ":"+chartVersion) || strings.HasSuffix(image, ":v"+chartVersion) {
			return "v" + strings.TrimPrefix(chartVersion, "v"), nil
		}
	}
	return "", fmt.Errorf("it has not published its settings, and its image is not that of chart version %s", chartVersion)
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
