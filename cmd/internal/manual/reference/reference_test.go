package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

var repo = os.DirFS("../../../..")

// entriesOf returns the entries of type T that a page reads from the repository.
func entriesOf[T entry](t *testing.T, read func(fs.FS) ([]entry, error)) (list []T) {
	t.Helper()
	all, err := read(repo)
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range all {
		if e, ok := e.(T); ok {
			list = append(list, e)
		}
	}
	return list
}

func TestPagesAreCurrent(t *testing.T) {
	for _, p := range pages {
		want, err := p.render(repo)
		if err != nil {
			t.Errorf("docs/%s: %v", p.name, err)
			continue
		}

		if got, _ := fs.ReadFile(repo, "docs/"+p.name); string(got) != want {
			t.Errorf("docs/%s is stale; edit its sources and not the page, and run make docs", p.name)
		}
	}
}

func TestConfigurationKeysAreDescribed(t *testing.T) {
	// The description of these types says how to write a value, but not what it is for.
	general := []string{"Duration", "Percent", "Place", "SecretRef", "Steering", "HTTPCheck", "DatabaseCheck", "DrillWebhook"}

	for _, typ := range entriesOf[configType](t, readConfiguration) {
		if typ.Description == "" {
			t.Errorf("%s needs a description in %s", typ.Name, apiDocument)
		}

		for _, key := range typ.Keys {
			if key.Description == "" || slices.Contains(general, key.borrowed) {
				t.Errorf("%s.%s needs a description of its own in %s", typ.Name, key.Path, apiDocument)
			}
		}
	}
}

// The defaults that the comments state are those that a node uses.
func TestNodeDefaultsAreReal(t *testing.T) {
	config, err := node.ParseConfig([]byte("{node: a, dataDir: /a}"), "node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	config.Cluster.Advertise, config.Backup.Dir = "", "" // their defaults depend on other keys

	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}

	var parsed any
	if err := yaml.Unmarshal(text, &parsed); err != nil {
		t.Fatal(err)
	}

	// These defaults are applied where they are used, and not by the parser.
	limit := constantValue(t, "cmd/internal/node/telemetry/metrics", "defaultLimit")
	late := map[string]string{
		"metrics.maxServices": limit, "metrics.maxEndpoints": limit, "metrics.maxZones": limit,
		"dnstap.every": constantValue(t, "cmd/internal/node/telemetry/dnstap", "defaultEvery"),
	}

	for _, key := range entriesOf[nodeKey](t, readNode) {
		var stated any
		if err := yaml.Unmarshal([]byte(key.Default), &stated); err != nil {
			t.Fatalf("parsing the stated default of %s: %v", key.Path, err)
		}

		actual := parsed
		for name := range strings.SplitSeq(key.Path, ".") {
			section, _ := actual.(map[string]any)
			actual = section[name]
		}
		if value, ok := late[key.Path]; ok {
			actual = value
		}

		if !key.Required && valueText(stated) != valueText(actual) {
			t.Errorf("the comment on %s gives the default %v, but it is %v", key.Path, stated, actual)
		}
	}
}

// valueText prints a value in its usual form, or nothing for a zero value.
func valueText(v any) string {
	if v == nil || reflect.ValueOf(v).IsZero() {
		return ""
	}
	if d, err := time.ParseDuration(fmt.Sprint(v)); err == nil {
		return d.String()
	}
	return fmt.Sprint(v)
}

func constantValue(t *testing.T, dir, name string) string {
	t.Helper()
	p, err := parsePackage(repo, dir)
	if err != nil {
		t.Fatal(err)
	}

	value, ok := p.text(ast.NewIdent(name), nil)
	if !ok {
		t.Fatalf("%s has no constant %s", dir, name)
	}
	return value
}

// The comments list exactly the events that the code sends.
func TestEventsAreListed(t *testing.T) {
	listed := map[string]map[string]bool{"notification": {}, "stream": {}}
	for _, e := range entriesOf[event](t, readEvents) {
		listed[e.channel][e.Name] = true
		if e.channel == "notification" && !slices.Contains(notification.Severities, e.Severity) {
			t.Errorf("the event %s is listed with the severity %q", e.Name, e.Severity)
		}
	}

	for channel, sent := range map[string][]string{"notification": notification.NoticeEvents, "stream": streamedEvents(t)} {
		want := slices.Compact(slices.Sorted(slices.Values(sent)))
		if got := slices.Sorted(maps.Keys(listed[channel])); !slices.Equal(got, want) {
			t.Errorf("the comment in policy/model/notification lists the %s events %v, but the code sends %v", channel, got, want)
		}
	}
}

// streamedEvents returns the type of every event that the code of a node creates.
func streamedEvents(t *testing.T) (names []string) {
	t.Helper()
	literal := regexp.MustCompile(`notification\.Event\{[^}]*?\bType: +"(\w+)"`)
	visit := func(name string, _ fs.DirEntry, err error) error {
		switch {
		case name == "web/ui" || name == "web/webtest":
			return fs.SkipDir
		case err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return err
		}

		text, err := fs.ReadFile(repo, name)
		for _, m := range literal.FindAllSubmatch(text, -1) {
			names = append(names, string(m[1]))
		}
		return err
	}

	for _, dir := range []string{"cmd/internal/node", "web"} {
		if err := fs.WalkDir(repo, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	return names
}

// A metric that the generator cannot read must not be left out in silence.
func TestUnreadableMetric(t *testing.T) {
	for _, source := range []string{
		`var d = prometheus.NewDesc(name(), "Help.", nil, nil)`,
		`var d = prometheus.NewDesc("a", "Help.", labels, nil)`,
		`var c = prometheus.NewCounter(options)`,
		`func desc(name string) { prometheus.NewDesc(name, "Help.", nil, nil) }; var a, b = desc("a"), desc(other)`,
	} {
		p, err := parsePackage(fstest.MapFS{"a.go": {Data: []byte("package a; " + source)}}, ".")
		if err != nil {
			t.Fatal(err)
		}
		if list, err := p.metrics(); err == nil {
			t.Errorf("%s: got %v, want an error", source, list)
		}
	}
}

func TestEveryEntryNeedsAPlace(t *testing.T) {
	p := page{"alerts.md", func(repo fs.FS) ([]entry, error) {
		list, err := readAlerts(repo)
		return append(list, alert{group: "new-group"}), err
	}}

	if _, err := p.render(repo); err == nil || !strings.Contains(err.Error(), "no place for new-group") {
		t.Errorf("got the error %v, want one about the new group", err)
	}
}

func TestCellStaysText(t *testing.T) {
	for text, want := range map[string]string{
		"a|b, `c|d`":                  "a\\|b, `c\\|d`",
		"<name> and `<name>`":         "\\<name> and `<name>`",
		"*.example.com or\n*":         `\*.example.com or \*`,
		"_acme-challenge, LOCAL_ONE":  `\_acme-challenge, LOCAL_ONE`,
		"a [link](/docs/alerts#dns).": "a [link](/docs/alerts#dns).",
	} {
		if got := cell(text); got != want {
			t.Errorf("cell(%q) = %q, want %q", text, got, want)
		}
	}
}
