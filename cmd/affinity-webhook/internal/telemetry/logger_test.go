package telemetry

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	stdlog "log"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrlzap "sigs.k8s.io/controller-runtime/pkg/log/zap"
)

func TestNewLogger_DoesNotSample(t *testing.T) {
	for _, test := range []struct {
		name        string
		args        []string
		info, debug int
	}{
		{"by default", nil, 1000, 0},
		{"in development", []string{"-zap-devel"}, 1000, 1000},
		{"error level", []string{"-zap-log-level=error"}, 0, 0},
		{"debug level", []string{"-zap-log-level=debug"}, 1000, 1000},
	} {
		t.Run(test.name, func(t *testing.T) {
			var out bytes.Buffer
			options := ctrlzap.Options{DestWriter: &out}
			flags := flag.NewFlagSet("zap", flag.ContinueOnError)
			options.BindFlags(flags)
			if err := flags.Parse(test.args); err != nil {
				t.Fatal(err)
			}
			log := NewLogger(&options)
			for range 1000 {
				log.Info("a denial")
				log.V(1).Info("a detail")
			}
			if got := bytes.Count(out.Bytes(), []byte("a denial")); got != test.info {
				t.Errorf("%d lines at Info, want %d", got, test.info)
			}
			if got := bytes.Count(out.Bytes(), []byte("a detail")); got != test.debug {
				t.Errorf("%d lines at V(1), want %d", got, test.debug)
			}
		})
	}
}

func TestSetGlobalLogger_EveryLineIsJSON(t *testing.T) {
	var out bytes.Buffer
	SetGlobalLogger(NewLogger(&ctrlzap.Options{DestWriter: &out}))
	klog.Info("from klog")
	klog.Background().Info("from a contextual logger")
	stdlog.Print("from net/http")
	probes := &healthz.Handler{Checks: map[string]healthz.Checker{"failing": func(*http.Request) error { return errors.New("failed") }}}
	probes.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))

	var messages []string
	for line := range bytes.Lines(out.Bytes()) {
		var entry struct{ Msg string }
		if err := json.Unmarshal(line, &entry); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		messages = append(messages, entry.Msg)
	}
	if diff := cmp.Diff([]string{"from klog", "from a contextual logger", "from net/http"}, messages); diff != "" {
		t.Errorf("messages (-want +got):\n%s", diff)
	}
}
