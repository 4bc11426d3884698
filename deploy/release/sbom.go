package main

import (
	"bytes"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// jsonObject is a JSON object that is only ever encoded.
type jsonObject = map[string]any

// component is an entry of a CycloneDX bill of materials.
type component struct {
	Type    string `json:"type"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl,omitempty"`
}

// libraryComponent returns the entry for a dependency, with its package URL.
func libraryComponent(ecosystem, name, version string) component {
	escape := strings.NewReplacer("@", "%40", "+", "%2B").Replace
	return component{"library", name, version, "pkg:" + ecosystem + "/" + escape(name) + "@" + escape(version)}
}

// inventory returns a CycloneDX SBOM of a binary's Go modules and npm packages, and the licenses of the former.
// The UI carries its own licenses.
func (r *release) inventory(binary []byte) (sbom, copyright []byte, err error) {
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil, nil, err
	}

	components, err := uiComponents()
	if err != nil {
		return nil, nil, err
	}

	components = append(components, libraryComponent("golang", "stdlib", strings.TrimPrefix(info.GoVersion, "go")))
	modules := []string{info.Main.Path}
	for _, m := range info.Deps {
		components = append(components, libraryComponent("golang", m.Path, m.Version))
		modules = append(modules, m.Path)
	}

	if copyright, err = licenses(modules); err != nil {
		return nil, nil, err
	}

	sbom, err = json.MarshalIndent(jsonObject{
		"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
		"metadata":   jsonObject{"timestamp": r.date, "component": component{Type: "application", Name: "meridian", Version: r.version}},
		"components": components,
	}, "", "  ")
	return sbom, copyright, err
}

// uiComponents lists the UI's runtime dependencies.
func uiComponents() (list []component, err error) {
	data, err := os.ReadFile("web/ui/package-lock.json")
	if err != nil {
		return nil, err
	}

	var lock struct {
		Packages map[string]struct {
			Version          string
			Dev, DevOptional bool
		}
	}
	if err := json.Unmarshal(data, &lock); err != nil {
		return nil, err
	}

	for _, path := range slices.Sorted(maps.Keys(lock.Packages)) {
		p, nested := lock.Packages[path], strings.Split(path, "node_modules/")
		c := libraryComponent("npm", nested[len(nested)-1], p.Version)
		if path != "" && !p.Dev && !p.DevOptional && !slices.Contains(list, c) {
			list = append(list, c)
		}
	}
	return list, nil
}

// licenseFile matches the names of files that hold a licence or notice.
var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// licenses concatenates the license and notice files of Go modules.
func licenses(modules []string) (all []byte, err error) {
	listed, err := output(exec.Command("go", append([]string{"list", "-m", "-f", "{{.Path}} {{.Dir}}"}, modules...)...))
	if err != nil {
		return nil, err
	}

	for line := range strings.Lines(string(listed)) {
		module, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}

		for _, entry := range entries {
			if entry.IsDir() || !licenseFile.MatchString(entry.Name()) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
			if err != nil {
				return nil, err
			}
			all = fmt.Appendf(all, "==== %s: %s ====\n\n%s\n", module, entry.Name(), text)
		}
	}

	return all, nil
}
