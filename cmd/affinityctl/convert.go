package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// convertOptions select what to convert.
type convertOptions struct {
	value *string // a binary affinity value; if nil, File is read
	file  string  // holds a value or manifests; "" and "-" are standard input
}

// convertCommand holds the parsed flags.
type convertCommand struct {
	commonFlags
	convertOptions
}

func (o *convertCommand) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		o.value = &args[0]
	}
	report, err := runConvert(o.sourceFor(cmd), o.convertOptions)
	if err != nil {
		return err
	}
	return report.write(cmd.OutOrStdout(), o.format.Format)
}

// runConvert rewrites a value, or the values in manifests, without weights.
func runConvert(src *source, o convertOptions) (*converted, error) {
	if o.value != nil {
		if o.file != "" {
			return nil, errors.New("give a VALUE or -f FILE, not both")
		}
		return convertValue(*o.value)
	}
	name, text, err := o.read(src.stdin)
	if err != nil {
		return nil, err
	}
	if bytes.Contains(text, []byte("apiVersion")) {
		return convertManifests(src.stderr, name, text)
	}
	report, err := convertValue(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return report, nil
}

func convertValue(text string) (*converted, error) {
	parsed, err := parseValue(text, binaryaffinity.Path(nil))
	if err != nil {
		return nil, err
	}
	return &converted{Value: &conversion{parsed.Weighted, parsed.Value.String()}}, nil
}

// converted is the result of a conversion: either one value or all objects of the manifests.
type converted struct {
	Value   *conversion
	Objects []json.RawMessage
}

func (r *converted) write(w io.Writer, format output.Format) error {
	switch {
	case r.Value != nil && format == output.Text:
		_, err := fmt.Fprintln(w, r.Value.Value)
		return err
	case r.Value != nil:
		return output.Object(w, format, r.Value)
	case format != output.JSON:
		return documents(w, r.Objects)
	case len(r.Objects) == 1:
		return output.Object(w, format, r.Objects[0])
	}
	return output.Object(w, format, map[string]any{"apiVersion": "v1", "kind": "List", "items": r.Objects})
}

func newConvert() *cobra.Command {
	o := &convertCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "convert [VALUE | -f FILE]",
		Short: "Write values without weights",
		Long: `Write a value without weights: those above zero become prefer_with_tag, those
below become prefer_without_tag, and how large they were is dropped. A value that
has none is printed in its canonical form.

A file with the word apiVersion in it is read as manifests. They are all printed,
in order and ready for "kubectl apply -f -": as YAML, or with -o json as one object
or a List. Nothing in them changes but the values of Pods and of Pod templates;
comments are lost. What changed is said on standard error.

Exit codes: 0 good, 2 the question was bad, a value that cannot be read included.`,
		Example: `  # a value
  affinityctl binary convert '{"cache": 100, "noisy": -50}'

  # manifests, and what would change in the cluster
  affinityctl binary convert -f web.yaml | kubectl diff -f -`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVarP(&o.file, "filename", "f", "", "file with a value or with manifests, - for standard input; that is read when neither it nor VALUE is given")
	f.VarP(&o.format, "output", "o", o.format.Usage())
	return cmd
}

func (o *convertOptions) read(stdin io.Reader) (name string, text []byte, err error) {
	if o.file == "" || o.file == "-" {
		text, err = io.ReadAll(stdin)
		return "standard input", text, err
	}
	text, err = os.ReadFile(o.file)
	return o.file, text, err
}

// conversion is what a value became, for programs.
type conversion struct {
	Weighted bool   `json:"weighted"`
	Value    string `json:"value"`
}

// convertManifests converts all or nothing: a part must not be taken for the whole.
func convertManifests(stderr io.Writer, name string, text []byte) (*converted, error) {
	documents, err := manifest.Read(name, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	var objects []json.RawMessage
	for i := range documents {
		object, err := convert(stderr, &documents[i])
		if err != nil {
			return nil, &manifest.Error{File: name, Index: documents[i].Index, Line: documents[i].Line, Err: err}
		}
		objects = append(objects, object)
	}
	return &converted{Objects: objects}, nil
}

// convert is the object with its value, if it has one with weights, converted.
func convert(stderr io.Writer, d *manifest.Document) ([]byte, error) {
	stored, found, err := findStored(d.Object.GroupKind, d.JSON)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", nameOf(refOf(d)), err)
	}
	if !found || !stored.Parsed.Weighted {
		return d.JSON, nil
	}
	fmt.Fprintln(stderr, output.Visible(fmt.Sprintf("%s: document %d, line %d: %s: %s: %s becomes %s",
		d.File, d.Index, d.Line, nameOf(refOf(d)), stored.Path, stored.Value, stored.Parsed.Value)))
	return stored.Converted(d.JSON)
}

func documents(w io.Writer, objects []json.RawMessage) error {
	for i, object := range objects {
		if i > 0 {
			fmt.Fprintln(w, "---") // if that fails, so does what follows
		}
		if err := output.Object(w, output.YAML, object); err != nil {
			return err
		}
	}
	return nil
}
