package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"runtime/debug"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// writeSBOMs writes a CycloneDX bill of materials for each program, from its embedded build
// information.
func (r *release) writeSBOMs(context.Context) error {
	for _, p := range r.built {
		info, err := buildinfo.ReadFile(p.path)
		if err != nil {
			return err
		}
		var b bytes.Buffer
		if err := cdx.NewBOMEncoder(&b, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(r.newSBOM(p, info), cdx.SpecVersion1_6); err != nil {
			return err
		}
		if err := r.write(r.baseName(p)+".cdx.json", b.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func (r *release) newSBOM(p program, info *debug.BuildInfo) *cdx.BOM {
	bom := cdx.NewBOM()
	own := newComponent(cdx.ComponentTypeApplication, &info.Main)
	own.Name = p.name
	bom.Metadata = &cdx.Metadata{Timestamp: r.date.Format("2006-01-02T15:04:05Z"), Component: &own}
	components := []cdx.Component{newComponent(cdx.ComponentTypeLibrary, &debug.Module{Path: "std", Version: strings.TrimPrefix(info.GoVersion, "go")})}
	for _, dep := range info.Deps {
		if dep.Replace != nil {
			dep = dep.Replace
		}
		components = append(components, newComponent(cdx.ComponentTypeLibrary, dep))
	}
	bom.Components = &components
	return bom
}

func newComponent(kind cdx.ComponentType, m *debug.Module) cdx.Component {
	url := "pkg:golang/" + m.Path + "@" + m.Version
	return cdx.Component{BOMRef: url, Type: kind, Name: m.Path, Version: m.Version, PackageURL: url}
}
