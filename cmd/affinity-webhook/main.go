// Command affinity-webhook is the admission server. It checks that the Pods of an application can
// run only on the nodes of the application's AffinityClass.
package main

import (
	"fmt"
	"os"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/cozystack/affinityclass/cmd/affinity-webhook/internal/app"
)

func main() {
	if err := app.NewCommand().ExecuteContext(ctrl.SetupSignalHandler()); err != nil {
		fmt.Fprintf(os.Stderr, "affinity-webhook: %v\n", err)
		os.Exit(1)
	}
}
