package main

import (
	"fmt"
	"go/ast"
	"go/doc/comment"
	"go/token"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// finding is a kind of finding.
type finding struct {
	assess.Kind
	Meaning string
}

func (finding) id() string { return "finding" }

// event is one cause of an event.
type event struct {
	Name, Severity, Text string // only notifications have a severity
	channel              string // "notification" or "stream"
}

func (e event) id() string { return e.channel }

// check is a preflight check of drills.
type check struct{ Name, Text string }

func (c check) id() string { return "check/" + c.Name }

// readFindings returns the findings, events and preflight checks.
func readFindings(repo fs.FS) (all []entry, err error) {
	for _, read := range []func(fs.FS) ([]entry, error){readKinds, readEvents, readChecks} {
		list, err := read(repo)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// readKinds returns the kinds of finding, each with the comment on its code.
func readKinds(repo fs.FS) (list []entry, err error) {
	p, err := parsePackage(repo, "policy/views/assess")
	if err != nil {
		return nil, err
	}

	for _, kind := range assess.Kinds() {
		i := slices.IndexFunc(p.constants, func(c constant) bool {
			code, _ := p.text(c.value, nil)
			return code == string(kind.Code) && strings.HasPrefix(oneLine(c.comment), c.name+" means that ")
		})
		if i < 0 {
			return nil, fmt.Errorf(`the code %s needs a comment of the form "NAME means that ..."`, kind.Code)
		}

		meaning, err := sentence(p.constants[i].name, p.constants[i].comment)
		if err != nil {
			return nil, err
		}
		list = append(list, finding{kind, meaning})
	}
	return list, nil
}

// readEvents returns the events that the comments on notification.NoticeEvents and notification.Event list.
func readEvents(repo fs.FS) ([]entry, error) {
	p, err := parsePackage(repo, "policy/model/notification")
	if err != nil {
		return nil, err
	}

	var list []event
	p.eachSpec(token.VAR, func(decl *ast.GenDecl, spec ast.Spec) {
		if spec.(*ast.ValueSpec).Names[0].Name == "NoticeEvents" {
			list = append(list, listedEvents("notification", decl.Doc)...)
		}
	})
	p.eachSpec(token.TYPE, func(decl *ast.GenDecl, spec ast.Spec) {
		if spec.(*ast.TypeSpec).Name.Name == "Event" {
			list = append(list, listedEvents("stream", decl.Doc)...)
		}
	})
	return asEntries(list), nil
}

// listedEvents returns the events in a comment, whose list items have the form "NAME: TEXT" or "NAME, SEVERITY: TEXT".
func listedEvents(channel string, doc *ast.CommentGroup) (list []event) {
	for _, block := range new(comment.Parser).Parse(doc.Text()).Content {
		items, ok := block.(*comment.List)
		if !ok {
			continue
		}

		for _, item := range items.Items {
			head, text, _ := strings.Cut(string(new(comment.Printer).Comment(&comment.Doc{Content: item.Content})), ": ")
			name, severity, _ := strings.Cut(head, ", ")
			list = append(list, event{name, severity, text, channel})
		}
	}
	return list
}

var (
	// checkPackages run preflight checks, and name each in a constant that matches checkConstant.
	checkPackages = []string{"policy/writes/drill", "cmd/internal/node/drains/drills", "cmd/internal/node/cluster/leader"}
	checkConstant = regexp.MustCompile(`^[cC]heck[A-Z]`)

	// reportChecks appear only in reports, and not before a drill.
	reportChecks = []string{"CheckDestinations", "CheckFailureRate"}
)

// readChecks returns the preflight checks in alphabetical order, each with the comment on its constant.
func readChecks(repo fs.FS) ([]entry, error) {
	var list []check
	for _, dir := range checkPackages {
		p, err := parsePackage(repo, dir)
		if err != nil {
			return nil, err
		}

		for _, c := range p.constants {
			if !checkConstant.MatchString(c.name) || slices.Contains(reportChecks, c.name) {
				continue
			}

			name, ok := p.text(c.value, nil)
			if !ok {
				return nil, fmt.Errorf("%s: cannot read the value of %s; make it a string literal", dir, c.name)
			}

			text, err := sentence(c.name, c.comment)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", dir, err)
			}
			list = append(list, check{name, text})
		}
	}
	return sortedByID(list), nil
}
