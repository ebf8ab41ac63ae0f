package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/cpuguy83/go-md2man/v2/md2man"
)

// This file writes the reproducible tar archives of a release.

// entry is a file of an archive.
type entry struct {
	name string
	mode int64
	text []byte
}

// pack returns a .tar.gz archive that does not depend on the current user or time.
func pack(date time.Time, entries []entry) ([]byte, error) {
	entries = slices.SortedFunc(slices.Values(entries), func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	w := tar.NewWriter(zipped)
	for _, e := range entries {
		header := &tar.Header{Typeflag: tar.TypeReg, Name: e.name, Mode: e.mode, Size: int64(len(e.text)), ModTime: date}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.text); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	err := zipped.Close()
	return b.Bytes(), err
}

// writeArchives writes an archive of the client for each platform.
func (r *release) writeArchives(ctx context.Context) error {
	beside, err := r.archiveExtras(ctx)
	if err != nil {
		return err
	}
	for _, p := range r.built {
		if p.name != client {
			continue
		}
		text, err := os.ReadFile(p.path)
		if err != nil {
			return err
		}
		packed, err := pack(r.date, slices.Concat(beside, p.licenses, []entry{{client, 0o755, text}}))
		if err != nil {
			return err
		}
		if err := r.write(r.baseName(p)+".tar.gz", packed); err != nil {
			return err
		}
	}
	return nil
}

// archiveExtras returns the man pages and shell completions for the client's archive.
func (r *release) archiveExtras(ctx context.Context) ([]entry, error) {
	manual, err := r.manPage()
	if err != nil {
		return nil, err
	}
	program, err := r.hostClient()
	if err != nil {
		return nil, err
	}
	entries := []entry{
		{"man/man1/affinityctl.1", 0o644, manual},
		{"man/man1/kubectl-affinity.1", 0o644, []byte(".so man1/affinityctl.1\n")},
		{"kubectl_complete-affinity", 0o755, []byte("#!/bin/sh\nexec kubectl affinity __complete \"$@\"\n")},
	}
	for _, shell := range []string{"bash", "fish", "powershell", "zsh"} {
		text, err := output(exec.CommandContext(ctx, program, "completion", shell))
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry{"completions/affinityctl." + shell, 0o644, text})
	}
	return entries, nil
}

// manPage converts the CLI reference to a man page.
func (r *release) manPage() ([]byte, error) {
	text, err := r.read("docs/reference/cli.md")
	if err != nil {
		return nil, err
	}
	_, text, ok := bytes.Cut(text, []byte("\n# affinityctl\n"))
	if !ok {
		return nil, fmt.Errorf("docs/reference/cli.md does not begin with its title")
	}
	head := fmt.Sprintf("%% \"AFFINITYCTL\" \"1\" \"%s\" \"affinityctl %s\" \"\"\n\n# NAME\n\naffinityctl - check, explain and preview Pod placement\n\n# DESCRIPTION\n",
		r.date.Format("January 2006"), r.version)
	return md2man.Render(append([]byte(head), text...)), nil
}
