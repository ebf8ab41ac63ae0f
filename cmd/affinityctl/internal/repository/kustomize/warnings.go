package kustomize

import (
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
)

// This file hides kustomize's warnings about deprecated fields. Kustomize writes them to os.Stderr and
// to the standard logger, and has no option to turn them off.

// deprecatedFields are in lower case, because they are compared without regard to case.
var deprecatedFields = []string{"bases", "commonlabels", "imagetags", "patchesjson6902", "patchesstrategicmerge", "vars"}

// stderrMu is held while standard error is redirected.
var stderrMu sync.Mutex

// warningFilter redirects standard error, from the first deprecated field to the end of one build.
type warningFilter struct {
	restore func() // ends the redirection; nil until that has started
}

// startIfDeprecated discards the standard error of the whole process if a kustomization has a deprecated field. It
// holds stderrMu until stop is called.
func (w *warningFilter) startIfDeprecated(kustomization map[string]any) {
	isDeprecated := func(field string) bool { return slices.Contains(deprecatedFields, strings.ToLower(field)) }
	hasStarted := w.restore != nil
	if hasStarted || !slices.ContainsFunc(slices.Collect(maps.Keys(kustomization)), isDeprecated) {
		return
	}
	discard, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return // the warnings do no harm
	}

	stderrMu.Lock()
	stderr := os.Stderr
	logOutput := log.Writer()
	os.Stderr = discard
	log.SetOutput(discard)

	w.restore = func() {
		os.Stderr = stderr
		log.SetOutput(logOutput)
		stderrMu.Unlock()
		discard.Close()
	}
}

func (w *warningFilter) stop() {
	if w.restore != nil {
		w.restore()
	}
}
