package ui

import (
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"net/http"
	"strings"
)

// This file keeps the manifests that browsers submit. A manifest can hold Secrets, so it may not appear in a URL. Nor
// may a page be the response to its POST, because browsers save that request in their history. The POST is therefore
// redirected to a URL that has only a random ID, and the manifest stays in the memory of this process.

// Limits on the stored manifests. The least recently used ones are dropped first.
const (
	maxSubmissions     = 1024
	maxSubmissionBytes = 64 << 20
)

// submissionKey includes the user, so that a URL from a proxy's log shows nothing to anybody else.
func submissionKey(user User, id string) digest {
	return sha256.Sum256([]byte(user.Name + "\x00" + id))
}

// submit stores a posted form, and refers to its page. A script cannot read a redirect, so page.js asks for the URL.
func (req *viewRequest) submit(w http.ResponseWriter) {
	page := req.storeSubmission()
	if req.Header.Get("Accept") != "text/uri-list" {
		req.redirect(w, page)
		return
	}
	w.Header().Set("Location", req.Root+page)
	w.WriteHeader(http.StatusCreated)
}

// storeSubmission stores the manifest of a posted form, and returns the URL of the page for that form.
func (req *viewRequest) storeSubmission() string {
	fields := maps.Clone(req.PostForm)
	if manifest := fields.Get("manifest"); manifest != "" {
		id := rand.Text()
		fields.Del("manifest")
		fields.Set("submission", id)
		req.submissions.Add(submissionKey(req.user, id), strings.Clone(manifest)) // without the rest of the body
	}

	size := 0
	for _, manifest := range req.submissions.Values() {
		size += len(manifest)
	}
	for size > maxSubmissionBytes {
		_, oldest, ok := req.submissions.RemoveOldest()
		if !ok {
			break
		}
		size -= len(oldest)
	}
	return req.URL.Path + "?" + fields.Encode()
}

// loadSubmission puts the manifest that the URL refers to, if any, back into the form.
func (req *viewRequest) loadSubmission() error {
	id := req.field("submission")
	if id == "" {
		return nil
	}
	manifest, ok := req.submissions.Get(submissionKey(req.user, id))
	if !ok {
		return &httpError{status: http.StatusGone, why: "The manifest of this page is no longer stored, or belongs to another user. Enter it again."}
	}
	req.Form.Set("manifest", manifest)
	return nil
}
