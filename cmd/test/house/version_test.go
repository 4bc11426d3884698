package house

import (
	"os"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMakeFindsTheVersion(t *testing.T) {
	sources := fstest.MapFS{"CHANGELOG.md": {Data: []byte("## Unreleased\n\n## 1.10.0 - 2026-02-01\n\n## 1.9.0 - 2026-01-01\n")}}
	for _, name := range []string{"Makefile", "deploy/goflags", "deploy/version.sh"} {
		sources[name] = &fstest.MapFile{Data: []byte(harness.ReadRepoFile(t, name))}
	}

	const (
		commit = "git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test; "
		repo   = "git init -q; git add .; " + commit
		tagged = repo + "git tag v2.0.0; "
	)

	for _, c := range []struct{ name, setup, want string }{
		{"archive", "", `v1.10.0\+unknown`},
		{"archive in another repository", tagged + "mkdir sub; cp -R CHANGELOG.md Makefile deploy sub; cd sub; ", `v1.10.0\+unknown`},
		{"no tag", repo, `v1.10.0\+[0-9a-f]{8}`},
		{"dirty", repo + "echo >>CHANGELOG.md; ", `v1.10.0\+[0-9a-f]{8}-dirty`},
		{"shallow clone", tagged + commit + "git clone -q --no-local --depth 1 . sub; cd sub; ", `v1.10.0\+[0-9a-f]{8}`},
		{"tag", tagged, `v2.0.0`},
		{"after a tag", tagged + commit, `v2.0.0-1-g[0-9a-f]+`},
		{"chosen", tagged + "export VERSION=3.0.0; ", `3.0.0`},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, sources); err != nil {
				t.Fatal(err)
			}

			out := shell(t, dir, c.setup+"make -n build packages site")
			if found := regexp.MustCompile(`version(=| ')`+c.want+`'`).FindAllString(out, -1); len(found) != 2 {
				t.Errorf("want the version %s for the packages, and for the binary that also writes the site:\n%s", c.want, out)
			}
		})
	}
}
