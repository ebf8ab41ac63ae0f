// Command demo gives a guided tour of the project on a real local control plane. "demo up" starts
// the cluster, plays the tour and leaves the cluster running. "demo down" stops it.
//
// Every command in the tour runs in a shell exactly as printed, and its real output is shown.
// The demo fails if the output is not as expected. Run it with `make demo`, which also builds the
// binaries that it needs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

func main() {
	log.SetLogger(logr.Discard()) // controller-runtime prints a warning if no logger is set.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	switch {
	case errors.Is(err, errInterrupted):
		os.Exit(exitInterrupted)
	case err != nil:
		fmt.Fprintf(os.Stderr, "demo: %v\n", err)
		os.Exit(1)
	}
}

// exitInterrupted is the conventional exit status after SIGINT.
const exitInterrupted = 130

const usage = "usage: demo [-dir DIR] [-tour short|long|none] [-values FILE] up|down"

func run(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("demo", flag.ContinueOnError)
	dir := flags.String("dir", "", "directory for the control plane's files (default: .demo in the repository)")
	tourName := flags.String("tour", "short", "tour to play: short, long for more on Flux releases and tenants, or none for a cluster without classes and workloads")
	values := flags.String("values", "", "`file` of chart values to use in place of the tour's")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("%w\n%s", err, usage)
	}
	if flags.Arg(0) == "down" && filepath.IsAbs(*dir) { // this needs no checkout, so it works in any directory
		return (&demo{dir: *dir, screen: newScreen(out)}).down()
	}

	d, err := newDemo(*dir, out)
	if err != nil {
		return err
	}
	switch flags.Arg(0) {
	case "up":
		chosen, err := chooseTour(*tourName, *values)
		if err != nil {
			return err
		}
		return d.up(ctx, chosen)
	case "down":
		return d.down()
	default:
		return fmt.Errorf("expected the command up or down\n%s", usage)
	}
}

// demo manages the demo cluster in one directory.
type demo struct {
	root   string // repository root
	dir    string // control plane directory
	screen screen
}

const defaultDir = ".demo"

func newDemo(dir string, out io.Writer) (*demo, error) {
	root, err := controlplane.Root()
	if err != nil {
		return nil, err
	}
	if dir == "" {
		dir = filepath.Join(root, defaultDir)
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, fmt.Errorf("find the directory of the demo: %w", err)
	}
	return &demo{root: root, dir: dir, screen: newScreen(out)}, nil
}
