package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file collects the licenses and notices of the code that is linked into a program.

// noticeName matches the files that licenses require a binary distribution to include.
var noticeName = regexp.MustCompile(`(?i)^((un)?licen[cs]e|copying|notice|patents)([-._].*)?$`)

// linkedPackage is a package of a program, as go list describes it.
type linkedPackage struct {
	Dir    string
	Module *struct {
		Path, Version, Dir string
		Main               bool
	}
}

// collectLicenses gives each program our license and those of its dependencies.
func (r *release) collectLicenses(ctx context.Context) error {
	own, err := r.read("LICENSE")
	if err != nil {
		return err
	}
	for i, p := range r.built {
		thirdParty, err := r.thirdPartyLicenses(ctx, p)
		if err != nil {
			return fmt.Errorf("collect the licenses of %s: %w", p.name, err)
		}
		r.built[i].licenses = []entry{{"LICENSE", 0o644, own}, {"THIRD_PARTY_LICENSES", 0o644, thirdParty}}
	}
	return nil
}

// thirdPartyLicenses concatenates the license files of the standard library and of the program's other
// dependencies. Each has a heading with its module, version and path.
func (r *release) thirdPartyLicenses(ctx context.Context, p program) ([]byte, error) {
	goLicense, err := r.findGoLicense(ctx, p)
	if err != nil {
		return nil, err
	}
	files := map[string]string{"Go standard library": goLicense}

	packages, err := r.listDependencies(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, linked := range packages {
		found, err := findNotices(linked)
		if err != nil {
			return nil, err
		}
		maps.Copy(files, found)
	}

	var b bytes.Buffer
	fmt.Fprintf(&b, "%s includes the software below. The source of each Go module is available at the version shown.\n", p.name)
	for _, heading := range slices.Sorted(maps.Keys(files)) {
		text, err := os.ReadFile(files[heading])
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, "\n===== %s =====\n\n%s\n", heading, bytes.TrimRight(text, "\r\n"))
	}
	return b.Bytes(), nil
}

// findGoLicense returns the path of the standard library's license. Some packagers move it out of
// GOROOT; the modules that Go vendors have the same text.
func (r *release) findGoLicense(ctx context.Context, p program) (string, error) {
	out, err := output(r.goCommand(ctx, p, "env", "GOROOT"))
	if err != nil {
		return "", err
	}
	root := strings.TrimSpace(string(out))
	for _, name := range []string{"LICENSE", "src/vendor/golang.org/x/net/LICENSE"} {
		file := filepath.Join(root, name)
		if _, err := os.Stat(file); err == nil {
			return file, nil
		}
	}
	return "", fmt.Errorf("%s has no LICENSE file; build the release with an official Go distribution", root)
}

// listDependencies returns the program's packages, except our own and those of the standard library.
func (r *release) listDependencies(ctx context.Context, p program) ([]linkedPackage, error) {
	out, err := output(r.goCommand(ctx, p, "list", "-deps", "-json=Dir,Module", "./cmd/"+p.name))
	if err != nil {
		return nil, err
	}
	var packages []linkedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var linked linkedPackage
		if err := decoder.Decode(&linked); err != nil {
			return nil, err
		}
		if linked.Module != nil && !linked.Module.Main {
			packages = append(packages, linked)
		}
	}
	return packages, nil
}

// findNotices returns the paths of a package's license files by heading. It searches every directory
// from the package up to its module, because code that a module copied keeps its own license.
func findNotices(linked linkedPackage) (map[string]string, error) {
	module := linked.Module.Path + "@" + linked.Module.Version
	relative, err := filepath.Rel(linked.Module.Dir, linked.Dir)
	if err != nil {
		return nil, err
	}

	files := map[string]string{}
	for dir := filepath.ToSlash(relative); ; dir = path.Dir(dir) {
		entries, err := os.ReadDir(filepath.Join(linked.Module.Dir, dir))
		if err != nil {
			return nil, err
		}
		for _, found := range entries {
			name := found.Name()
			isDocument := !found.IsDir() && path.Ext(name) != ".go"
			if isDocument && noticeName.MatchString(name) {
				files[path.Join(module, dir, name)] = filepath.Join(linked.Module.Dir, dir, name)
			}
		}
		if dir == "." {
			break
		}
	}

	if len(files) == 0 {
		return nil, fmt.Errorf("module %s has no license file, so we may not distribute it; remove the dependency", module)
	}
	return files, nil
}
