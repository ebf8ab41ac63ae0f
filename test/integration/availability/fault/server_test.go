package fault_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// server is a running webhook replica. URL, Probes and Metrics are its own addresses.
type server struct {
	platform.Platform
	name string
}

// mainServer returns the replica that TestMain started.
func mainServer() server { return server{*installed, platform.Server} }

// startReplica starts an additional replica that is killed when the test ends.
func startReplica(t *testing.T, name string, options platform.Options) server {
	t.Helper()
	s, process := prepareReplica(t, name, options)
	objects.Must(t, cp.Run(t.Context(), process))
	return s
}

// prepareReplica returns an additional replica and its process, without starting it.
func prepareReplica(t *testing.T, name string, options platform.Options) (server, controlplane.Process) {
	t.Helper()
	s := server{*installed, name}
	process, err := s.Process(t.Context(), name, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cp.Kill(name) }) // Kill fails if the process was never started.
	return s, process
}

// scrape returns the replica's metrics by series name.
func (s server) scrape(t *testing.T) map[string]float64 {
	t.Helper()
	series, err := s.series()
	if err != nil {
		t.Fatal(err)
	}
	return series
}

func (s server) series() (map[string]float64, error) {
	answer, err := http.Get(s.Metrics)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	series := map[string]float64{}
	lines := bufio.NewScanner(answer.Body)
	for lines.Scan() {
		line := lines.Text()
		at := strings.LastIndexByte(line, ' ')
		if strings.HasPrefix(line, "#") || at < 0 {
			continue
		}
		value, err := strconv.ParseFloat(line[at+1:], 64)
		if err != nil {
			return nil, fmt.Errorf("read metric %s: %w", line, err)
		}
		series[line[:at]] = value
	}
	return series, lines.Err()
}

// startTime returns the process start time, which changes when the replica restarts.
func (s server) startTime(t *testing.T) float64 {
	t.Helper()
	return s.scrape(t)["process_start_time_seconds"]
}

// residentMiB returns the replica's resident memory.
func (s server) residentMiB(t *testing.T) float64 {
	t.Helper()
	return s.scrape(t)["process_resident_memory_bytes"] / (1 << 20)
}

// probe requests /healthz or /readyz and returns the status code and body.
func (s server) probe(t *testing.T, path string) (int, string) {
	t.Helper()
	answer, err := http.Get(s.Probes + path)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

// waitForLog waits until the replica's log contains text after the offset from.
func (s server) waitForLog(t *testing.T, from int64, text string) {
	t.Helper()
	harness.Eventually(t, func() error {
		log, err := os.ReadFile(s.logPath())
		if err == nil && !strings.Contains(string(log[from:]), text) {
			err = errors.New("the log does not contain: " + text)
		}
		return err
	})
}

// logSize returns the current size of the log, for use as an offset in waitForLog.
func (s server) logSize(t *testing.T) int64 {
	t.Helper()
	info, err := os.Stat(s.logPath())
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

func (s server) logPath() string { return filepath.Join(s.ControlPlane.Dir(), s.name+".log") }

// requireNoRestart checks at the end of the test that the same process is still running.
func (s server) requireNoRestart(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error { // the metrics port may open after the probe port
		_, err := s.series()
		return err
	})
	before := s.startTime(t)
	t.Cleanup(func() {
		now, err := s.series()
		if err != nil || now["process_start_time_seconds"] != before {
			t.Errorf("%s stopped or restarted: %v", s.name, err)
		}
	})
}

// waitUntilCached waits until the replica admits a good Pod of the app without a live read.
// That can take a while if a watch has to reconnect.
func (s server) waitUntilCached(t *testing.T, a app) {
	t.Helper()
	const reads = "affinity_lineage_live_reads_total"
	harness.Eventually(t, func() error {
		before := s.scrape(t)
		if got := reviewPod(t, s.URL, a.pod(good)); !got.Allowed {
			return errors.New(got.body)
		}
		if increase(before, s.scrape(t), reads) > 0 {
			return errors.New("the replica still reads owners or releases live")
		}
		return nil
	})
}

// increase returns the total growth of all series whose names start with metric.
func increase(before, after map[string]float64, metric string) float64 {
	sum := 0.0
	for series, value := range after {
		if strings.HasPrefix(series, metric) {
			sum += value - before[series]
		}
	}
	return sum
}
