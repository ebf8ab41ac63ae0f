package main

import (
	"bytes"
	"context"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/page"
)

// taker takes the report of a verb that is asked from within the program.
type taker struct {
	io.Writer
	report output.Report
}

func (t *taker) Take(report output.Report) { t.report = report }

// judgedForPage is judgedAtOnce of one question to the page, which holds some answers at a time
// and gets questions from whoever can send its user a link.
const judgedForPage = 100_000

// Ask runs a verb as a shell would, on what the page shows.
func (o *uiOptions) Ask(ctx context.Context, user page.User, verb []string, stdin string) page.Answer {
	defer o.pace.ask()()
	root, taken := newRoot(), &taker{Writer: io.Discard}
	asked, _, err := root.Find(verb[:1])
	if err == nil {
		err = modest(stdin)
	}
	if err != nil {
		return page.Answer{Error: err.Error(), Code: exitBad}
	}
	var said bytes.Buffer
	var loan feed.Loan
	root.SetArgs(slices.Concat(verb[:1], o.given(asked.Flags(), user), verb[1:]))
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(taken)
	root.SetErr(&said)
	ctx = context.WithValue(ctx, holdingKey{}, holding{o.mirror, o.owners, &loan})
	code := execute(context.WithValue(ctx, judgedKey{}, judgedForPage), root, &said)
	loan.Return() // not after a panic, which may have left it half changed
	answer := page.Answer{Report: taken.report, Error: strings.TrimPrefix(strings.TrimSpace(said.String()), "error: "), Code: code}
	if code == exitCluster {
		o.say(answer.Error)
	} else if taken.report != nil {
		o.say("")
	}
	return answer
}

// ofProxied are the flags of a connection that say nothing of who connects.
var ofProxied = []string{"server", "certificate-authority", "tls-server-name", "insecure-skip-tls-verify", "request-timeout", "cache-dir", "disable-compression"}

// given are the flags of the page that a verb has too: where to read, and how. Behind a proxy
// the token of the user is the only credential.
func (o *uiOptions) given(verb *pflag.FlagSet, user page.User) []string {
	var args []string
	for _, flag := range o.set {
		_, connects := flag.Annotations[connection]
		if verb.Lookup(flag.Name) == nil || flag.Name == "namespace" || flag.Name == "snapshot" || o.proxied && connects && !slices.Contains(ofProxied, flag.Name) {
			continue
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			args = append(args, "--"+flag.Name+"="+value)
		}
	}
	if o.proxied {
		args = append(args, "--kubeconfig="+os.DevNull, "--token="+user.Token)
	}
	files := "--snapshot="
	if verb.Lookup("snapshot") == nil {
		files = "--filename="
	}
	for _, file := range o.files {
		args = append(args, files+file)
	}
	return args
}

// Watch tells of changes of resources with the rights of a user.
func (o *uiOptions) Watch(ctx context.Context, user page.User, resources []string, changed func(time.Time, error)) {
	found, err := o.connectAs(user)
	if err != nil {
		changed(time.Now(), err)
		return
	}
	shown, tell := map[schema.GroupKind]bool{}, together(changed)
	for _, resource := range resources {
		of := schema.ParseGroupResource(resource)
		kind, err := found.kinds.KindFor(of.WithVersion(""))
		_, followed := o.mirror.List(kind.GroupKind(), metav1.NamespaceDefault)
		switch {
		case meta.IsNoMatchError(err): // there is none of it
		case err != nil:
			tell(resource, time.Now(), err)
		case followed:
			shown[kind.GroupKind()] = true
		default:
			go feed.Changes(ctx, found.config, feed.Resource{GroupVersionKind: kind, Resource: of.Resource}, func(err error) { tell(resource, time.Now(), err) })
		}
	}
	if o.mirror != nil {
		last := o.mirror.Listen(ctx, func(kind schema.GroupKind, err error) {
			if err == nil && len(shown) > 0 || shown[kind] { // a verdict rests on more kinds than are shown
				tell(kind.String(), time.Now(), err)
			}
		})
		tell("", last, nil) // of what came before somebody listened
	}
}

// together tells of several watches as of one, which is lost for as long as one of them is.
func together(changed func(time.Time, error)) func(watch string, at time.Time, err error) {
	var mu sync.Mutex
	var last time.Time
	lost := map[string]error{}
	return func(watch string, at time.Time, err error) {
		mu.Lock()
		defer mu.Unlock()
		if at.After(last) {
			last = at
		}
		if lost[watch] = err; err == nil {
			delete(lost, watch)
		}
		if len(lost) > 0 {
			err = lost[slices.Min(slices.Collect(maps.Keys(lost)))]
		}
		changed(last, err)
	}
}
