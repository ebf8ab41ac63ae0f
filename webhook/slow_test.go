package webhook_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook"
)

// Senders that announce much and send little hold nothing: an honest review waited 2.7 s
// behind as many as fill the budget by what they announce.
func TestASenderThatStallsHoldsUpNobody(t *testing.T) {
	s := serve(release)
	s.config.Load = webhook.NewLoad(s.config.Limits)
	server := httptest.NewServer(webhook.ValidatePod(s.config, policy.Deny))
	defer server.Close()
	senders := 2 * int(s.config.Limits.InFlight/s.config.Limits.Body)
	for range senders {
		connection, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer connection.Close()
		fmt.Fprintf(connection, "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n{", s.config.Limits.Body)
	}
	time.Sleep(100 * time.Millisecond) // for each to be at its body
	start := time.Now()
	response, err := http.Post(server.URL, "application/json", strings.NewReader(good()))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if took := time.Since(start); response.StatusCode != http.StatusOK || took > s.config.Limits.Deadline/3 {
		t.Errorf("HTTP %d after %s beside %d senders that stall", response.StatusCode, took, senders)
	}
}

// A tenant's large reviews, which wait for owners that are slow to be read, hold up no
// small one, and no other tenant's large one: of 293 kB, seven did for as long as they waited.
func TestLargeReviewsThatWaitHoldUpNobodyElse(t *testing.T) {
	for name, field := range map[string]string{
		"many elements": `"overhead":[` + strings.Repeat("{},", 100_000) + "{}]",
		"many bytes":    `"hostname":"` + strings.Repeat("x", 6<<20) + `"`,
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { othersPassBeside(t, field) }) })
	}
}

func othersPassBeside(t *testing.T, field string) {
	leave := make(chan struct{})
	s := serve(func(ref lineage.Ref) (*lineage.Object, error) {
		if ref.Name == "slow" {
			<-leave
		}
		return release(ref)
	})
	s.config.Load = webhook.NewLoad(s.config.Limits)
	h := webhook.ValidatePod(s.config, policy.Deny)
	large := strings.Replace(fmt.Sprintf(podReview, "", ","+field), `"name":"db"`, `"name":"slow"`, 1)
	var all sync.WaitGroup
	for range 30 {
		all.Go(func() { post(t, h, large) })
	}
	time.Sleep(s.config.Limits.Deadline * 5 / 6) // until those that were read in part have given up
	others := strings.NewReplacer(`"namespace":"shop"`, `"namespace":"bank"`, `"name":"slow"`, `"name":"db"`,
		`"containers"`, `"nodeSelector":{"zone":"dc1"},"containers"`).Replace(large)
	for whose, body := range map[string]string{"a small one": good(), "another tenant's": others} {
		if got := answer(t, post(t, h, body)); !got.Allowed {
			t.Errorf("%s: %+v", whose, got.Result)
		}
	}
	close(leave)
	all.Wait()
}
