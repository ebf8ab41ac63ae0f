package output

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// This file removes credentials from URLs, because reports and errors end up in CI logs.
//
// A text may be a shell command with quoted words, and a word may be JSON. Redaction must keep both kinds of quoting
// intact, or a printed command would no longer be safe to paste.

// urlCharacter matches anything but white space, a double quote, and their JSON escapes \n and \".
const urlCharacter = `(?:[^\s"\\]|\\[^\s"n])`

var (
	urlScheme = regexp.MustCompile(`[a-zA-Z]+://`)
	urlPrefix = regexp.MustCompile(`^` + urlCharacter + `*`)

	// pathWithQuery needs no scheme, because kustomize also accepts addresses such as git@host:repo?ref=v1.
	pathWithQuery = regexp.MustCompile(`[/:][^\s"?]*\?` + urlCharacter + `*`)
	// queryParameter captures a separator and a name. The value ends before a quote or a template, and leaves out
	// the punctuation that follows a URL in a sentence.
	queryParameter = regexp.MustCompile(`([?&]|\\u0026)([\w.%-]+)=[^&'\\{]*[^&'\\{,;:.)]`)
)

// publicParameters are the query parameters of kustomize and of the Kubernetes API that help to read a message. A
// token can have any other name.
var publicParameters = []string{"ref", "version", "submodules", "timeout", "limit", "labelSelector", "fieldSelector", "dryRun"}

// Redact removes the credentials of URLs from every exported string that pointer leads to, in place.
func Redact(pointer any) { rewriteStrings(pointer, redactText) }

func redactText(text string) string {
	return pathWithQuery.ReplaceAllStringFunc(removeUsers(text), redactQuery)
}

// removeUsers applies WithoutCredentials to each URL in text.
func removeUsers(text string) string {
	// Work from the end, so that in a list without spaces each URL stops where the next one starts.
	var parts []string
	for _, scheme := range slices.Backward(urlScheme.FindAllStringIndex(text, -1)) {
		start := scheme[0]
		address := urlPrefix.FindString(text[start:])
		parts = append(parts, WithoutCredentials(address)+text[start+len(address):])
		text = text[:start]
	}

	slices.Reverse(parts)
	return text + strings.Join(parts, "")
}

func redactQuery(address string) string {
	return queryParameter.ReplaceAllStringFunc(address, func(parameter string) string {
		match := queryParameter.FindStringSubmatch(parameter)
		separator, name := match[1], match[2]
		if slices.Contains(publicParameters, name) {
			return parameter
		}
		return separator + name + "=REDACTED"
	})
}

// WithoutCredentials returns a URL without its user and password. An ssh URL keeps its
// user, such as git, which is needed to connect. An address without "://", such as git@host:repo, is returned
// as it is, because that syntax has no field for a password.
func WithoutCredentials(address string) string {
	scheme, rest, isURL := strings.Cut(address, "://")
	if !isURL {
		return address
	}
	parsed, err := url.Parse(address)
	if err == nil && parsed.User == nil {
		return address
	}

	// The credentials end at the last @ before the path. A URL often fails to parse because its password has an
	// unescaped character such as a slash, so the start of its path is unknown. Use its last @ then.
	beforePath, _, _ := strings.Cut(rest, "/")
	if err != nil && strings.Contains(beforePath, ":") {
		beforePath = rest
	}
	end := strings.LastIndex(beforePath, "@")
	if end < 0 {
		return address
	}

	if strings.EqualFold(scheme, "ssh") {
		user, _, _ := strings.Cut(rest[:end], ":")
		return scheme + "://" + user + rest[end:]
	}
	return scheme + "://" + rest[end+1:]
}
