package root

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/ui"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

type UiOptions struct {
	cmdutil.Flags
	source.Cache
	address string
	port    int
	Proxied bool
	hosts   []string
	Set     []*pflag.Flag // those that the user gave
	Say     func(string)
	pace    *pace // nil where the user sets it
}

func NewUI() *cobra.Command {
	o := &UiOptions{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Show nodes, classes, applications and previews in a browser",
		Long: `Show in a browser what the other verbs answer: nodes, AffinityClasses, Tenants, releases
with their lineage, denials, previews, drains, and what a change would do. It reads with
your own rights, or with --snapshot files such as what "kubectl get -A -o yaml" prints, and
writes nothing. The page answers on this machine alone, to a browser that has opened the
address that is printed; the token in it is another one each time.

With --behind-proxy it serves many: each request brings its user's own bearer token for the
API server, as an authenticating proxy passes it on, and is answered with the rights of that
user. No other credentials are used then.

Exit codes: 0 it was interrupted, 2 the question was bad, a file cannot be read, or the port
is in use, 4 there is no cluster to read.`,
		Example: `  # the cluster of the kubeconfig
  affinityctl ui

  # a dump
  affinityctl ui --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringVar(&o.address, "address", "127.0.0.1", "address to answer on; another than this machine's own needs --behind-proxy")
	f.IntVar(&o.port, "port", 0, "port to answer on; any that is free when left out")
	f.BoolVar(&o.Proxied, "behind-proxy", false, "answer each request with the bearer token that comes with it, and with nothing else")
	f.StringArrayVar(&o.hosts, "host", nil, "name, with its port if it has one, by which a proxy calls the page; may be repeated; any when left out")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster; may be repeated")
	o.Rules.AddRules(f)
	o.AddConnectionFlags(cmd, "ignored: all namespaces are shown that you may read")
	return cmd
}

func (o *UiOptions) run(cmd *cobra.Command) error {
	o.Say = Teller(cmd.ErrOrStderr())
	cmd.Flags().Visit(func(flag *pflag.Flag) { o.Set = append(o.Set, flag) })
	of, err := o.subject()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(o.address, strconv.Itoa(o.port)))
	if errors.Is(err, syscall.EADDRINUSE) {
		err = fmt.Errorf("port %d is in use: name another with --port, or none", o.port)
	}
	if err != nil {
		return err
	}
	defer listener.Close()
	if _, set := os.LookupEnv("GOGC"); !set {
		o.pace = &pace{collector: ofRuntime{}}
		defer debug.SetGCPercent(debug.SetGCPercent(beyondAtRest))
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Reading %s.\n", of)
	if err := o.Hold(cmd); err != nil || cmd.Context().Err() != nil {
		return err
	}
	o.pace.rest()
	at := listener.Addr().String()
	config := ui.Config{Source: o, Of: of, Still: len(o.Files) > 0, Hosts: o.hosts, Say: o.Say}
	opened := fmt.Sprintf("The page answers on %s, with the bearer token of each request.\n", at)
	if !o.Proxied {
		_, port, _ := net.SplitHostPort(at)
		config.Token, config.Hosts = rand.Text(), []string{at, "localhost:" + port}
		opened = fmt.Sprintf("The page is at\n  http://%s/?token=%s\nIt reads with your own rights and writes nothing. Ctrl-C ends it.\n", at, config.Token)
	}
	handler := ui.New(config)
	ui.Open(cmd.Context(), handler)
	fmt.Fprint(cmd.OutOrStdout(), opened)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 64 << 10, ErrorLog: log.New(io.Discard, "", 0)}
	context.AfterFunc(cmd.Context(), func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// subject says what is shown, and refuses what could not be, or not safely.
func (o *UiOptions) subject() (string, error) {
	host := net.ParseIP(o.address)
	switch {
	case !o.Proxied && (host == nil || !host.IsLoopback()):
		return "", fmt.Errorf("--address %s: the page shows your rights to whoever reaches it, so it answers on a loopback address alone, unless it is --behind-proxy", o.address)
	case o.Proxied && *o.APIServer == "":
		return "", errors.New("--behind-proxy needs --server: no kubeconfig is read, whose credentials could be taken for the user's")
	case o.Proxied && !strings.HasPrefix(*o.APIServer, "https://"):
		return "", errors.New("--behind-proxy needs a --server with https://: to any other the token of a user is not sent")
	case o.Proxied && len(o.Files) > 0:
		return "", errors.New("--behind-proxy would show a --snapshot to whoever names any token, since no API server is asked: leave one out")
	case slices.Contains(o.Files, "-"):
		return "", errors.New("--snapshot -: name a file")
	case len(o.Files) > 0:
		names := make([]string, len(o.Files))
		for i, file := range o.Files {
			names[i] = filepath.Base(file)
		}
		return strings.Join(names, ", "), files.CheckStdinOnce(o.Files...)
	case o.Proxied:
		return *o.APIServer, nil
	}
	cluster, err := o.Connect()
	if err != nil {
		return "", err
	}
	if raw, err := o.ToRawKubeConfigLoader().RawConfig(); err == nil && *o.Context == "" && raw.CurrentContext != "" {
		return raw.CurrentContext, nil
	}
	if *o.Context != "" {
		return *o.Context, nil
	}
	return cluster.Config.Host, nil
}

// Teller writes a fault once, until there is another one.
func Teller(w io.Writer) func(string) {
	said := make(chan string, 1)
	said <- ""
	return func(fault string) {
		last := <-said
		if fault != last && fault != "" {
			fmt.Fprintf(w, "error: %s\n", output.Line(bounded.Shorten(fault, 1<<10))) // it may repeat what anybody asked
		}
		said <- fault
	}
}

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
func (o *UiOptions) Ask(ctx context.Context, user ui.User, verb []string, stdin string) ui.Answer {
	defer o.pace.ask()()
	root, taken := New(), &taker{Writer: io.Discard}
	asked, _, err := root.Find(verb[:1])
	if err == nil {
		err = Modest(stdin)
	}
	if err != nil {
		return ui.Answer{Error: err.Error(), Code: exit.CodeUsage}
	}
	var said bytes.Buffer
	var loan feed.SnapshotLease
	root.SetArgs(slices.Concat(verb[:1], o.given(asked.Flags(), user), verb[1:]))
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(taken)
	root.SetErr(&said)
	ctx = context.WithValue(ctx, cmdutil.HoldingKey{}, source.Cache{o.Mirror, o.Owners, &loan})
	code := execute(context.WithValue(ctx, cmdutil.JudgedKey{}, judgedForPage), root, &said)
	loan.Return() // not after a panic, which may have left it half changed
	answer := ui.Answer{Report: taken.report, Error: strings.TrimPrefix(strings.TrimSpace(said.String()), "error: "), Code: code}
	if code == exit.CodeUnavailable {
		o.Say(answer.Error)
	} else if taken.report != nil {
		o.Say("")
	}
	return answer
}

// ofProxied are the flags of a connection that say nothing of who connects.
var ofProxied = []string{"server", "certificate-authority", "tls-server-name", "insecure-skip-tls-verify", "request-timeout", "cache-dir", "disable-compression"}

// given are the flags of the page that a verb has too: where to read, and how. Behind a proxy
// the token of the user is the only credential.
func (o *UiOptions) given(verb *pflag.FlagSet, user ui.User) []string {
	var args []string
	for _, flag := range o.Set {
		_, connects := flag.Annotations[cmdutil.ConnectionAnnotation]
		if verb.Lookup(flag.Name) == nil || flag.Name == "namespace" || flag.Name == "snapshot" || o.Proxied && connects && !slices.Contains(ofProxied, flag.Name) {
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
	if o.Proxied {
		args = append(args, "--kubeconfig="+os.DevNull, "--token="+user.Token)
	}
	files := "--snapshot="
	if verb.Lookup("snapshot") == nil {
		files = "--filename="
	}
	for _, file := range o.Files {
		args = append(args, files+file)
	}
	return args
}

// Watch tells of changes of resources with the rights of a user.
func (o *UiOptions) Watch(ctx context.Context, user ui.User, resources []string, changed func(time.Time, error)) {
	found, err := o.connectAs(user)
	if err != nil {
		changed(time.Now(), err)
		return
	}
	shown, tell := map[schema.GroupKind]bool{}, Together(changed)
	for _, resource := range resources {
		of := schema.ParseGroupResource(resource)
		kind, err := found.Kinds.KindFor(of.WithVersion(""))
		_, followed := o.Mirror.List(kind.GroupKind(), metav1.NamespaceDefault)
		switch {
		case meta.IsNoMatchError(err): // there is none of it
		case err != nil:
			tell(resource, time.Now(), err)
		case followed:
			shown[kind.GroupKind()] = true
		default:
			go feed.Changes(ctx, found.Config, feed.Resource{GroupVersionKind: kind, Resource: of.Resource}, func(err error) { tell(resource, time.Now(), err) })
		}
	}
	if o.Mirror != nil {
		last := o.Mirror.Listen(ctx, func(kind schema.GroupKind, err error) {
			if err == nil && len(shown) > 0 || shown[kind] { // a verdict rests on more kinds than are shown
				tell(kind.String(), time.Now(), err)
			}
		})
		tell("", last, nil) // of what came before somebody listened
	}
}

// Together tells of several watches as of one, which is lost for as long as one of them is.
func Together(changed func(time.Time, error)) func(watch string, at time.Time, err error) {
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

// Hold reads what the page shows, once for all questions. Behind a proxy nothing of a cluster is
// held: each user may see another part of it.
func (o *UiOptions) Hold(cmd *cobra.Command) (err error) {
	kinds := audit.KnownKinds()
	mirror := &feed.ObjectCache{Reduce: func(d *manifest.Document) any {
		if d.Object.GroupKind == denials.EventKind && bytes.Contains(d.JSON, []byte(denials.EventSource)) {
			return new(*d)
		}
		if told := source.NamespaceRulesOf(d); told != nil {
			return told
		}
		return kinds.Templates(d)
	}}
	switch {
	case len(o.Files) > 0:
		o.Mirror = mirror
		err = o.holdFiles(cmd)
	case !o.Proxied:
		o.Mirror = mirror
		err = o.holdCluster(cmd.Context())
	}
	if first := new(feed.SnapshotLease); err == nil && first.Take(o.Mirror) { // so that no question has to place them all
		first.Return()
	}
	return err
}

func (o *UiOptions) holdFiles(cmd *cobra.Command) error {
	loader := files.NewLoader(state.New(o.Rules))
	loader.Existing = true
	err := o.SourceFor(cmd).FileReader(metav1.NamespaceDefault).Each(o.Files, func(d *manifest.Document) error {
		return cmp.Or(cmd.Context().Err(), o.Mirror.Add(loader, d))
	})
	if err != nil && cmd.Context().Err() == nil {
		return err
	}
	o.Owners = manifest.NewIndex(ownersIn(o.Mirror)...)
	return source.PrintWarnings(cmd.ErrOrStderr(), loader.Findings)
}

// holdCluster follows the kinds that are served now. What is not followed a verb reads by itself,
// and says what is wrong.
func (o *UiOptions) holdCluster(ctx context.Context) error {
	cluster, err := o.Connect()
	if err != nil {
		return err
	}
	kinds := slices.DeleteFunc(source.RunningKinds(), func(kind schema.GroupKind) bool { return state.Lookup(kind) != nil })
	for _, row := range state.Kinds(state.New(o.Rules).Options()) {
		kinds = append(kinds, row.GroupKind())
	}
	served, err := feed.Served(cluster.Kinds, append(kinds, audit.NamespaceAffinity)...)
	if err != nil {
		o.Say(err.Error())
	}
	o.Mirror.Follow(ctx, cluster.Config, slices.DeleteFunc(served, func(r feed.Resource) bool {
		row := state.Lookup(r.GroupKind())
		return row != nil && !row.Preferred && row.Version != r.Version
	})...)
	return nil
}

// ownersIn are the objects of a Mirror's files that a walk may come to: of Pods and the other
// kinds of a State those alone of which some object names one as its owner.
func ownersIn(mirror *feed.ObjectCache) (known []manifest.Document) {
	named := map[string]bool{}
	for _, held := range mirror.Files() {
		var owners []metav1.OwnerReference
		if t, ok := held.Reduced.(*audit.Templates); ok {
			known, owners = append(known, t.Owner), t.Owner.Object.Owners
		} else if held.Object != nil {
			owners = held.Object.GetOwnerReferences()
		}
		for i := range owners {
			named[owners[i].Kind] = true
		}
	}
	for _, held := range mirror.Files() {
		if held.Object != nil && named[held.Kind.Kind] {
			known = append(known, manifest.Document{Object: lineage.FromMeta(held.Kind, held.Object)})
		}
	}
	return known
}

// How far the heap may grow beyond what the page holds, in percent of that. The runtime's 100 all the
// time would double a large cluster; and a collection of one takes half as long as a question.
const (
	beyondAtRest = 30
	beyondAsked  = 70
)

const (
	// drawing is how long it may take to draw an answer. Who allocates during a collection has to help it.
	drawing = 100 * time.Millisecond
	// glance is how soon the end of a collection is noticed.
	glance = 20 * time.Millisecond
)

// collector is that of the runtime.
type collector interface {
	heap() (live, used int64) // in bytes: what the last collection left, and what there is now
	collect()
	setPercent(int) // as GOGC
}

// pace has garbage collected while somebody reads an answer, and not while they wait for one.
type pace struct {
	collector
	open, asked atomic.Int64 // questions: now, and so far
	held        atomic.Int64 // bytes that were live without any
	steering    sync.Mutex
}

// ask counts a question until it is answered, and its answer drawn.
func (p *pace) ask() (answered func()) {
	if p == nil {
		return func() {}
	}
	p.open.Add(1)
	p.asked.Add(1)
	drawn := make(chan struct{})
	go p.follow(drawn)
	return func() { time.AfterFunc(drawing, func() { close(drawn) }) }
}

func (p *pace) follow(drawn <-chan struct{}) {
	for ticks := time.Tick(glance); ; {
		p.steer()
		select {
		case <-ticks:
		case <-drawn:
			p.open.Add(-1)
			p.rest()
			return
		}
	}
}

// steer keeps the bound where it is when a collection comes during a question. The runtime would take
// what that has in hand for held, and leave room for more of both. Questions that need more get half
// as much again.
func (p *pace) steer() {
	p.steering.Lock()
	defer p.steering.Unlock()
	percent, held := beyondAtRest, p.held.Load()
	if live, _ := p.heap(); p.open.Load() > 0 && live > 0 {
		percent = int(max(held*(100+beyondAsked)-live*100, (live-held)*50) / live)
	}
	p.setPercent(percent)
}

// rest makes room for the next question where none is open, and finds what is held.
func (p *pace) rest() {
	if p == nil {
		return
	}
	defer p.steer()
	asked := p.asked.Load()
	if _, used := p.heap(); p.open.Load() > 0 || used*100 < p.held.Load()*(100+beyondAtRest) {
		return
	}
	p.collect()
	if live, _ := p.heap(); p.asked.Load() == asked {
		p.held.Store(live)
	}
}

type ofRuntime struct{}

func (ofRuntime) collect() { runtime.GC() }

func (ofRuntime) setPercent(percent int) { debug.SetGCPercent(percent) }

func (ofRuntime) heap() (live, used int64) {
	read := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(read)
	return int64(read[0].Value.Uint64()), int64(read[1].Value.Uint64()) //nolint:gosec // no heap is so large
}

// What a text may stand for that the page is given. A verb takes its files for its user's own.
const (
	valuesForPage = 32_768
	bytesForPage  = 4 << 20
)

// Modest refuses a text that is compressed, or stands for more than that. It keeps nothing of it.
func Modest(text string) error {
	if bounded.YAMLValues([]byte(text)) > valuesForPage {
		return fmt.Errorf("the text may have more than %d values: ask affinityctl in a shell", valuesForPage)
	}
	size := 0
	for d, err := range manifest.NewReader("standard input", strings.NewReader(text)).All() {
		if err != nil {
			return err
		}
		if size += len(d.JSON); size > bytesForPage {
			return fmt.Errorf("the text stands for more than %d bytes: ask affinityctl in a shell", bytesForPage)
		}
		if dear := dearIn(d.JSON); dear != "" {
			return fmt.Errorf("%q would take long to be read, if it is a quantity: ask affinityctl in a shell", bounded.Shorten(dear, 40))
		}
	}
	return nil
}

// dearIn is the first value of an object that is bounded.IsExpensiveQuantity; empty for none.
func dearIn(object []byte) string {
	for values := jsontext.NewDecoder(bytes.NewReader(object), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)); ; {
		value, err := values.ReadToken()
		if err != nil {
			return ""
		}
		if text := value.String(); bounded.IsExpensiveQuantity(text) {
			return text
		}
	}
}

// connectAs finds the cluster as a verb does that a user of the page asks.
func (o *UiOptions) connectAs(user ui.User) (*source.Cluster, error) {
	cmd, flags := &cobra.Command{}, cmdutil.NewFlags()
	flags.AddConnectionFlags(cmd, "")
	cmd.Flags().StringArray("snapshot", nil, "")
	if err := cmd.ParseFlags(o.given(cmd.Flags(), user)); err != nil {
		return nil, err
	}
	return flags.Connect()
}

// Share asks the API server whose a token is. Who has one namespace can make any number of accounts
// and of tokens, and a tenant of namespaces too: all of these have one share.
func (o *UiOptions) Share(ctx context.Context, token string) (string, error) {
	found, err := o.connectAs(ui.User{Token: token})
	if err != nil {
		return "", err
	}
	asker, err := authentication.NewForConfig(found.Config)
	if err != nil {
		return "", err
	}
	self, err := asker.SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	switch {
	case apierrors.IsUnauthorized(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("ask the API server who you are: %w", err)
	}
	if namespace, _, is := affinityclass.ServiceAccount(self.Status.UserInfo.Username); is {
		return "accounts of " + tenantv1.Top(namespace), nil
	}
	return "user " + self.Status.UserInfo.Username, nil
}
