package ui

import (
	"bytes"
	"embed"
	"encoding/hex"
	"hash/maphash"
	"html/template"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

//go:embed assets
var assets embed.FS

// templates are parsed when the first is drawn: no other verb waits for it.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"join": strings.Join, "path": path, "chip": func(kind, text string) chip { return chip{kind, text} },
		"bars": nodeBars, "timestamp": timestamp, "fixes": previewFixes,
		"releaseChip": releaseChip, "partChip": partChip, "standChip": standChip, "placeChip": placeChip, "previewChip": previewChip,
	}).ParseFS(assets, "assets/*.html"))
})

// chip is a short text with a colour of its own.
type chip struct{ Kind, Text string }

// path makes one of parts, each of which is a name.
func path(parts ...string) string {
	text := ""
	for _, part := range parts {
		text += "/" + url.PathEscape(part)
	}
	return text
}

// render makes HTML of a template; none of one that there is not.
func render(name string, data any) (template.HTML, error) {
	if templates().Lookup(name) == nil {
		return "", nil
	}
	var text bytes.Buffer
	if err := templates().ExecuteTemplate(&text, name, data); err != nil {
		return "", err
	}
	return template.HTML(output.Visible(text.String())), nil // #nosec G203 -- a template has escaped it
}

var seed = maphash.MakeSeed()

func contentHash(content template.HTML) string {
	return hex.EncodeToString(strconv.AppendUint(nil, maphash.String(seed, string(content)), 36))
}

// links make the URLs of a view, which say all that is chosen.
type links struct{ at *url.URL }

// With is the same view with other values; an empty one is left out.
func (l links) With(pairs ...string) string {
	query := l.at.Query()
	for i := 0; i+1 < len(pairs); i += 2 {
		query.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			query.Del(pairs[i])
		}
	}
	return strings.TrimSuffix(l.at.Path+"?"+query.Encode(), "?")
}

// Has is what the URL says of a name.
func (l links) Has(name string) string { return l.at.Query().Get(name) }

// pages are where in a long list a view is.
type pages struct {
	links
	Page, Last, Count int
}

const pageSize = 100

// Before and After are the pages beside this one; 0 for none.
func (p pages) Before() int { return p.Page - 1 }

// After is the next page, or 0.
func (p pages) After() int {
	if p.Page == p.Last {
		return 0
	}
	return p.Page + 1
}

// paged gives the rows of the page that the URL names.
func paged[T any](l *viewRequest, all []T) ([]T, pages) {
	last := max(1, (len(all)+pageSize-1)/pageSize)
	at, _ := strconv.Atoi(l.URL.Query().Get("page"))
	at = min(max(at, 1), last)
	return all[(at-1)*pageSize : min(at*pageSize, len(all))], pages{links{l.URL}, at, last, len(all)}
}

// timestamp formats a time as the API does.
func timestamp(t metav1.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
