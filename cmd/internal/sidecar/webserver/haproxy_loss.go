package webserver

import (
	"context"
	"crypto/sha1"
	"encoding/csv"
	"encoding/pem"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The values of "show servers state" for a server that is as a reload would leave it, and the flags of its check.
const (
	running         = "2" // srv_op_state
	notInMaint      = "0" // srv_admin_state
	disabledInFile  = "5"
	checkConfigured = 0x02
	checkEnabled    = 0x04
)

var (
	quicBind        = regexp.MustCompile(`(?m)^\s*bind\s+\S*quic[46]@`)
	hardStop        = regexp.MustCompile(`(?m)^\s*hard-stop-after\s`)
	stateFile       = regexp.MustCompile(`(?m)^\s*load-server-state-from-file\s+(global|local)`)
	usedTable       = regexp.MustCompile(`\bused:[1-9]`)
	patternFile     = regexp.MustCompile(`(?m)^-?\d+ \((.+?)\) pattern loaded from file`)
	processVariable = regexp.MustCompile(`\bproc\.\w`)
	globalLimit     = regexp.MustCompile(`(?m)^Maxconn: (\d+)`)
)

// configuredLoss returns the harm that every reload with a configuration does, or "". The phrase's subject is the reload.
func configuredLoss(config string) string {
	switch {
	case quicBind.MatchString(config):
		return "would fail requests over HTTP/3"
	case hardStop.MatchString(config):
		return "would cut long requests off after hard-stop-after"
	}
	return ""
}

// reloadLoss is like configuredLoss, but also covers what the running server has that its files lack. own is the
// sidecar's file.
func (r runtime) reloadLoss(ctx context.Context, config, own string) string {
	states, err := r.ask(ctx, "show servers state")
	if err != nil || !strings.Contains(states, "srv_op_state") {
		return "may forget the states of its servers"
	}
	if server := changedServer(states, config); server != "" {
		return "would forget the state of the server " + server
	}

	if stateFile.MatchString(config) {
		return "would load an older state of its servers"
	}
	if tables, _ := r.ask(ctx, "show table"); usedTable.MatchString(tables) {
		return "may empty its stick tables"
	}
	if processVariable.MatchString(config) {
		return "may reset its variables"
	}

	stats, _ := r.ask(ctx, "show stat")
	info, _ := r.ask(ctx, "show info")
	if name := changedProxy(stats, submatch(globalLimit, info), config); name != "" {
		return "would undo a change to " + name
	}
	if file := r.changedCertificate(ctx); file != "" {
		return "would replace the certificate from " + file
	}
	if file := r.changedPatterns(ctx, own); file != "" {
		return "would change the entries of " + file
	}
	return configuredLoss(config)
}

// changedServer returns the first server in the reply to "show servers state" that a reload would change, or "".
func changedServer(states, config string) string {
	var columns []string
	for line := range strings.Lines(states) {
		values := strings.Fields(line)
		if len(values) > 0 && values[0] == "#" {
			columns = values[1:]
			continue
		}

		row := map[string]string{}
		for i := range min(len(values), len(columns)) {
			row[columns[i]] = values[i]
		}
		if len(row) > 0 && !isAsConfigured(row, config) {
			return row["be_name"] + "/" + row["srv_name"]
		}
	}
	return ""
}

// isAsConfigured reports whether a server has the state with which HAProxy starts. Until its first check, it counts as up.
func isAsConfigured(row map[string]string, config string) bool {
	if row["srv_admin_state"] == disabledInFile {
		return true
	}

	check, _ := strconv.Atoi(row["srv_check_state"])
	if row["srv_op_state"] != running || row["srv_admin_state"] != notInMaint || row["srv_uweight"] != row["srv_iweight"] ||
		check&(checkConfigured|checkEnabled) == checkConfigured {
		return false
	}

	// A server may have been added or moved. One with a host name or a Unix socket has no address to compare.
	address := ""
	if row["srv_fqdn"] == "-" && row["srv_addr"] != "-" {
		address = `\S*` + regexp.QuoteMeta(row["srv_addr"]) + `\]?(:` + regexp.QuoteMeta(row["srv_port"]) + `)?\s`
	}
	declared, _ := regexp.MatchString(`\bserver\s+`+regexp.QuoteMeta(row["srv_name"])+`\s+`+address, config)
	return declared || (row["srv_fqdn"] != "-" && strings.Contains(config, "server-template"))
}

// changedProxy returns a frontend in the reply to "show stat" that is disabled, a frontend or server with a limit on its
// connections that the configuration lacks, or a server that has been deleted, or "". usual is the global limit.
func changedProxy(stats, usual, config string) string {
	rows, _ := csv.NewReader(strings.NewReader(stats)).ReadAll() // without them, all servers count as deleted
	listed := map[string]bool{}
	for _, row := range rows[min(len(rows), 1):] {
		value := func(column string) string { return row[max(slices.Index(rows[0], column), 0)] }
		name, limit := row[0]+"/"+value("svname"), value("slim")
		listed[name] = true

		configured, _ := regexp.MatchString(`\bmaxconn\s+`+regexp.QuoteMeta(limit)+`\b`, config)
		limited := value("svname") != "BACKEND" && limit != "" && limit != usual && !configured
		if limited || value("status") == "STOP" || value("status") == "PAUSED" {
			return name
		}
	}

	for _, s := range parseHAProxy(config) {
		for _, words := range s.lines {
			if (s.kind == "backend" || s.kind == "listen") && len(words) > 1 && words[0] == "server" && !listed[s.name+"/"+words[1]] {
				return s.name + "/" + words[1]
			}
		}
	}
	return ""
}

// changedCertificate returns a file whose first certificate is not the one that HAProxy uses for it, or "".
func (r runtime) changedCertificate(ctx context.Context) string {
	list, _ := r.ask(ctx, "show ssl cert")
	for line := range strings.Lines(list) {
		file := strings.TrimSpace(line)
		if !strings.HasPrefix(file, "/") {
			continue
		}

		rest, _ := os.ReadFile(file) // a file that cannot be read differs
		block, rest := pem.Decode(rest)
		for block != nil && block.Type != "CERTIFICATE" {
			block, rest = pem.Decode(rest)
		}

		loaded, _ := r.ask(ctx, "show ssl cert "+file)
		if block == nil || !strings.Contains(loaded, fmt.Sprintf("%X", sha1.Sum(block.Bytes))) { // HAProxy shows no other hash
			return file
		}
	}
	return ""
}

// changedPatterns returns a map or ACL file, other than own, whose entries differ from those that HAProxy has, or "".
func (r runtime) changedPatterns(ctx context.Context, own string) string {
	seen := map[string]bool{own: true}
	for _, kind := range []string{"map", "acl"} { // the list of ACLs has the maps too
		list, _ := r.ask(ctx, "show "+kind)
		for _, m := range patternFile.FindAllStringSubmatch(list, -1) {
			if seen[m[1]] {
				continue
			}

			seen[m[1]] = true
			loaded, _ := r.ask(ctx, "show "+kind+" "+m[1])
			stored, _ := os.ReadFile(m[1]) // a file that cannot be read differs, unless it has no entries
			if !slices.Equal(entries(loaded, 1), entries(string(stored), 0)) {
				return m[1]
			}
		}
	}
	return ""
}

// entries returns the sorted lines of a list of patterns, each without its first skip words.
func entries(text string, skip int) (list []string) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > skip && !strings.HasPrefix(words[0], "#") {
			list = append(list, strings.Join(words[skip:], " "))
		}
	}

	slices.Sort(list)
	return list
}
