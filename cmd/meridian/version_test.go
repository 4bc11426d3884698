package main

import (
	"regexp"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestLastReleaseFollowsChangelog(t *testing.T) {
	newest := regexp.MustCompile(`(?m)^## (\d\S*)`).FindStringSubmatch(harness.ReadRepoFile(t, "CHANGELOG.md"))
	if newest == nil {
		t.Fatal("CHANGELOG.md names no release")
	}
	if want := "v" + newest[1]; lastRelease != want {
		t.Errorf("set lastRelease in version.go to %s, the newest release in CHANGELOG.md", want)
	}
}

func TestPreviousReleaseFollowsChangelog(t *testing.T) {
	versions := regexp.MustCompile(`(?m)^## (Unreleased|\d+\.\d+\.0)`).FindAllStringSubmatch(harness.ReadRepoFile(t, "CHANGELOG.md"), 2)
	if want := versions[1][1]; feature.PreviousRelease != want {
		t.Errorf("feature.PreviousRelease is %s; set it to %s, and feature.Previous to the level of that release", feature.PreviousRelease, want)
	}
}

func TestModuleVersion(t *testing.T) {
	for recorded, want := range map[string]string{
		"(devel)":                                  lastRelease + "+unknown",
		"v0.0.0-20260102030405-1a2b3c4d5e6f":       lastRelease + "+1a2b3c4d",
		"v0.0.0-20260102030405-1a2b3c4d5e6f+dirty": lastRelease + "+1a2b3c4d-dirty",
		"v1.2.0":                               "v1.2.0",
		"v1.2.1-0.20260102030405-1a2b3c4d5e6f": "v1.2.1-0.20260102030405-1a2b3c4d5e6f",
	} {
		if got := moduleVersion(recorded); got != want {
			t.Errorf("%s becomes %s, want %s", recorded, got, want)
		}
	}
}
