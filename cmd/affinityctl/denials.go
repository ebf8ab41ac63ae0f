package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// denialsOptions is empty: the source selects the namespace.
type denialsOptions struct{}

// denialsCommand holds the parsed flags.
type denialsCommand struct {
	commonFlags
	denialsOptions
}

func (o *denialsCommand) run(cmd *cobra.Command) error {
	report, err := runDenials(cmd.Context(), o.sourceFor(cmd), o.denialsOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, len(report.Notes) > 0)
}

func newDenials() *cobra.Command {
	o := &denialsCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "denials",
		Short: "Show what the admission server refused or warned about lately, and what to do",
		Long: `Show what the admission server refused or warned about, the newest first, by the Events
that it left: each message once for all objects that it was told of, with how often. Events
are kept for an hour, unless the API server is told otherwise. Nothing is written. Whoever may
write Events in a namespace can write such ones too: "affinityctl why" is the evidence.

It reads every namespace with your own rights, or that of -n alone.

Exit codes: 0 good, 1 the files have no Events, 2 the question was bad, 4 the cluster could not
be read.`,
		Example: `  # of a namespace
  affinityctl denials -n shop`,
		Args: byFlag(namespaceByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.bindFiles(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.bind(cmd, "namespace to look at; all when left out")
	return cmd
}

// runDenials lists recent denials and warnings from the Events that the server recorded.
func runDenials(ctx context.Context, src *source, _ denialsOptions) (*denialList, error) {
	if err := feed.Once(src.files...); err != nil {
		return nil, err
	}
	found := &denialList{Namespace: *src.Namespace, Denials: []denial{}, at: map[[3]string]int{}, named: map[[4]string]bool{}}
	var err error
	if len(src.files) > 0 {
		err = readEvents(src, found)
	} else {
		err = listEvents(ctx, src, found)
	}
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(found.Denials, func(a, b denial) int { return cmp.Compare(b.Last, a.Last) })
	return found, nil
}

// server is the component that an Event of the admission server names.
const server = "affinity-webhook"

// Whoever may write Events can name the server too, and write 1.5 MiB into each.
const (
	eventsAtOnce = 50
	longestText  = 1 << 10 // as the server's messages
)

func listEvents(ctx context.Context, src *source, found *denialList) error {
	cluster, err := src.connect()
	if err == nil && *src.Namespace != "" {
		err = cluster.hasNamespace(ctx)
	}
	if err != nil {
		return err
	}
	err = cluster.Each(ctx, &corev1.EventList{}, func(object client.Object) error {
		if event, ok := object.(*corev1.Event); ok {
			found.add(event)
		}
		return nil
	}, client.InNamespace(*src.Namespace), client.MatchingFields{"source": server}, client.Limit(eventsAtOnce))
	if err != nil {
		return unread(fmt.Errorf("list events: %w", err))
	}
	return nil
}

var eventKind = schema.GroupKind{Kind: "Event"}

func readEvents(src *source, found *denialList) error {
	found.Notes = []string{"the files have no Events: what was refused is not known"}
	read := func(kind schema.GroupKind, d *manifest.Document) error {
		if kind != eventKind {
			return nil
		}
		if found.Notes = nil; d == nil || *src.Namespace != "" && d.Object.Namespace != *src.Namespace {
			return nil
		}
		event := &corev1.Event{}
		if err := json.UnmarshalCaseSensitivePreserveInts(d.JSON, event); err != nil {
			return err
		}
		found.add(event)
		return nil
	}
	return src.dump(func(d *manifest.Document) error { return read(d.Object.GroupKind, d) }, func(all []*feed.Held) error {
		return visitAll(all, func(held *feed.Held) error {
			document, _ := held.Reduced.(*manifest.Document)
			return read(held.Kind, document)
		})
	})
}

// denialList is the answer, the newest first.
type denialList struct {
	Namespace string   `json:"namespace,omitempty"` // the one that was read; empty for all
	Denials   []denial `json:"denials"`
	Notes     []string `json:"notes,omitempty"` // what the files lack

	at    map[[3]string]int  // by namespace, reason and message, while it is read
	named map[[4]string]bool // the same, and an object
}

// denial is one message, and the objects that it was told of.
type denial struct {
	Namespace string   `json:"namespace"`
	Release   string   `json:"release"` // that it is about; empty for none
	Objects   []string `json:"objects"` // kind/name of the others
	Reason    string   `json:"reason"`
	Message   string   `json:"message"` // with what to do
	Count     int32    `json:"count"`
	First     string   `json:"first"` // by RFC 3339
	Last      string   `json:"last"`
}

func (l *denialList) add(e *corev1.Event) {
	if e.Source.Component != server || e.Type != corev1.EventTypeWarning {
		return
	}
	short := func(text string) string { return strings.ReplaceAll(bounded.Shorten(text, longestText), "\n", " ") }
	reason, message, name := short(e.Reason), short(e.Message), short(e.InvolvedObject.Kind+"/"+e.InvolvedObject.Name)
	at, known := l.at[[3]string{e.Namespace, reason, message}]
	if !known {
		at, l.at[[3]string{e.Namespace, reason, message}] = len(l.Denials), len(l.Denials)
		l.Denials = append(l.Denials, denial{Namespace: e.Namespace, Objects: []string{}, Reason: reason, Message: message})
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

// Text is the list for people.
func (l *denialList) Text(width int) string {
	if len(l.Denials) == 0 {
		return cmp.Or(output.Notes(l.Notes, width), "Nothing was refused lately.\n")
	}
	rows := make([]output.Row, 0, len(l.Denials))
	for _, d := range l.Denials {
		rows = append(rows, output.Row{Note: d.Message, Cells: []string{
			d.Last, d.Namespace, cmp.Or(d.Release, "-"), cmp.Or(strings.Join(d.Objects, ","), "-"), d.Reason, strconv.Itoa(int(d.Count))}})
	}
	return output.Table(width, []string{"LAST", "NAMESPACE", "RELEASE", "OBJECTS", "REASON", "COUNT"}, rows)
}
