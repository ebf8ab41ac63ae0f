package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// What a text may stand for that the page is given. A verb takes its files for its user's own.
const (
	valuesForPage = 32_768
	bytesForPage  = 4 << 20
)

// modest refuses a text that is compressed, or stands for more than that. It keeps nothing of it.
func modest(text string) error {
	if bounded.YAMLValues([]byte(text)) > valuesForPage {
		return fmt.Errorf("the text may have more than %d values: ask affinityctl in a shell", valuesForPage)
	}
	size := 0
	for d, err := range manifest.NewReader("standard input", strings.NewReader(text)).All() {
		if err != nil {
			return err
		}
		if size += len(d.JSON); size > bytesForPage {
			return fmt.Errorf("the text stands for more than %d bytes: ask affinityctl in a shell", bytesForPage)
		}
		if dear := dearIn(d.JSON); dear != "" {
			return fmt.Errorf("%q would take long to be read, if it is a quantity: ask affinityctl in a shell", bounded.Shorten(dear, 40))
		}
	}
	return nil
}

// dearIn is the first value of an object that is bounded.IsExpensiveQuantity; empty for none.
func dearIn(object []byte) string {
	for values := jsontext.NewDecoder(bytes.NewReader(object), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)); ; {
		value, err := values.ReadToken()
		if err != nil {
			return ""
		}
		if text := value.String(); bounded.IsExpensiveQuantity(text) {
			return text
		}
	}
}
