package e2e_test

import (
	"bufio"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
)

// scrapeMetrics returns the server's metrics in the Prometheus text format.
func scrapeMetrics(t *testing.T) string {
	t.Helper()
	answer, err := http.Get(env.Metrics)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sumMetric returns the sum of the series that start with the given prefix, or 0 if there are none.
func sumMetric(t *testing.T, series string) float64 {
	t.Helper()
	sum := 0.0
	for lines := bufio.NewScanner(strings.NewReader(scrapeMetrics(t))); lines.Scan(); {
		name, value, ok := cutLast(lines.Text())
		if !ok || !strings.HasPrefix(name, series) {
			continue
		}
		number, err := strconv.ParseFloat(value, 64)
		if err != nil {
			t.Fatalf("read metric %s: %v", name, err)
		}
		sum += number
	}
	return sum
}

func cutLast(line string) (name, value string, ok bool) {
	at := strings.LastIndexByte(line, ' ')
	if at < 0 {
		return "", "", false
	}
	return line[:at], line[at+1:], true
}
