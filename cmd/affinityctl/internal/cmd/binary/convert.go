package binary

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file converts binary affinity values (tags that attract or repel Pods) from the deprecated
// form with weights.

// ConvertOptions select what to convert.
type ConvertOptions struct {
	Value *string // a binary affinity value; if nil, File is read
	File  string  // holds a value or manifests; "" and "-" are standard input
}

// Convert rewrites a value, or the values in manifests, without weights.
func Convert(src *source.Source, o ConvertOptions) (*ConvertReport, error) {
	if o.Value != nil {
		if o.File != "" {
			return nil, errors.New("specify a VALUE or -f FILE, not both")
		}
		return convertValue(*o.Value)
	}

	name, content, err := o.read(src.Stdin)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(manifest.NewTextReader(bytes.NewReader(content)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	looksLikeManifests := bytes.Contains(text, []byte("apiVersion"))
	if looksLikeManifests {
		return convertManifests(src.Stderr, name, text)
	}

	if err := manifest.CheckText(text); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	// Parse a value without decoding it, as the server does, which rejects a byte order mark.
	report, err := convertValue(string(content))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return report, nil
}

func convertValue(text string) (*ConvertReport, error) {
	parsed, err := parseValue(text, binaryaffinity.Path(nil))
	if err != nil {
		return nil, err
	}
	return &ConvertReport{Value: &Conversion{parsed.Weighted, parsed.Value.String()}}, nil
}

func (o *ConvertOptions) read(stdin io.Reader) (name string, text []byte, err error) {
	if o.File == "" || o.File == "-" {
		text, err = io.ReadAll(stdin)
		return "standard input", text, err
	}
	text, err = os.ReadFile(o.File)
	return o.File, text, err
}

// convertManifests fails if any object fails, so that partial output is never applied.
func convertManifests(stderr io.Writer, name string, text []byte) (*ConvertReport, error) {
	documents, err := manifest.Read(name, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}

	var objects []json.RawMessage
	for i := range documents {
		object, err := convertObject(stderr, &documents[i])
		if err != nil {
			return nil, documents[i].WrapError(err)
		}
		objects = append(objects, object)
	}
	return &ConvertReport{Objects: objects}, nil
}

// convertObject returns the object's JSON with its weighted value converted, if it has one.
func convertObject(stderr io.Writer, d *manifest.Document) ([]byte, error) {
	stored, found, err := findStored(d.Object.GroupKind, d.JSON)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", displayName(refOf(d)), err)
	}
	if !found || !stored.Parsed.Weighted {
		return d.JSON, nil
	}

	output.Message(stderr, "%s: document %d, line %d: %s: %s: %s becomes %s",
		d.File, d.Index, d.Line, displayName(refOf(d)), stored.Path, stored.Value, stored.Parsed.Value)
	return stored.Converted(d.JSON)
}
