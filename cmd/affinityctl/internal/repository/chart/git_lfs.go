package chart

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// The specification of Git LFS gives the start and the maximum size of a pointer file.
const (
	lfsPointerPrefix   = "version https://git-lfs.github.com/spec/"
	maxLFSPointerBytes = 1024
)

// findLFSPointer returns an error if a chart archive, or one below a directory, is only a Git LFS pointer. A checkout in
// CI has such pointers by default, and Helm only reports an invalid gzip header.
func findLFSPointer(chart string) error {
	return filepath.WalkDir(chart, func(path string, _ fs.DirEntry, walkErr error) error {
		if walkErr == nil && filepath.Ext(path) == ".tgz" && isLFSPointer(path) {
			return &check.Omission{
				Cause: check.InvalidInput, Detail: path + " is a Git LFS pointer, and not a chart",
				Fix: "run git lfs pull, or turn on LFS in the checkout step of your CI",
			}
		}
		return nil
	})
}

func isLFSPointer(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxLFSPointerBytes {
		return false
	}
	text, err := os.ReadFile(path) //nolint:gosec // the file is part of the chart that the user names
	return err == nil && bytes.HasPrefix(text, []byte(lfsPointerPrefix))
}
