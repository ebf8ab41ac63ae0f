package source

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
)

// LoadSnapshotSettings is LoadSettings for a snapshot, which may have the server's ConfigMap among its objects. The
// settings decide how every other object is stored, so they need a pass of their own over the Files.
func (s *Source) LoadSnapshotSettings() error {
	if err := s.bufferStreams(); err != nil {
		return err
	}

	configMap, err := s.findSettings()
	if err != nil {
		return err
	}
	s.useSettings(settings.Parse(configMap))
	return nil
}

// LoadExportedSettings is LoadSettings for objects that were exported from a cluster, which may include the server's
// ConfigMap. It fails if that is malformed.
func (s *Source) LoadExportedSettings(documents []manifest.Document) error {
	i := slices.IndexFunc(documents, func(d manifest.Document) bool { return isSettings(d.Object) })
	if i < 0 {
		return nil
	}

	configMap := &corev1.ConfigMap{}
	if err := json.Unmarshal(documents[i].JSON, configMap); err != nil {
		return documents[i].WrapError(err)
	}
	published, err := settings.Parse(configMap)
	if err != nil && !errors.Is(err, settings.ErrNotPublished) {
		return err
	}
	s.useSettings(published, err)
	return nil
}

// isSettings reports whether an object is the ConfigMap with the server's settings.
func isSettings(object *lineage.Object) bool {
	return object.GroupKind == scan.ConfigMap && object.Namespace == settings.Namespace && object.Name == settings.Name
}

// findSettings returns the first copy of the server's ConfigMap in the Files, or an empty ConfigMap.
func (s *Source) findSettings() (*corev1.ConfigMap, error) {
	// Parsing a large snapshot is slow, so leave out the files that do not contain the name of the ConfigMap.
	candidates := s.WithoutWarnings()
	if !s.isBuffered {
		candidates.Files = nil
		for _, path := range s.Files {
			listed, err := candidates.FileReader(metav1.NamespaceDefault).List(path)
			if err != nil {
				return nil, err
			}
			candidates.Files = append(candidates.Files, slices.DeleteFunc(listed, lacksSettingsName)...)
		}
	}

	configMap := &corev1.ConfigMap{}
	errFound := errors.New("found") // ends the search
	err := candidates.EachDocument(func(d *manifest.Document) error {
		if !isSettings(d.Object) {
			return nil
		}
		if err := json.Unmarshal(d.JSON, configMap); err != nil {
			return err
		}
		return errFound
	})
	if errors.Is(err, errFound) {
		return configMap, nil
	}
	return configMap, err
}

// lacksSettingsName reports whether a file is known not to contain the name of the server's ConfigMap. After a read
// error it returns false, so that the parser reports the error.
func lacksSettingsName(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	content, err := files.Decompress(file)
	if err != nil {
		return false
	}

	text := bufio.NewReader(manifest.NewTextReader(content))
	for {
		window, err := text.Peek(text.Size())
		if bytes.Contains(window, []byte(settings.Name)) {
			return false
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
		// The windows overlap, because the name may span two of them. Discarding buffered bytes cannot fail.
		_, _ = text.Discard(len(window) - len(settings.Name))
	}
}
