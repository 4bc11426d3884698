// Command release builds the plain binaries, the deb and rpm packages, the container image, the Terraform provider, SBOMs
// and checksums. It needs neither root nor a container engine. Run it from the repository root, through `make packages`.
//
// It imports no other package of Meridian, and learns about the commands by running the built binary. Start with
// release.run.
package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// release is one run of the command.
type release struct {
	version   string
	date      time.Time // stamped on every file, so that a commit always gives the same bytes
	arches    []string
	formats   []string
	providers []string // platforms such as linux_amd64
	out       string
	work      string // a temporary directory
}

func main() {
	log.SetFlags(0)
	var r release
	version := flag.String("version", "dev", "a version such as v1.2.3, or the output of deploy/version.sh")
	arches := flag.String("arches", "amd64 arm64", "the architectures to build for")
	formats := flag.String("formats", "deb rpm image", "what to build; deb and rpm need nfpm in PATH")
	providers := flag.String("providers", "", "the platforms to build the Terraform provider for, such as linux_amd64")
	flag.StringVar(&r.out, "out", "bin/packages", "the output directory")
	tag := flag.String("check-tag", "", "build nothing, and fail if the last commit may not be released under this tag")
	flag.Parse()

	if *tag != "" {
		if err := checkTag(*tag); err != nil {
			log.Fatal(err)
		}
		return
	}

	r.arches = strings.Fields(*arches)
	r.formats = strings.Fields(*formats)
	r.date = sourceDate()
	r.providers = strings.Fields(*providers)
	r.version = packageVersion(*version, r.date)

	if err := r.run(); err != nil {
		log.Fatal(err)
	}
}

// run builds the binaries, packages, image and checksums into the output directory.
func (r *release) run() (err error) {
	if r.work, err = os.MkdirTemp("", "meridian-release-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.work)

	if r.out, err = filepath.Abs(r.out); err != nil {
		return err
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}

	var programs []program
	for _, arch := range r.arches {
		p, err := r.buildProgram(arch)
		if err != nil {
			return err
		}
		programs = append(programs, p)
	}

	if err := errors.Join(r.buildPackages(programs), r.writeImage(programs), r.buildProviders()); err != nil {
		return err
	}
	return r.writeChecksums()
}

// program is the Linux binary for one architecture, with the documents that must accompany it.
type program struct {
	arch                    string
	binary, sbom, copyright []byte
}

// buildProgram compiles the binary for an architecture, and writes it and its SBOM to the output directory.
func (r *release) buildProgram(arch string) (program, error) {
	log.Printf("building meridian %s for %s", r.version, arch)
	p := program{arch: arch}
	file, err := r.compile("linux", arch)
	if err != nil {
		return p, err
	}
	if p.binary, err = os.ReadFile(file); err != nil {
		return p, err
	}
	if p.sbom, p.copyright, err = r.inventory(p.binary); err != nil {
		return p, err
	}

	if err := os.WriteFile(filepath.Join(r.out, "meridian_"+r.version+"_linux_"+arch), p.binary, 0o755); err != nil {
		return p, err
	}
	return p, os.WriteFile(filepath.Join(r.out, "meridian_"+r.version+"_"+arch+".cdx.json"), p.sbom, 0o644)
}

// compile cross-compiles a static meridian binary and returns its path.
func (r *release) compile(system, arch string) (file string, err error) {
	file = filepath.Join(r.work, system+"-"+arch, "meridian")
	return file, goBuild("./cmd/meridian", file, r.version, system, arch)
}

// goBuild compiles a static program into file. It uses the compiler flags of `make build`, so that the two share Go's
// build cache.
func goBuild(pkg, file, version, system, arch string) error {
	flags, err := os.ReadFile("deploy/goflags")
	if err != nil {
		return fmt.Errorf("run this command in the repository's root: %w", err)
	}

	args := append([]string{"build"}, strings.Fields(string(flags))...)
	cmd := exec.Command("go", append(args, "-ldflags", "-s -w -X main.version="+version, "-o", file, pkg)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch)
	_, err = output(cmd)
	return err
}

// buildPackages runs nfpm for every architecture and format.
func (r *release) buildPackages(programs []program) error {
	formats := slices.DeleteFunc(slices.Clone(r.formats), func(f string) bool { return f == "image" })
	if len(formats) == 0 {
		return nil
	}

	native, err := r.compile(runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return err
	}

	files, err := packageFiles(native)
	if err != nil {
		return err
	}

	for _, p := range programs {
		dir := filepath.Join(r.work, "package-"+p.arch)
		files["meridian"] = p.binary
		files["doc/sbom.cdx.json"] = p.sbom
		files["doc/copyright"] = p.copyright
		if err := files.write(dir, r.date); err != nil {
			return err
		}

		for _, format := range formats {
			cmd := exec.Command("nfpm", "package", "--config", "nfpm.yml", "--packager", format, "--target", r.out)
			cmd.Dir = dir
			cmd.Env = append(cmd.Environ(), "ARCH="+p.arch, "VERSION="+r.version, fmt.Sprint("SOURCE_DATE_EPOCH=", r.date.Unix()))
			if _, err := output(cmd); err != nil {
				return err
			}
		}
	}

	return nil
}

// writeChecksums writes SHA256SUMS for the output files.
func (r *release) writeChecksums() error {
	names, err := filepath.Glob(filepath.Join(r.out, "meridian*"))
	if err != nil {
		return err
	}

	archives, err := filepath.Glob(filepath.Join(r.out, providerMirror, "*.zip"))
	if err != nil {
		return err
	}

	var sums []byte
	for _, name := range append(names, archives...) {
		data, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(data), strings.TrimPrefix(name, r.out+"/"))
		log.Print(name)
	}
	return os.WriteFile(filepath.Join(r.out, "SHA256SUMS"), sums, 0o644)
}

// sourceDate returns SOURCE_DATE_EPOCH, or the last commit's time, or outside a Git checkout the current time.
func sourceDate() time.Time {
	committed, _ := exec.Command("git", "log", "-1", "--format=%ct").Output()
	for _, text := range []string{os.Getenv("SOURCE_DATE_EPOCH"), string(committed)} {
		if seconds, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil {
			return time.Unix(seconds, 0).UTC()
		}
	}
	return time.Now().UTC()
}

// gitDescribePattern splits the output of git describe into a version, a pre-release, and the suffix for later commits.
var gitDescribePattern = regexp.MustCompile(`^v?(\d+(?:\.\d+)+)(-.+?)??((?:-\d+-g[0-9a-f]+)?(?:-dirty)?)$`)

// untaggedMark precedes the time in the version of a build that has no tag to count its commits from.
const untaggedMark = "+git"

// packageVersion returns a version that dpkg and rpm both accept, and sort in the order of the commits.
func packageVersion(name string, date time.Time) string {
	stamp := untaggedMark + date.Format("20060102150405") + "."
	version := "0.0.0" + stamp + name
	if last, commit, ok := strings.Cut(name, "+"); ok && gitDescribePattern.MatchString(last) {
		version = packageVersion(last, date) + stamp + commit
	} else if m := gitDescribePattern.FindStringSubmatch(name); m != nil {
		version = m[1] + strings.Replace(m[2], "-", "~", 1) + strings.Replace(m[3], "-", "+", 1)
	}
	return strings.ReplaceAll(version, "-", ".")
}

// output returns a command's standard output, or an error that includes all of its output.
func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s%s", cmd, err, out, &stderr)
	}
	return out, nil
}
