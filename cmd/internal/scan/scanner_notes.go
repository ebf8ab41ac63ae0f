package scan

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file records the input that a Scanner could not read, so that no report claims to have checked it.

// Note records something that could not be read, which makes the report incomplete.
func (sc *Scanner) Note(unread string) { sc.inventory.NoteUnread("", errors.New(unread)) }

// Unread adds a note for each of the kinds that the State could not read in the namespace. "" means all namespaces.
func (sc *Scanner) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := sc.state.Unread(namespace, kind); missing != nil {
			sc.inventory.NoteUnread(namespace, missing)
		}
	}
}

// NoteValuesFrom adds a note for each release in an ungoverned namespace that may take its class from spec.valuesFrom.
// Those references are resolved only once the namespace is governed, so the scan cannot know the class yet.
func (sc *Scanner) NoteValuesFrom(namespace string) {
	settings, _ := sc.state.Policy().Namespace(namespace)
	isGoverned := settings.Mode != ""
	if isGoverned {
		return
	}

	for _, release := range sc.state.Releases().Releases([]string{namespace}) {
		valuesFromMaySetClass := len(release.Release.TakesFrom) > 0
		if valuesFromMaySetClass && policy.OfRelease(release).Class == "" {
			sc.Note(fmt.Sprintf("%s may name a class through valuesFrom, which was not read", release))
		}
	}
}

// noteUnreadObjects records Pods or workloads that could not be read. A release may then have Pods
// that were not seen.
func (sc *Scanner) noteUnreadObjects(kind schema.GroupKind, namespace string, err error) {
	sc.inventory.Partial = true
	if kind == state.Pod {
		sc.podsUnread = true
	}
	sc.inventory.NoteUnread(namespace, err)
}

// PodsUnread reports whether some Pods could not be read.
func (sc *Scanner) PodsUnread() bool { return sc.podsUnread || sc.state.Unread("", state.Pod) != nil }

// Notes describes what could not be read in the scanned namespaces.
func (sc *Scanner) Notes() (notes []string) {
	for _, u := range sc.inventory.Unread {
		if u.Namespace == "" || sc.isListed(u.Namespace) {
			notes = append(notes, u.Err.Error())
		}
	}
	return notes
}
