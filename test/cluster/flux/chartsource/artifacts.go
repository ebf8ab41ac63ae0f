package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"github.com/fluxcd/pkg/apis/meta"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// artifactStore packs charts, and serves the cached archives.
type artifactStore struct {
	charts   string   // the directory of the charts
	url      string   // where the store is served
	archives sync.Map // []byte, by the path in the URL
}

// pack stores an archive of the named chart. Helm's loader follows symbolic links, by which the examples
// include cozy-lib.
func (s *artifactStore) pack(name string) (*meta.Artifact, error) {
	chart, err := loader.LoadDir(filepath.Join(s.charts, path.Join("/", name)))
	if err != nil {
		return nil, fmt.Errorf("load chart %s: %w", name, err)
	}

	// Helm can write an archive only to a file.
	dir, err := os.MkdirTemp("", "chartsource-")
	if err != nil {
		return nil, fmt.Errorf("pack chart %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file, err := chartutil.Save(chart, dir)
	if err != nil {
		return nil, fmt.Errorf("pack chart %s: %w", name, err)
	}
	archive, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("pack chart %s: %w", name, err)
	}

	sum := sha256.Sum256(archive)
	urlPath := fmt.Sprintf("/%x.tgz", sum)
	s.archives.Store(urlPath, archive)
	return &meta.Artifact{
		URL: s.url + urlPath, Path: urlPath, Revision: chart.Metadata.Version,
		Digest: fmt.Sprintf("sha256:%x", sum), LastUpdateTime: metav1.Now(),
	}, nil
}

func (s *artifactStore) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	stored, _ := s.archives.Load(request.URL.Path)
	archive, found := stored.([]byte)
	if !found {
		http.NotFound(w, request)
		return
	}
	http.ServeContent(w, request, request.URL.Path, time.Time{}, bytes.NewReader(archive))
}
