package files

import (
	"io"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Ahead gives the objects of some kinds, wherever they stand in the files, and reads little
// else: see manifest.Ahead.
func (s Source) Ahead(paths []string, kinds map[string]bool) (found []manifest.Document, err error) {
	err = s.forEachFile(paths, func(_ string, text io.Reader) error {
		some, err := manifest.Ahead(text, kinds, manifest.DefaultNamespace(s.Namespace))
		found = append(found, some...)
		return err
	})
	return found, err
}
