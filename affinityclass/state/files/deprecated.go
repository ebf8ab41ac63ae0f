package files

import (
	"io"
	"os"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Ahead returns the objects of the given kinds in paths.
//
// Deprecated: Use Each, and filter by kind.
func (s Source) Ahead(paths []string, kinds map[string]bool) (found []manifest.Document, err error) {
	err = s.forEachFile(paths, func(_ string, text io.Reader) error {
		some, err := manifest.Ahead(text, kinds, manifest.DefaultNamespace(s.Namespace))
		found = append(found, some...)
		return err
	})
	return found, err
}

// Size returns the total size in bytes of the files in paths. Standard input counts as 0.
//
// Deprecated: Nothing needs the size of the input in advance. Use os.Stat.
func (s Source) Size(paths []string) (size int64, err error) {
	for _, path := range paths {
		files, err := s.List(path)
		if err != nil {
			return 0, err
		}
		for _, file := range files {
			if info, err := os.Stat(file); file != stdinPath && err == nil {
				size += info.Size()
			}
		}
	}
	return size, nil
}
