// Command affinity-webhook is the admission server. It adds the constraints of an AffinityClass to
// each new Pod, and checks that the Pod can run only on the nodes that it may use.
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
