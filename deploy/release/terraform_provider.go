package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"debug/buildinfo"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

const (
	providerName = "terraform-provider-meridian"
	// providerMirror is the provider's directory in the output. Below "terraform" it repeats the provider's source
	// address, as a local mirror must.
	providerMirror = "terraform/meridian.internal/meridian-gtm/meridian"
)

// buildProviders writes one archive of the Terraform provider for each platform, with the licenses of its modules.
func (r *release) buildProviders() error {
	version := r.providerVersion()
	for _, platform := range r.providers {
		log.Printf("building %s %s for %s", providerName, version, platform)
		system, arch, _ := strings.Cut(platform, "_")
		name := providerName + "_v" + version
		if system == "windows" {
			name += ".exe"
		}

		file := filepath.Join(r.work, platform, name)
		if err := goBuild("./cmd/"+providerName, file, version, system, arch); err != nil {
			return err
		}

		archive, err := r.zipProvider(file)
		if err != nil {
			return err
		}

		dir := filepath.Join(r.out, providerMirror)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, providerName+"_"+version+"_"+platform+".zip"), archive, 0o644); err != nil {
			return err
		}
	}

	return nil
}

// zipProvider returns an archive with a provider's binary and its licenses.
func (r *release) zipProvider(file string) ([]byte, error) {
	binary, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil, err
	}

	modules := []string{info.Main.Path}
	for _, m := range info.Deps {
		modules = append(modules, m.Path)
	}

	copyright, err := licenses(modules)
	if err != nil {
		return nil, err
	}

	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for _, f := range []struct {
		name string
		mode os.FileMode
		data []byte
	}{{filepath.Base(file), 0o755, binary}, {"LICENSE.txt", 0o644, copyright}} {
		header := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: r.date}
		header.SetMode(f.mode)
		w, err := z.CreateHeader(header)
		if err == nil {
			_, err = w.Write(f.data)
		}
		if err != nil {
			return nil, err
		}
	}

	err = z.Close()
	return archive.Bytes(), err
}

// releasePattern splits the result of packageVersion into three numbers and a pre-release.
var releasePattern = regexp.MustCompile(`^(\d+\.\d+)(\.\d+)?[\d.]*(?:~([^+]+))?`)

// providerVersion returns the release's version as a semantic version. A build without a tag is numbered by its time:
// Terraform would ignore a "+" suffix and take the build for the release, and it rejects 0.0.0.
func (r *release) providerVersion() string {
	m := releasePattern.FindStringSubmatch(r.version)
	if m == nil || m[0] == "0.0.0" || strings.Contains(r.version, untaggedMark) {
		return fmt.Sprint("0.0.", r.date.Unix())
	}
	return strings.TrimSuffix(m[1]+cmp.Or(m[2], ".0")+"-"+m[3], "-")
}
