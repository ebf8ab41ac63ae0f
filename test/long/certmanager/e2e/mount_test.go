package e2e_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// mountDelay is how long a mounted Secret lags behind the API. A kubelet takes up to a minute; two
// seconds are enough for the old certificate to meet the new caBundle.
const mountDelay = 2 * time.Second

// mountSecret returns a directory that mirrors the Secret until the test ends. Like a kubelet, it
// writes each version to a new subdirectory and then swaps a symlink.
func (w *world) mountSecret(t *testing.T, secret string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	mounted := w.secret(t, secret)
	if err := writeSecretFiles(folder, mounted); err != nil {
		t.Fatal(err)
	}
	for file := range mounted.Data {
		if err := os.Symlink(filepath.Join("..data", file), filepath.Join(folder, file)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.syncSecret(ctx, folder, mounted) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("mount Secret %s: %v", secret, err)
		}
	})
	return folder
}

// syncSecret writes each new version of the Secret to the directory.
func (w *world) syncSecret(ctx context.Context, folder string, mounted *corev1.Secret) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(100 * time.Millisecond):
		}
		latest := &corev1.Secret{}
		err := w.Client.Get(ctx, client.ObjectKeyFromObject(mounted), latest)
		if err != nil || latest.ResourceVersion == mounted.ResourceVersion {
			continue // like a kubelet, keep the files if the Secret cannot be read
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(mountDelay):
		}
		if err := writeSecretFiles(folder, latest); err != nil {
			return err
		}
		mounted = latest
	}
}

// writeSecretFiles atomically replaces the files in the directory with those of the Secret.
func writeSecretFiles(folder string, secret *corev1.Secret) error {
	version := ".." + secret.ResourceVersion
	if err := os.Mkdir(filepath.Join(folder, version), 0o700); err != nil {
		return err
	}
	for file, content := range secret.Data {
		if err := os.WriteFile(filepath.Join(folder, version, file), content, 0o600); err != nil {
			return err
		}
	}
	current := filepath.Join(folder, "..data")
	previous, err := os.Readlink(current)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	if err := os.Symlink(version, current+"_tmp"); err != nil {
		return err
	}
	if err := os.Rename(current+"_tmp", current); err != nil {
		return fmt.Errorf("exchange the files: %w", err)
	}
	if previous == "" {
		return nil
	}
	return os.RemoveAll(filepath.Join(folder, previous))
}
