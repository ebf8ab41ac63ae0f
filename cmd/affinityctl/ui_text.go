package main

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage/manifest"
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
	}
	return nil
}
