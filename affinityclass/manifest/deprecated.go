package manifest

import "io"

// Ahead reads the whole stream and returns the objects whose kind is in kinds.
//
// Deprecated: Use [Reader.All] and filter the documents.
func Ahead(in io.Reader, kinds map[string]bool, options ...Option) ([]Document, error) {
	var found []Document
	for document, err := range NewReader("", in, options...).All() {
		if err != nil {
			return found, err
		}
		if kinds[document.Object.Kind] {
			found = append(found, document)
		}
	}
	return found, nil
}
