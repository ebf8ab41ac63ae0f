package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// describeCommands builds the programs and lists their commands and flags through cobra's
// shell completion. A command or flag that becomes hidden therefore counts as removed.
func describeCommands(p *project) ([]string, error) {
	bin, err := os.MkdirTemp("", "compat")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(bin)
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", bin, "./cmd/...")
	build.Dir = p.dir
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the programs: %w\n%s", err, out)
	}
	programs, err := os.ReadDir(bin)
	if err != nil {
		return nil, err
	}
	var lines []string
	for _, program := range programs {
		found, err := describeCommand(bin, program.Name())
		if err != nil {
			return nil, err
		}
		lines = append(lines, found...)
	}
	return lines, nil
}

// describeCommand lists a command such as "affinityctl check", its flags and its subcommands.
func describeCommand(bin, command string) ([]string, error) {
	program, path, _ := strings.Cut(command, " ")
	program = filepath.Join(bin, program)
	lines := []string{command}

	flags, err := complete(program, path, "-")
	if err != nil {
		return nil, err
	}
	for _, flag := range flags {
		lines = append(lines, command+" "+flag)
	}

	// Completing the command itself could list objects from a cluster. "help" lists only subcommands.
	subcommands, err := complete(program, "help "+path, "")
	if err != nil {
		return nil, err
	}
	for _, subcommand := range subcommands {
		if subcommand == "help" {
			continue
		}
		names, err := namesOf(program, path, subcommand)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			found, err := describeCommand(bin, command+" "+name)
			if err != nil {
				return nil, err
			}
			lines = append(lines, found...)
		}
	}
	return lines, nil
}

var aliasesSection = regexp.MustCompile(`(?m)^Aliases:\n +(.+)$`)

// namesOf returns the name and the aliases of a subcommand. Aliases are only in its help.
func namesOf(program, path, subcommand string) ([]string, error) {
	command := exec.Command(program, append(strings.Fields(path), subcommand, "--help")...)
	help, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", command, err)
	}
	if match := aliasesSection.FindSubmatch(help); match != nil {
		return strings.Split(string(match[1]), ", "), nil
	}
	return []string{subcommand}, nil
}

// complete returns the program's completions of prefix after the given arguments.
func complete(program, args, prefix string) ([]string, error) {
	command := exec.Command(program, append(strings.Fields("__completeNoDesc "+args), prefix)...)
	command.Env = append(os.Environ(), "KUBECONFIG="+os.DevNull)
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", command, err)
	}
	completions, _, _ := strings.Cut("\n"+string(out), "\n:") // the last line is a directive for the shell
	return strings.Fields(completions), nil
}
