package source

import (
	"io"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// ManifestReader is like FileReader for objects that are about to be applied. It rejects a directory
// with a kustomization or a chart, because building it may give other objects than its files hold.
func (s *Source) ManifestReader(namespace string) files.Source {
	reader := s.FileReader(namespace)
	reader.Directories.RejectUnbuilt = true
	return reader
}

// DirectoryOptions returns options that leave out the excluded entries of a directory, and print a
// note about the other entries that are skipped.
func DirectoryOptions(exclude []string, stderr io.Writer) *files.DirectoryOptions {
	return &files.DirectoryOptions{Exclude: exclude, OnSkip: func(skipped []files.Skipped) {
		for _, note := range files.DescribeSkipped(skipped) {
			output.Message(stderr, "note: %s", note)
		}
	}}
}
