package sidecarcmd

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// systemService matches the services of the system and of a login, which serve no clients.
	systemService = regexp.MustCompile(`^(systemd-.*|dbus.*|sshd?(@.*)?|.*getty.*|cloud-.*|uuidd|rpcbind|pcscd|sssd-.*|` +
		`gpg-agent|dirmngr|keyboxd|ssh-agent|pipewire.*|wireplumber|pulseaudio)\.service$`)

	// userService matches the control group of a user's service. The submatches are the user's manager and the service.
	userService = regexp.MustCompile(`(?m)/(user@\d+\.service)/(?:[^/\n]+\.slice/)*([^/\n]+\.service)(?:/|$)`)
)

// earlyUnits returns the running services that may serve clients, and that systemd does not order before the sidecar. A
// shutdown stops those at once. That happens to one that a socket or a person has started, and to those of a user.
func earlyUnits(ctx context.Context) ([]string, error) {
	out, err := systemctl(ctx, "show", "--property=Id,After,SubState,Type,DefaultDependencies", "*", unit)
	if err != nil {
		return nil, err
	}
	return findEarly(parseUnits(out), busyManagers()), nil
}

// parseUnits returns the properties in the output of systemctl show, by unit.
func parseUnits(out string) map[string]map[string]string {
	units := map[string]map[string]string{}
	for block := range strings.SplitSeq(out, "\n\n") {
		properties := map[string]string{}
		for line := range strings.Lines(block) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			properties[name] = value
		}
		units[properties["Id"]] = properties
	}
	return units
}

// findEarly returns the sorted result of earlyUnits. managers holds the users' managers that run a service.
func findEarly(units map[string]map[string]string, managers []string) (early []string) {
	outlasts := map[string]bool{unit: true}
	for rest := []string{unit}; len(rest) > 0; rest = rest[1:] {
		for name := range strings.FieldsSeq(units[rest[0]]["After"]) {
			if !outlasts[name] && units[name] != nil { // an inactive unit passes no order on
				outlasts[name] = true
				rest = append(rest, name)
			}
		}
	}

	for name, p := range units {
		serves := strings.HasSuffix(name, ".service") && p["SubState"] == "running" && p["Type"] != "dbus" && !systemService.MatchString(name)
		if strings.HasPrefix(name, "user@") {
			serves = slices.Contains(managers, name)
		}

		if serves && !outlasts[name] && p["DefaultDependencies"] != "no" {
			early = append(early, name)
		}
	}

	slices.Sort(early)
	return early
}

// busyManagers returns the users' managers that run a service other than those of a login.
func busyManagers() (managers []string) {
	files, _ := filepath.Glob("/proc/[0-9]*/cgroup")
	for _, file := range files {
		groups, _ := os.ReadFile(file) // the process may have ended
		if m := userService.FindSubmatch(groups); m != nil && !systemService.Match(m[2]) {
			managers = append(managers, string(m[1]))
		}
	}
	return managers
}
