// Command kubeconform runs affinityctl check and the kubeconform schema validator on the same
// stream of manifests. It reports throughput per CPU second, which other load barely affects,
// peak resident memory, and the time to the first byte of output.
//
// kubeconform gets empty schemas. The real Kubernetes schemas would make it slower.
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	streamBytes   = 40e6
	manifestBytes = 8 << 10
	class         = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata:\n  name: dc1\nspec:\n  nodeSelector:\n    topology.kubernetes.io/zone: dc1\n"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: go run ./test/tools/kubeconform AFFINITYCTL KUBECONFORM")
	}
	dir, err := os.MkdirTemp("", "stream")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	stream, schemas := filepath.Join(dir, "stream.yaml"), filepath.Join(dir, "{{.ResourceKind}}.json")
	for name, text := range map[string]string{"deployment.json": "{}", "configmap.json": "{}", "affinityclass.json": "{}"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			log.Fatal(err)
		}
	}
	size, err := writeStream(stream)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%d MB in one stream of 8 KiB manifests\n", size/1e6)
	measure(size, os.Args[1], "check", "-f", stream, "--class", "dc1")
	measure(size, os.Args[2], "-schema-location", schemas, "-output", "text", "-verbose", stream)
}

func measure(size int64, program string, arguments ...string) {
	command := exec.Command(program, arguments...)
	command.Stderr = os.Stderr
	out, err := command.StdoutPipe()
	if err != nil {
		log.Fatal(err)
	}
	began := time.Now()
	if err := command.Start(); err != nil {
		log.Fatal(err)
	}
	output := bufio.NewReader(out)
	_, _ = output.Peek(1)
	first := time.Since(began)
	outputBytes, _ := io.Copy(io.Discard, output)
	_ = command.Wait() // some manifests violate the class, so check exits with status 1
	used, ok := command.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok || outputBytes == 0 {
		log.Fatalf("%s: no output", command)
	}
	took := command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	fmt.Printf("%-12s %5.1f MB/s per core, peak RSS %4d MiB, first output after %v\n", filepath.Base(program),
		float64(size)/1e6/took.Seconds(), used.Maxrss>>10, first.Round(time.Millisecond))
}

// writeStream writes the manifests, followed by the class to check them against.
func writeStream(file string) (size int64, err error) {
	out, err := os.Create(file)
	if err != nil {
		return 0, err
	}
	defer out.Close()
	random := rand.New(rand.NewPCG(8, 0))
	for i := 0; size < streamBytes && err == nil; i++ {
		var written int
		written, err = io.WriteString(out, newManifest(random, i)+"---\n")
		size += int64(written)
	}
	if err == nil {
		_, err = io.WriteString(out, class)
	}
	return size, err
}

func newManifest(random *rand.Rand, i int) string {
	var b strings.Builder
	if i%5 == 4 {
		fmt.Fprintf(&b, "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings-%d\n  namespace: shop\ndata:\n", i)
		for line := 0; b.Len() < manifestBytes; line++ {
			fmt.Fprintf(&b, "  setting-%d: \"value %d of the day\"\n", line, random.IntN(1e9))
		}
		return b.String()
	}
	fmt.Fprintf(&b, "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web-%d\n  namespace: shop\nspec:\n  selector:\n    matchLabels:\n      app: web-%d\n"+
		"  template:\n    metadata:\n      labels:\n        app: web-%d\n    spec:\n      nodeSelector:\n        topology.kubernetes.io/zone: dc%d\n      containers:\n", i, i, i, 1+i%2)
	for c := 0; b.Len() < manifestBytes; c++ {
		fmt.Fprintf(&b, "      - name: main-%d\n        image: registry.example.org/web/main:1.%d\n        env:\n", c, random.IntN(99))
		for v := range 8 {
			fmt.Fprintf(&b, "        - name: SETTING_%d\n          value: \"%d\"\n", v, random.IntN(1e9))
		}
	}
	return b.String()
}
