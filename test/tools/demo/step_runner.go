package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file runs the steps of the demo: it executes each command in a shell and checks the output.

// manifests is the working directory of the tour's commands, relative to the repository root.
const manifests = "test/tools/demo/manifests"

// step is one titled section of a tour.
type step struct {
	title   string
	actions []action
}

// action is one shell command with its narration and expected result.
type action struct {
	narration string
	command   string
	exit      int
	checks    []outputCheck
	timeout   time.Duration // how long to retry until the result is as expected
}

// change returns an action that modifies the cluster. It runs once.
func change(narration, command string, checks ...outputCheck) action {
	return action{narration: narration, command: command, checks: checks}
}

// observe returns a read-only action. It is retried until its result is as expected, because
// controllers need time to act.
func observe(narration, command string, checks ...outputCheck) action {
	return action{narration: narration, command: command, checks: checks, timeout: time.Minute}
}

// exits sets the expected exit status, which is 0 by default.
func (a action) exits(code int) action {
	a.exit = code
	return a
}

func (d *demo) play(ctx context.Context, steps []step) error {
	for i, step := range steps {
		title := fmt.Sprintf("%d of %d. %s", i+1, len(steps), step.title)
		d.screen.title(title)
		for _, act := range step.actions {
			d.screen.narrate(act.narration)
			d.screen.command(act.command)
			output, err := d.runWithRetries(ctx, act)
			d.screen.plain(output)
			if ctx.Err() != nil {
				return fmt.Errorf("interrupted at %q", title)
			}
			if err != nil {
				return fmt.Errorf("step %q failed: %w", title, err)
			}
		}
	}
	return nil
}

// runWithRetries runs an action until it succeeds or times out, and returns the last output.
func (d *demo) runWithRetries(ctx context.Context, a action) (string, error) {
	const pause = 200 * time.Millisecond
	deadline := time.Now().Add(a.timeout)
	for {
		output, err := d.runOnce(ctx, a)
		if err == nil || ctx.Err() != nil || !time.Now().Before(deadline) {
			return output, errors.Join(err, ctx.Err())
		}
		time.Sleep(pause)
	}
}

func (d *demo) runOnce(ctx context.Context, a action) (string, error) {
	output, code, err := d.shell(ctx, a.command)
	if err != nil {
		return output, err
	}
	if code != a.exit {
		return output, fmt.Errorf("`%s` exited with status %d, want %d", a.command, code, a.exit)
	}
	for _, expect := range a.checks {
		if err := expect(output); err != nil {
			return output, fmt.Errorf("unexpected output from `%s`: %w", a.command, err)
		}
	}
	return output, nil
}

// shell runs a command line against the demo cluster and returns its combined output.
func (d *demo) shell(ctx context.Context, text string) (output string, code int, err error) {
	command := exec.CommandContext(ctx, "sh", "-c", text)
	command.Dir = filepath.Join(d.root, manifests)
	command.Env = append(os.Environ(), "KUBECONFIG="+d.kubeconfig(),
		"PATH="+strings.Join(append(d.binDirs(), os.Getenv("PATH")), ":"))
	combined, err := command.CombinedOutput()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		return string(combined), failed.ExitCode(), nil
	}
	if err != nil {
		return string(combined), 0, fmt.Errorf("run `%s`: %w", text, err)
	}
	return string(combined), 0, nil
}

// binDirs returns the directories that contain kubectl and affinityctl.
func (d *demo) binDirs() []string {
	places := []string{filepath.Join(d.root, "bin")}
	if path, err := controlplane.Binary("kubectl"); err == nil && !slices.Contains(places, filepath.Dir(path)) {
		places = slices.Insert(places, 0, filepath.Dir(path))
	}
	return places
}
