package denials

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Report is the answer, the newest first.
type Report struct {
	Namespace string   `json:"namespace,omitempty"` // the one that was read; empty for all
	Denials   []Denial `json:"denials"`
	Notes     []string `json:"notes,omitempty"` // what the files lack

	at    map[[3]string]int  // by namespace, reason and message, while it is read
	named map[[4]string]bool // the same, and an object
}

// Denial is one message, and the objects that it was told of.
type Denial struct {
	Namespace string   `json:"namespace"`
	Release   string   `json:"release"` // that it is about; empty for none
	Objects   []string `json:"objects"` // kind/name of the others
	Reason    string   `json:"reason"`
	Message   string   `json:"message"` // with what to do
	Count     int32    `json:"count"`
	First     string   `json:"first"` // by RFC 3339
	Last      string   `json:"last"`
}

func (l *Report) add(e *corev1.Event) {
	if e.Source.Component != EventSource || e.Type != corev1.EventTypeWarning {
		return
	}
	short := func(text string) string { return strings.ReplaceAll(bounded.Shorten(text, maxTextLength), "\n", " ") }
	reason, message, name := short(e.Reason), short(e.Message), short(e.InvolvedObject.Kind+"/"+e.InvolvedObject.Name)
	at, known := l.at[[3]string{e.Namespace, reason, message}]
	if !known {
		at, l.at[[3]string{e.Namespace, reason, message}] = len(l.Denials), len(l.Denials)
		l.Denials = append(l.Denials, Denial{Namespace: e.Namespace, Objects: []string{}, Reason: reason, Message: message})
	}
	d := &l.Denials[at]
	first, last := e.FirstTimestamp.UTC().Format(time.RFC3339), e.LastTimestamp.UTC().Format(time.RFC3339)
	d.Count, d.Last = max(d.Count, e.Count), max(d.Last, last) // one refusal has an Event on each object
	if d.First == "" || first < d.First {
		d.First = first
	}
	if e.InvolvedObject.Kind == "HelmRelease" {
		d.Release = short(e.InvolvedObject.Name)
		return
	}
	if key := [4]string{e.Namespace, reason, message, name}; !l.named[key] {
		l.named[key], d.Objects = true, append(d.Objects, name)
	}
}
