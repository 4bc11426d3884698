package main

import (
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

const alertRules = "deploy/prometheus/alerts.yml"

// alert is a Prometheus rule.
type alert struct {
	Name        string `yaml:"alert"`
	Labels      struct{ Severity string }
	Annotations struct{ Description string }

	// Meaning is the first paragraph of the comment above the rule, and More is the rest.
	Meaning, More string `yaml:"-"`

	group string
}

func (a alert) id() string { return a.group }

var commentMark = regexp.MustCompile(`(?m)^# ?`)

// readAlerts returns the alerts in the order of their file.
func readAlerts(repo fs.FS) ([]entry, error) {
	text, err := fs.ReadFile(repo, alertRules)
	if err != nil {
		return nil, err
	}

	var file struct {
		Groups []struct {
			Name  string
			Rules []yaml.Node
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("%s: %w", alertRules, err)
	}

	var list []entry
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			a := alert{group: group.Name}
			if err := rule.Decode(&a); err != nil {
				return nil, fmt.Errorf("%s: %w", alertRules, err)
			}

			a.Meaning, a.More, _ = strings.Cut(commentMark.ReplaceAllString(rule.HeadComment, ""), "\n\n")
			if a.Meaning == "" || a.Annotations.Description == "" {
				return nil, fmt.Errorf("%s needs a comment that says what it means, and a description that says what to do", a.Name)
			}
			list = append(list, a)
		}
	}
	return list, nil
}
