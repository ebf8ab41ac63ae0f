// Command affinityctl checks, explains and previews Pod placement against AffinityClasses.
package main

import (
	"os"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

func main() {
	os.Exit(root.Main())
}
