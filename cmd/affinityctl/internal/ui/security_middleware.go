package ui

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// guard is the middleware that authenticates requests, rejects cross-origin requests, sets security
// headers and recovers from panics.
type guard struct {
	Config
	page      *server
	next      http.Handler
	quotaKeys *lruCache[string]
}

const maxCachedTokens = 4096

// maxFormBytes limits the size of a request body.
const maxFormBytes = 1 << 20

type userKey struct{}

// contentPolicy is the Content-Security-Policy. It allows only the UI's own files, and no inline
// scripts or styles.
const contentPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range map[string]string{
		"Content-Security-Policy": contentPolicy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "same-origin", // with no-referrer, browsers send "Origin: null" for our own forms
		"Cross-Origin-Resource-Policy": "same-origin", "Cross-Origin-Opener-Policy": "same-origin", "Cache-Control": "no-store",
	} {
		w.Header().Set(name, value)
	}
	defer func() {
		panicValue := recover()
		if err, ok := panicValue.(error); panicValue != nil && (!ok || !errors.Is(err, http.ErrAbortHandler)) {
			g.LogError(fmt.Sprintf("panic while serving %s: %v", r.URL.Path, panicValue))
			g.page.writeError(w, r, http.StatusInternalServerError, "This view failed with an internal error. See the output of affinityctl ui for details. Other views still work.")
		}
	}()
	if status, why := g.checkOrigin(r); why != "" {
		g.page.writeError(w, r, status, why)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	user, ok := g.authenticate(w, r)
	if ok {
		g.next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), userKey{}, user)))
	}
}

// checkOrigin returns a status and a message if a request has an unexpected Host header, as in DNS
// rebinding, or comes from another site's script or form.
func (g *guard) checkOrigin(r *http.Request) (int, string) {
	if len(g.Hosts) > 0 && !slices.Contains(g.Hosts, r.Host) {
		return http.StatusMisdirectedRequest, "This host name is not allowed. Use the address that affinityctl ui printed."
	}
	origin, err := url.Parse(r.Header.Get("Origin"))
	if r.Header.Get("Origin") != "" && (err != nil || origin.Host != r.Host) {
		return http.StatusForbidden, "Cross-origin requests are not allowed."
	}
	if http.NewCrossOriginProtection().Check(r) != nil {
		return http.StatusForbidden, "Cross-origin form submissions are not allowed."
	}
	return 0, ""
}

// authenticate returns the user of a request. If it returns false, it has already written a
// response.
func (g *guard) authenticate(w http.ResponseWriter, r *http.Request) (User, bool) {
	if g.Token == "" {
		user, err := g.authenticateBearer(r)
		if err != nil {
			g.page.writeError(w, r, statusOf(err), err.Error())
		}
		return user, err == nil
	}
	query, name := r.URL.Query(), "affinityctl-"+r.Host[strings.LastIndex(r.Host, ":")+1:] // cookies are shared between ports, so the name includes the port
	if given := query.Get("token"); given != "" && g.matchesToken(given) {
		http.SetCookie(w, &http.Cookie{Name: name, Value: given, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
		query.Del("token")
		http.Redirect(w, r, (&url.URL{Path: "/" + strings.TrimLeft(r.URL.Path, "/"), RawQuery: query.Encode()}).String(), http.StatusSeeOther)
		return User{}, false
	}
	if cookie, err := r.Cookie(name); err == nil && g.matchesToken(cookie.Value) {
		return User{}, true
	}
	g.page.writeError(w, r, http.StatusUnauthorized, "The access token is missing or wrong. Open the URL that affinityctl ui printed. The token changes on every start.")
	return User{}, false
}

// authenticateBearer identifies the user of a request's bearer token. It caches the quota key, but
// never permissions.
func (g *guard) authenticateBearer(r *http.Request) (User, error) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok || token == "" {
		return User{}, &httpError{status: http.StatusUnauthorized, why: "The request has no bearer token. The proxy must forward the user's token."}
	}
	sum := sha256.Sum256([]byte(token))
	if quotaKey, known := g.quotaKeys.Get(sum); known {
		return User{token, quotaKey}, nil
	}
	switch quotaKey, err := g.Backend.QuotaKey(r.Context(), token); {
	case err != nil:
		return User{}, &httpError{status: http.StatusBadGateway, why: err.Error()}
	case quotaKey == "":
		return User{}, &httpError{status: http.StatusUnauthorized, why: "The API server rejected your token. Log in again."}
	default:
		g.quotaKeys.Add(sum, quotaKey)
		return User{token, quotaKey}, nil
	}
}

func (g *guard) matchesToken(token string) bool {
	return subtle.ConstantTimeCompare([]byte(token), []byte(g.Token)) == 1
}
