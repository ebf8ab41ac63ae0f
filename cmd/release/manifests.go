package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"text/template"

	"sigs.k8s.io/yaml"
)

// writeInstallManifest writes config/default as one file, with the release's version and image.
func (r *release) writeInstallManifest(context.Context) error {
	text, err := r.concatResources("config/default")
	if err != nil {
		return err
	}
	for form, now := range map[*regexp.Regexp]string{
		versionLabel: `"` + r.bareVersion() + `"`,
		imageOf:      r.repository + "/" + server + ":" + r.bareVersion(),
	} {
		if !form.Match(text) {
			return fmt.Errorf("config/ has no %q: run make generate", form)
		}
		text = form.ReplaceAll(text, []byte("${1}"+now))
	}
	return r.write("install.yaml", text)
}

// These match the version label and the image in config/, which a release rewrites.
var (
	versionLabel = regexp.MustCompile(`(app\.kubernetes\.io/version: )".*"`)
	imageOf      = regexp.MustCompile(`(image: ).*/` + server + `:.*`)
)

// concatResources concatenates the resources of a kustomization. Those in config/ use no other
// kustomize feature.
func (r *release) concatResources(folder string) ([]byte, error) {
	text, err := r.read(folder + "/kustomization.yaml")
	if err != nil {
		return nil, err
	}
	var list struct{ Resources []string }
	if err := yaml.Unmarshal(text, &list); err != nil {
		return nil, err
	}
	var joined []byte
	for _, name := range list.Resources {
		name = path.Join(folder, name)
		read := r.read
		if path.Ext(name) != ".yaml" {
			read = r.concatResources
		}
		text, err := read(name)
		if err != nil {
			return nil, err
		}
		if !bytes.HasPrefix(text, []byte("---\n")) {
			joined = append(joined, "---\n"...)
		}
		joined = append(joined, text...)
	}
	return joined, nil
}

// krew is the template of the manifest that installs affinityctl as a kubectl plugin.
var krew = template.Must(template.New("krew").Parse(`apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: affinity
spec:
  version: {{ .Version }}
  homepage: {{ .Home }}
  shortDescription: Check, explain and preview Pod placement
  description: |
    Makes the affinity webhook's decisions on files, charts and clusters: whether each Pod
    can run only on the nodes of its AffinityClass, how to fix it if not, and where it can
    be scheduled. It uses your own RBAC permissions.
  platforms:
{{- range .Archives }}
    - selector:
        matchLabels:
          os: {{ .OS }}
          arch: {{ .Arch }}
      uri: {{ $.Home }}/releases/download/{{ $.Version }}/{{ .File }}
      sha256: {{ .Sum }}
      bin: affinityctl
{{- end }}
`))

func (r *release) writeKrewManifest(context.Context) error {
	if r.sourceURL == "" {
		fmt.Fprintln(os.Stderr, "  no krew manifest: set SOURCE_URL to the GitHub repository that will serve the archives")
		return nil
	}

	type archive struct{ OS, Arch, File, Sum string }
	var archives []archive
	for _, p := range r.built {
		if p.name != client {
			continue
		}
		file := r.baseName(p) + ".tar.gz"
		sum, err := r.sha256Hex(file)
		if err != nil {
			return err
		}
		archives = append(archives, archive{p.os, p.arch, file, sum})
	}
	var b bytes.Buffer
	if err := krew.Execute(&b, map[string]any{"Version": r.version, "Home": r.sourceURL, "Archives": archives}); err != nil {
		return err
	}
	return r.write("affinity.yaml", b.Bytes())
}

func (r *release) sha256Hex(file string) (string, error) {
	text, err := fs.ReadFile(os.DirFS(r.folder), file)
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:]), err
}

// writeChecksums writes the checksums of all other files, in the format of sha256sum -c.
func (r *release) writeChecksums(context.Context) error {
	var b bytes.Buffer
	err := fs.WalkDir(os.DirFS(r.folder), ".", func(file string, found fs.DirEntry, err error) error {
		if err != nil || found.IsDir() {
			return err
		}
		sum, err := r.sha256Hex(file)
		fmt.Fprintf(&b, "%s  %s\n", sum, file)
		return err
	})
	if err != nil {
		return err
	}
	return r.write("checksums.txt", b.Bytes())
}
