package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const webhookPort = "8443"

// runServer runs the Deployment's container as a process on the Service's address, waits until it
// is ready, and returns that address.
func (w *world) runServer(t *testing.T) (address string) {
	t.Helper()
	args := w.serverArgs(t, w.serverPodSpec(t))
	var service corev1.Service
	if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, &service); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(service.Spec.ClusterIP, "127.77.") {
		t.Fatalf("the Service has address %s, which is none of %s", service.Spec.ClusterIP, serviceNetwork)
	}
	program, err := controlplane.Binary("affinity-webhook")
	if err != nil {
		t.Fatal(err)
	}
	account := "system:serviceaccount:" + namespace + ":" + name
	kubeconfig, err := w.Kubeconfig(name, account, "system:serviceaccounts", "system:serviceaccounts:"+namespace, "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	probes := "127.0.0.1:" + freePort(t)
	if err := w.cp.Run(t.Context(), controlplane.Process{
		Name: platform.Server, Path: program,
		// The last of two equal flags wins.
		Args: append(args, "--webhook-host="+service.Spec.ClusterIP, "--webhook-port="+webhookPort,
			"--metrics-bind-address=127.0.0.1:"+freePort(t), "--health-probe-bind-address="+probes,
			"--leader-election-namespace="+namespace),
		Env:   []string{"KUBECONFIG=" + kubeconfig},
		Ready: controlplane.HTTPReady("http://"+probes+"/readyz", nil),
	}); err != nil {
		t.Fatal(err)
	}
	return service.Spec.ClusterIP + ":" + webhookPort
}

// serverPodSpec returns the Pod spec of the installed Deployment.
func (w *world) serverPodSpec(t *testing.T) *corev1.PodSpec {
	t.Helper()
	var deployment appsv1.Deployment
	if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, &deployment); err != nil {
		t.Fatal(err)
	}
	pod := &deployment.Spec.Template.Spec
	if command := pod.Containers[0].Command; command[0] != "/"+filepath.Base(platform.Server) {
		t.Fatalf("the Deployment runs %v", command)
	}
	return pod
}

// serverArgs returns the container's arguments, with each mount path replaced by a local directory.
func (w *world) serverArgs(t *testing.T, pod *corev1.PodSpec) []string {
	t.Helper()
	args := slices.Clone(pod.Containers[0].Args)
	for _, mount := range pod.Containers[0].VolumeMounts {
		at := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		folder := w.volumeDir(t, &pod.Volumes[at])
		for i, arg := range args {
			if flag, path, _ := strings.Cut(arg, "="); path == mount.MountPath || strings.HasPrefix(path, mount.MountPath+"/") {
				args[i] = flag + "=" + folder + strings.TrimPrefix(path, mount.MountPath)
			}
		}
	}
	return args
}

// volumeDir returns a directory with the files of a ConfigMap or Secret volume. A Secret's files
// are kept up to date.
func (w *world) volumeDir(t *testing.T, volume *corev1.Volume) (folder string) {
	t.Helper()
	if volume.Secret != nil {
		return w.mountSecret(t, volume.Secret.SecretName)
	}
	if volume.ConfigMap == nil {
		t.Fatalf("what is mounted as %s is neither a Secret nor a ConfigMap", volume.Name)
	}
	var config corev1.ConfigMap
	if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: volume.ConfigMap.Name}, &config); err != nil {
		t.Fatal(err)
	}
	folder = t.TempDir()
	for file, text := range config.Data {
		if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}
