package webserver

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var nginxLog = regexp.MustCompile(`(?:^|[\s;{}])access_log\s+["']?([^\s;"']+)`)

// Logs returns the files to which the server writes its access log. If there are none, inJournal reports whether it is
// likely to be in the journal of the server's unit.
func (f Found) Logs(ctx context.Context) (files []string, inJournal bool) {
	switch f.Kind {
	case Nginx:
		files = nginxLogs(ctx, f.Config)
	case HAProxy:
		files, inJournal = []string{"/var/log/haproxy.log"}, true
	case Caddy:
		files, inJournal = caddyLogs(ctx, f.Config)
	}

	files = slices.DeleteFunc(files, func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !filepath.IsAbs(path) || !info.Mode().IsRegular()
	})

	slices.Sort(files)
	return slices.Compact(files), inJournal && len(files) == 0 && f.Unit != ""
}

// nginxLogs returns the targets of nginx's access_log directives, or the usual file if there are none.
func nginxLogs(ctx context.Context, config string) (files []string) {
	text, err := readNginx(ctx, config)
	for _, m := range nginxLog.FindAllStringSubmatch(withoutComments(text), -1) {
		files = append(files, m[1])
	}

	if files == nil && err == nil {
		return []string{"/var/log/nginx/access.log"}
	}
	return files
}

// caddyLogs returns the files of Caddy's access logs, and reports whether it logs requests at all.
func caddyLogs(ctx context.Context, config string) (files []string, logsRequests bool) {
	var adapted struct {
		Logging struct {
			Logs map[string]struct {
				Writer  struct{ Filename string }
				Include []string
			}
		}
		Apps struct {
			HTTP struct {
				Servers map[string]struct{ Logs *struct{} }
			}
		}
	}

	out, err := shell(ctx, caddyCommand("adapt", config))
	if err != nil || json.Unmarshal(out, &adapted) != nil {
		return nil, false
	}

	for _, log := range adapted.Logging.Logs {
		if slices.ContainsFunc(log.Include, func(name string) bool { return strings.HasPrefix(name, "http.log.access") }) {
			files = append(files, log.Writer.Filename)
		}
	}

	for _, server := range adapted.Apps.HTTP.Servers {
		logsRequests = logsRequests || server.Logs != nil
	}
	return files, logsRequests
}
