package files

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Source reads manifests.
type Source struct {
	Stdin     io.Reader
	Namespace string // of objects that name none
	Recursive bool   // look into the directories of a directory
}

const stdinPath = "-"

// CheckStdinOnce refuses paths that name standard input twice: the second time it is empty,
// which must not look like a file with nothing in it.
func CheckStdinOnce(paths ...string) error {
	if at := slices.Index(paths, stdinPath); at >= 0 && slices.Contains(paths[at+1:], stdinPath) {
		return errors.New("standard input (-) can be read only once")
	}
	return nil
}

// expandPath lists the files that a path stands for.
func (s Source) expandPath(path string) ([]string, error) {
	if path == stdinPath {
		return []string{path}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	files, err := s.listManifests(path)
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s: no file ends in .json, .yaml or .yml", path)
	}
	return files, err
}

func (s Source) listManifests(dir string) ([]string, error) {
	var files []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != dir && !s.Recursive:
			return filepath.SkipDir
		case !entry.IsDir() && slices.Contains([]string{".json", ".yaml", ".yml"}, filepath.Ext(strings.TrimSuffix(path, ".gz"))):
			files = append(files, path)
		}
		return nil
	})
	return files, err
}

// Size is how many bytes there are in the files that the paths stand for; of standard input none.
func (s Source) Size(paths []string) (size int64, err error) {
	for _, path := range paths {
		files, err := s.expandPath(path)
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

// Each visits the objects of every path in order, and keeps none of them. "-" is standard
// input; of a directory the files ending in .json, .yaml or .yml count, by name. A file may
// be compressed by gzip. What cannot be read is an error that names the file. An error of
// visit is given the object's place.
func (s Source) Each(paths []string, visit func(*manifest.Document) error) error {
	return s.forEachReader(paths, func(reader *manifest.Reader) error {
		for document, err := range reader.All() {
			if err != nil {
				return err
			}
			if err := visit(&document); err != nil {
				return &manifest.Error{File: document.File, Index: document.Index, Line: document.Line, Err: err}
			}
		}
		return nil
	})
}

// Read gives the objects of every path, as Each visits them. With an error nothing is given:
// a part must not be taken for the whole.
func (s Source) Read(paths []string) ([]manifest.Document, error) {
	var documents []manifest.Document
	err := s.Each(paths, func(d *manifest.Document) error {
		documents = append(documents, *d)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return documents, nil
}

// forEachReader reads every file that the paths stand for, in order.
func (s Source) forEachReader(paths []string, visit func(*manifest.Reader) error) error {
	return s.forEachFile(paths, s.withManifestReader(visit))
}

func (s Source) withManifestReader(visit func(*manifest.Reader) error) func(string, io.Reader) error {
	return func(name string, text io.Reader) error {
		return visit(manifest.NewReader(name, text, manifest.DefaultNamespace(s.Namespace)))
	}
}

func (s Source) forEachFile(paths []string, visit func(name string, text io.Reader) error) error {
	for _, path := range paths {
		files, err := s.expandPath(path)
		if err != nil {
			return err
		}
		for _, file := range files {
			if err := s.openFile(file, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s Source) openFile(file string, visit func(name string, text io.Reader) error) error {
	name, in, size := "standard input", s.Stdin, int64(0)
	if file != stdinPath {
		opened, err := os.Open(file)
		if err != nil {
			return err
		}
		defer opened.Close()
		name, in = file, opened
		if info, err := opened.Stat(); err == nil && info.Mode().IsRegular() {
			size = info.Size()
		}
	}
	text, err := Decompress(in)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if _, packed := text.(*gzip.Reader); !packed && size > largeFile {
		text = io.NewSectionReader(in.(io.ReaderAt), 0, size)
	}
	return visit(name, text)
}

// largeFile is from how many bytes on a file may be read at two places at once.
const largeFile = 4 << 20

// Decompress undoes gzip, which is known by its first two bytes.
func Decompress(in io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(in)
	if start, err := buffered.Peek(2); err != nil || start[0] != 0x1f || start[1] != 0x8b {
		return buffered, nil // too short to be gzip, or unreadable: the reader will say
	}
	return gzip.NewReader(buffered)
}
