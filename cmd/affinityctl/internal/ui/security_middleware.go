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

// guard is the middleware that authenticates requests, rejects cross-origin requests and sets security headers.
type guard struct {
	Config
	page  *server // writes the error pages; it has no Root, which they must not reveal
	next  http.Handler
	users *lruCache[User] // by token hash, and without the token
}

// maxCachedTokens limits the size of guard.users.
const maxCachedTokens = 4096

// cookieName is the name of the cookie that holds Config.Token.
const cookieName = "affinityctl"

// userKey is the context key of the authenticated User.
type userKey struct{}

// contentPolicy is the Content-Security-Policy. It allows only the UI's own files, and no inline
// scripts or styles.
const contentPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// securityHeaders are set on every response.
var securityHeaders = map[string]string{
	"Cache-Control":                "no-store",
	"Content-Security-Policy":      contentPolicy,
	"Cross-Origin-Opener-Policy":   "same-origin",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Referrer-Policy":              "same-origin", // with no-referrer, browsers send "Origin: null" for our own forms
	"X-Content-Type-Options":       "nosniff",
}

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range securityHeaders {
		w.Header().Set(name, value)
	}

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

// recoverPanic turns a panic into an error page. It must be deferred directly.
func (s *server) recoverPanic(w http.ResponseWriter, r *http.Request) {
	panicValue := recover()
	if panicValue == nil {
		return
	}
	// ErrAbortHandler aborts a response on purpose, so it gets no log entry and no error page.
	if err, isError := panicValue.(error); isError && errors.Is(err, http.ErrAbortHandler) {
		return
	}

	s.LogError(fmt.Sprintf("panic while serving %s: %v", r.URL.Path, panicValue))
	s.writeError(w, r, http.StatusInternalServerError, "This view failed with an internal error. See the output of affinityctl ui for details. Other views still work.")
}

// checkOrigin returns a status and a message if a request has an unexpected Host header, as in DNS
// rebinding, or comes from another site's script or form. The message is empty if the request is allowed.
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

// authenticate returns the user of a request. If it returns false, it has already written a response.
//
// Behind a proxy, each request carries its user's bearer token. Otherwise there is a single
// user, the zero User, whose browser must present g.Token.
func (g *guard) authenticate(w http.ResponseWriter, r *http.Request) (User, bool) {
	if g.isProxied() {
		user, err := g.authenticateBearer(r)
		if err != nil {
			g.page.writeError(w, r, statusOf(err), err.Error())
		}
		return user, err == nil
	}

	// The first request has the token in its URL. Move it into a cookie, and redirect to the URL without it.
	query := r.URL.Query()
	if given := query.Get("token"); given != "" && g.matchesToken(given) {
		http.SetCookie(w, &http.Cookie{Name: cookieName, Value: given, Path: g.Root + "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
		query.Del("token")
		page := strings.TrimLeft(strings.TrimPrefix(r.URL.Path, g.Root), "/") // "//" would name another host
		target := url.URL{Path: g.Root + "/" + page, RawQuery: query.Encode()}
		http.Redirect(w, r, target.String(), http.StatusTemporaryRedirect) // keeps the body of a POST
		return User{}, false
	}

	if cookie, err := r.Cookie(cookieName); err == nil && g.matchesToken(cookie.Value) {
		return User{}, true
	}
	g.page.writeError(w, r, http.StatusUnauthorized, "The access token is missing or wrong. Open the URL that affinityctl ui printed. The token changes on every start.")
	return User{}, false
}

// authenticateBearer identifies the user of a request's bearer token. It caches the identity, but
// never permissions.
func (g *guard) authenticateBearer(r *http.Request) (User, error) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok || token == "" {
		return User{}, &httpError{status: http.StatusUnauthorized, why: "The request has no bearer token. The proxy must forward the user's token."}
	}

	sum := sha256.Sum256([]byte(token))
	if user, known := g.users.Get(sum); known {
		user.Token = token
		return user, nil
	}

	user, err := g.Backend.Identify(r.Context(), token)
	if err != nil {
		return User{}, &httpError{status: http.StatusBadGateway, why: err.Error()}
	}
	if isInvalidToken := user == (User{}); isInvalidToken {
		return User{}, &httpError{status: http.StatusUnauthorized, why: "The API server rejected your token. Log in again."}
	}
	g.users.Add(sum, User{Name: user.Name, QuotaKey: user.QuotaKey})
	return user, nil
}

func (g *guard) matchesToken(token string) bool {
	return subtle.ConstantTimeCompare([]byte(token), []byte(g.Token)) == 1
}
