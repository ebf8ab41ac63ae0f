package files

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Source reads manifests from files, directories and standard input.
type Source struct {
	Stdin     io.Reader
	StdinName string // names Stdin in messages; optional
	Namespace string // the default for objects without a namespace
	Recursive bool   // also read subdirectories
	// Directories selects the entries of directories, and reports those that are skipped. It may be nil.
	Directories *DirectoryOptions
	// SplitConcatenated applies [manifest.SplitConcatenated].
	SplitConcatenated bool
}

const stdinPath = "-"

// CheckStdinOnce returns an error if the paths name standard input more than once. A second read
// would look like an empty file.
func CheckStdinOnce(paths ...string) error {
	if at := slices.Index(paths, stdinPath); at >= 0 && slices.Contains(paths[at+1:], stdinPath) {
		return errors.New("standard input (-) can be read only once")
	}
	return nil
}

// List returns the manifest files in a directory, or the path itself if it is not one.
func (s Source) List(path string) ([]string, error) {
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
	return s.listManifests(path)
}

// Each calls visit for every object in paths, in order, without retaining them. The path "-" is
// standard input. For a directory it reads the files that end in .json, .yaml or .yml, in name
// order, except those that a SkipReason describes. Files may be gzip-compressed. Read errors name the
// file, and errors from visit are wrapped with the position of the object.
func (s Source) Each(paths []string, visit func(*manifest.Document) error) error {
	return s.forEachReader(paths, func(reader *manifest.Reader) error {
		for document, err := range reader.All() {
			if err != nil {
				return err
			}
			if err := visit(&document); err != nil {
				return document.WrapError(err)
			}
		}
		return nil
	})
}

// Read returns the objects that Each would visit. On error it returns no objects, so that a partial
// result is not mistaken for the whole input.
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

// forEachReader calls visit with a manifest reader for each file in paths, in order.
func (s Source) forEachReader(paths []string, visit func(*manifest.Reader) error) error {
	return s.forEachFile(paths, s.withManifestReader(visit))
}

// withManifestReader adapts a visitor of manifest readers to the files that openFile passes.
func (s Source) withManifestReader(visit func(*manifest.Reader) error) func(string, io.Reader) error {
	return func(name string, text io.Reader) error {
		options := []manifest.Option{manifest.DefaultNamespace(s.Namespace)}
		if s.SplitConcatenated {
			options = append(options, manifest.SplitConcatenated())
		}
		return visit(manifest.NewReader(name, text, options...))
	}
}

func (s Source) forEachFile(paths []string, visit func(name string, text io.Reader) error) error {
	for _, path := range paths {
		files, err := s.List(path)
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

// openFile calls visit with the display name and the decompressed content of a file or of standard input.
func (s Source) openFile(file string, visit func(name string, text io.Reader) error) error {
	name := cmp.Or(s.StdinName, "standard input")
	in := s.Stdin
	if file != stdinPath {
		opened, err := os.Open(file)
		if err != nil {
			return err
		}
		defer opened.Close()
		name = file
		in = opened
	}

	text, err := Decompress(in)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return visit(name, text)
}

// ReadYAML is ReadText for a YAML file that is not a manifest. It also applies manifest.CheckText.
func ReadYAML(file string) ([]byte, error) {
	text, err := ReadText(file)
	if err != nil {
		return nil, err
	}
	if err := manifest.CheckText(text); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}

// ReadText returns the content of a text file, decoded by manifest.NewTextReader.
func ReadText(file string) ([]byte, error) {
	opened, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer opened.Close()

	// Read one byte more than the limit, to tell a file of exactly that size from a larger one.
	text, err := io.ReadAll(io.LimitReader(manifest.NewTextReader(opened), manifest.MaxObjectBytes+1))
	if err == nil && len(text) > manifest.MaxObjectBytes {
		err = manifest.ErrTooLarge
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}

// Decompress returns a reader of the uncompressed content of in. It detects gzip by the first two
// bytes, and passes other input through.
func Decompress(in io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(in)
	if start, err := buffered.Peek(2); err != nil || start[0] != 0x1f || start[1] != 0x8b {
		return buffered, nil // not gzip; a read error surfaces on the next read
	}
	return gzip.NewReader(buffered)
}
