package client

import (
	"context"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// resolveTarget returns the target that text names. Text without a kind, such as us-east, must name only one.
func resolveTarget(ctx context.Context, g *globalFlags, text string) (string, error) {
	text = addressTarget(text)
	_, invalid := policy.ParseTarget(text)
	if invalid == nil {
		return text, nil
	}

	conn, err := g.connect()
	if err != nil {
		return "", err
	}

	cfg, err := conn.config(ctx)
	if err != nil {
		return "", err
	}

	target, err := onlyTargetNamed(text, targetsOf(&cfg))
	if target == "" && err == nil {
		return "", fmt.Errorf("%w; nothing has that name either", invalid)
	}
	return target, err
}

// onlyTargetNamed returns the one of some distinct targets that has a name, or "" if none has. It fails if several have.
func onlyTargetNamed(name string, targets []string) (string, error) {
	var found []string
	for _, target := range targets {
		kind, rest, _ := strings.Cut(target, "/")
		_, endpoint, _ := strings.Cut(rest, "/")
		if target == policy.CanonicalTarget(kind+"/"+name) || (kind == "endpoint" && endpoint == name) {
			found = append(found, target)
		}
	}

	if len(found) > 1 {
		return "", fmt.Errorf("%q is ambiguous; write one of %s", name, shortList(found))
	}
	return strings.Join(found, ""), nil
}
