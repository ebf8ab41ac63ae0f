package main

import (
	"io/fs"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(releaseDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func runProgram(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := output(exec.CommandContext(t.Context(), name, args...))
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestRelease_IsReproducible(t *testing.T) {
	var sums [2]string
	for i := range sums {
		dir := filepath.Join(t.TempDir(), strings.Repeat("deeper/", i))
		folder := filepath.Join(dir, "made")
		if err := makeSampleRelease(t.Context(), filepath.Join(dir, "project"), folder); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(folder, "checksums.txt"))
		if err != nil {
			t.Fatal(err)
		}
		sums[i] = string(text)
	}
	if sums[0] != sums[1] {
		t.Errorf("first\n%s\nthen\n%s", sums[0], sums[1])
	}
}

func TestChecksums_CoverEveryFile(t *testing.T) {
	sums := read(t, "checksums.txt")
	err := fs.WalkDir(os.DirFS(releaseDir), ".", func(file string, found fs.DirEntry, err error) error {
		if err == nil && !found.IsDir() && file != "checksums.txt" && !strings.Contains(sums, "  "+file+"\n") {
			t.Errorf("no checksum of %s", file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), "sha256sum", "--check", "--quiet", "checksums.txt")
	command.Dir = releaseDir
	if out, err := command.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

// image returns the server's image for this machine from the release's OCI layout.
func image(t *testing.T) v1.Image {
	t.Helper()
	index, err := layout.ImageIndexFromPath(filepath.Join(releaseDir, "oci"))
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(index); err != nil {
		t.Error(err)
	}
	top, err := index.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	images, err := index.ImageIndex(top.Manifests[0].Digest)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := images.IndexManifest()
	if err != nil {
		t.Fatal(err)
	}
	for _, descriptor := range manifest.Manifests {
		if descriptor.Platform.OS == runtime.GOOS && descriptor.Platform.Architecture == runtime.GOARCH {
			found, err := images.Image(descriptor.Digest)
			if err != nil {
				t.Fatal(err)
			}
			return found
		}
	}
	t.Fatalf("no image for %s/%s", runtime.GOOS, runtime.GOARCH)
	return nil
}

func TestImage_Starts(t *testing.T) {
	image := image(t)
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if config.Config.User != "65532:65532" || len(config.Config.Entrypoint) != 1 {
		t.Fatalf("got %+v", config.Config)
	}
	root := t.TempDir()
	files := mutate.Extract(image)
	defer files.Close()
	unpack := exec.CommandContext(t.Context(), "tar", "-x", "-C", root)
	unpack.Stdin = files
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if said := runProgram(t, filepath.Join(root, config.Config.Entrypoint[0]), "--version"); !strings.Contains(said, "version "+version) {
		t.Errorf("%q does not name %s", said, version)
	}
	for _, name := range []string{"LICENSE", "THIRD_PARTY_LICENSES"} {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestArchive_ContainsClient(t *testing.T) {
	root := t.TempDir()
	plain := strings.TrimPrefix(version, "v")
	runProgram(t, "tar", "-xzf", filepath.Join(releaseDir, "affinityctl_"+plain+"_"+runtime.GOOS+"_"+runtime.GOARCH+".tar.gz"), "-C", root)
	if said := runProgram(t, filepath.Join(root, client), "version"); !strings.Contains(said, "version "+version) {
		t.Errorf("%q does not name %s", said, version)
	}
	for _, name := range []string{"LICENSE", "THIRD_PARTY_LICENSES", "man/man1/affinityctl.1", "completions/affinityctl.bash"} {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Helm must be able to pull the charts from a registry and render them.
func TestCharts_PullAndRender(t *testing.T) {
	helm := filepath.Join(project, "bin", "helm")
	if _, err := os.Stat(helm); err != nil {
		t.Fatalf("run make control-plane: %v", err)
	}
	served := httptest.NewServer(registry.New())
	defer served.Close()
	host := strings.TrimPrefix(served.URL, "http://")
	if err := pushLayout(t.Context(), releaseDir, host+"/project"); err != nil {
		t.Fatal(err)
	}
	plain := strings.TrimPrefix(version, "v")
	for _, name := range published {
		pulled := t.TempDir()
		runProgram(t, helm, "pull", "oci://"+host+"/project/charts/"+name, "--version", plain, "--plain-http", "--destination", pulled)
		text, err := os.ReadFile(filepath.Join(pulled, name+"-"+plain+".tgz"))
		if err != nil {
			t.Fatal(err)
		}
		if string(text) != read(t, name+"-"+plain+".tgz") {
			t.Errorf("%s is another chart in the registry", name)
		}
	}
	rendered := runProgram(t, helm, "template", server, filepath.Join(releaseDir, server+"-"+plain+".tgz"),
		"--set", "ui.enabled=true", "--set-json", `ui.from=[{"podSelector":{}}]`)
	for _, name := range []string{server, client} {
		if !strings.Contains(rendered, "image: "+repository+"/"+name+":"+plain+"\n") {
			t.Errorf("the chart does not use the published image of %s", name)
		}
	}
}

func TestPublish_RejectsAnotherRepository(t *testing.T) {
	err := publish(t.Context(), releaseDir, "registry.example/another")
	if err == nil || !strings.Contains(err.Error(), "REPOSITORY=registry.example/another") {
		t.Errorf("its charts run the image of %s: %v", repository, err)
	}
}

func TestNotes_ContainChangesAndInstallCommand(t *testing.T) {
	notes := read(t, "notes.md")
	for _, want := range []string{
		"### Deprecated\n", "oci://" + repository + "/charts/" + server + " --version " + strings.TrimPrefix(version, "v"),
		"certificates.provider=helm",
	} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q", want)
		}
	}
	const changelog = "# Changelog\n\n## Unreleased\n\n- c\n\n## [0.2.0] - 2026-01-02\n\n- b\n\n## 0.1.0\n\n- a\n"
	for heading, want := range map[string]string{"Unreleased": "- c\n", "0.2.0": "- b\n", "0.1.0": "- a\n", "0.2": ""} {
		if got, ok := changelogSection([]byte(changelog), heading); string(got) != want || ok != (want != "") {
			t.Errorf("%s: got %q", heading, got)
		}
	}
}

func TestManifests_MatchRelease(t *testing.T) {
	plain := strings.TrimPrefix(version, "v")
	if text := read(t, "install.yaml"); !strings.Contains(text, "image: "+repository+"/"+server+":"+plain+"\n") || !strings.Contains(text, "kind: CustomResourceDefinition") {
		t.Error("install.yaml does not install this version")
	}
	archives := regexp.MustCompile(`uri: \S+/`+regexp.QuoteMeta(version)+`/(\S+)\n +sha256: (\S+)\n`).FindAllStringSubmatch(read(t, "affinity.yaml"), -1)
	if len(archives) == 0 {
		t.Fatal("affinity.yaml names no archive")
	}
	for _, archive := range archives {
		if !strings.Contains(read(t, "checksums.txt"), archive[2]+"  "+archive[1]+"\n") {
			t.Errorf("affinity.yaml has another checksum of %s", archive[1])
		}
	}
}

func TestKrewManifest_PointsToFork(t *testing.T) {
	const fork = sampleSourceURL
	folder := t.TempDir()
	if err := makeSampleRelease(t.Context(), t.TempDir(), folder); err != nil {
		t.Fatal(err)
	}
	manifest, err := os.ReadFile(filepath.Join(folder, "affinity.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"homepage: " + fork + "\n", "uri: " + fork + "/releases/download/v0.0.3/"} {
		if !strings.Contains(string(manifest), want) {
			t.Errorf("the manifest lacks %q:\n%s", want, manifest)
		}
	}
}

// The CycloneDX library ships the schemas.
func TestSBOMs_MatchSchema(t *testing.T) {
	module := strings.TrimSpace(runProgram(t, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/CycloneDX/cyclonedx-go"))
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(schemas(filepath.Join(module, "schema")))
	schema, err := compiler.Compile("http://cyclonedx.org/schema/bom-1.6.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	bills, err := filepath.Glob(filepath.Join(releaseDir, "*.cdx.json"))
	if err != nil || len(bills) < 2 {
		t.Fatalf("%d bills of materials, %v", len(bills), err)
	}
	for _, bill := range bills {
		parsed, err := jsonschema.UnmarshalJSON(strings.NewReader(read(t, filepath.Base(bill))))
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(parsed); err != nil {
			t.Errorf("%s: %v", filepath.Base(bill), err)
		}
	}
}

// schemas is a directory from which a schema is loaded by the last element of its URL.
type schemas string

func (folder schemas) Load(url string) (any, error) {
	name := url[strings.LastIndex(url, "/")+1:]
	if name == "jsf-0.82.schema.json" {
		name = "jsf-0.82.schemax.json"
	}
	file, err := os.Open(filepath.Join(string(folder), name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return jsonschema.UnmarshalJSON(file)
}
