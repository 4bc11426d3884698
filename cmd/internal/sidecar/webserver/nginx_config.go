package webserver

import (
	"cmp"
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxIncludeDepth limits how deep nginx's files may include each other, and its maps refer to each other.
const maxIncludeDepth = 16

var (
	dumpHeading   = regexp.MustCompile(`(?m)^# configuration file (.+):$`)
	nginxToken    = regexp.MustCompile(`#.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[{};]|(?:\$\{\w+\}|\\.|[^\s{};])+`)
	nginxVariable = regexp.MustCompile(`\$\{?(\w+)`)
	nginxTime     = regexp.MustCompile(`(\d+)(ms|[smhdwMy]?)`)
)

// timeUnits has the units of nginx's durations.
var timeUnits = map[string]time.Duration{
	"ms": time.Millisecond, "": time.Second, "s": time.Second, "m": time.Minute, "h": time.Hour,
	"d": 24 * time.Hour, "w": 7 * 24 * time.Hour, "M": 30 * 24 * time.Hour, "y": 365 * 24 * time.Hour,
}

// A directive is one of nginx's, with the content of its block. Included files stand in place of their directives.
type directive struct {
	name    string
	args    []string
	block   []*directive
	hasLine bool // the block itself includes the sidecar's file
}

// A dump is the output of nginx -T.
type dump struct {
	paths   []string // the main file first
	texts   map[string]string
	sidecar string // the path of the sidecar's file
}

// parseNginx returns the http block in the output of nginx -T, without the upstreams, whose directives have the same names
// as others. It returns an empty block if there is none.
func parseNginx(output, sidecarFile string) *directive {
	d := dump{texts: map[string]string{}, sidecar: sidecarFile}
	texts := dumpHeading.Split(output, -1)
	for i, m := range dumpHeading.FindAllStringSubmatch(output, -1) {
		d.paths = append(d.paths, m[1])
		d.texts[m[1]] = texts[i+1]
	}

	root := &directive{}
	if d.paths != nil {
		d.parseInto(root, d.paths[0], 0)
	}

	http := append(root.named("http"), &directive{})[0]
	http.block = slices.DeleteFunc(http.block, func(d *directive) bool { return d.name == "upstream" })
	return http
}

// parseInto adds the directives of a file to a block. nginx has accepted the file, so it reports no errors.
func (d dump) parseInto(outer *directive, path string, depth int) {
	open := []*directive{outer}
	var words []string
	for _, token := range nginxToken.FindAllString(d.texts[path], -1) {
		block := open[len(open)-1]
		switch {
		case token[0] == '#':
			continue
		case token == "}":
			open = open[:max(len(open)-1, 1)]
		case token == ";" && len(words) == 2 && words[0] == "include":
			d.include(block, words[1], depth)
		case token == ";" || token == "{":
			next := &directive{}
			if words != nil {
				next.name, next.args = words[0], words[1:]
			}

			block.block = append(block.block, next)
			if token == "{" {
				open = append(open, next)
			}
		default:
			words = append(words, strings.Trim(token, `"'`))
			continue
		}
		words = nil
	}
}

// include adds the directives of the files that match a pattern to a block.
func (d dump) include(block *directive, pattern string, depth int) {
	pattern = resolve(filepath.Dir(d.paths[0]), pattern)
	if matches, _ := filepath.Match(pattern, d.sidecar); matches {
		block.hasLine = true
	}

	for _, path := range d.paths {
		if matches, _ := filepath.Match(filepath.Clean(pattern), filepath.Clean(path)); matches && depth < maxIncludeDepth {
			d.parseInto(block, path, depth+1)
		}
	}
}

// named returns the directives of a name in the block itself.
func (d *directive) named(name string) []*directive {
	return slices.DeleteFunc(slices.Clone(d.block), func(inner *directive) bool { return inner.name != name })
}

// all iterates over d and all directives below it.
func (d *directive) all(yield func(*directive) bool) {
	for rest := []*directive{d}; len(rest) > 0; rest = append(rest[1:], rest[0].block...) {
		if !yield(rest[0]) {
			return
		}
	}
}

// setsAtOrBelowLine reports whether a block with the sidecar's line, or one inside it, has a directive.
func (d *directive) setsAtOrBelowLine(name string) bool {
	return d.nests(func(outer *directive) bool { return outer.hasLine }, func(inner *directive) bool { return inner.name == name })
}

// setsAtOrAboveLine reports whether a block with the sidecar's line, or one around it, has a directive.
func (d *directive) setsAtOrAboveLine(name string) bool {
	return d.nests(func(outer *directive) bool { return len(outer.named(name)) > 0 }, func(inner *directive) bool { return inner.hasLine })
}

// nests reports whether a directive that satisfies isOuter is, or contains, one that satisfies isInner.
func (d *directive) nests(isOuter, isInner func(*directive) bool) bool {
	for outer := range d.all {
		if isOuter(outer) && slices.ContainsFunc(slices.Collect(outer.all), isInner) {
			return true
		}
	}
	return false
}

// longestAge returns the longest keepalive_time in the block, or 0.
func (d *directive) longestAge() (limit time.Duration) {
	for inner := range d.all {
		if inner.name == "keepalive_time" {
			limit = max(limit, parseNginxTime(strings.Join(inner.args, " ")))
		}
	}
	return limit
}

// parseNginxTime reads a duration such as "90" or "1h 30m".
func parseNginxTime(text string) (total time.Duration) {
	for _, m := range nginxTime.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(m[1])
		total += time.Duration(n) * timeUnits[m[2]]
	}
	return total
}

// first returns the first argument, or "".
func (d *directive) first() string { return cmp.Or(d.args...) }

// option returns the value of an argument such as "flush=1s", and whether the directive has it.
func (d *directive) option(name string) (value string, ok bool) {
	for _, arg := range d.args[min(len(d.args), 1):] {
		if key, value, _ := strings.Cut(arg, "="); key == name {
			return value, true
		}
	}
	return "", false
}

func (n nginx) survey(ctx context.Context) Survey {
	http, err := n.parse(ctx)
	if err != nil {
		return Survey{}
	}
	return surveyNginx(http)
}

// surveyNginx returns the survey of an http block.
func surveyNginx(http *directive) Survey {
	s := Survey{Filter: AllStatuses, Logs: nginxLogs(http)}
	for _, server := range http.named("server") {
		s.Listeners = append(s.Listeners, nginxListeners(server)...)
	}

	for d := range http.all {
		if d.name == "access_log" && len(d.args) > 0 {
			s.addNginxLog(d)
			if condition, _ := d.option("if"); http.mayUseStatus(condition, 0) {
				s.Filter = SomeStatuses
			}
		}
	}
	return s
}

// mayUseStatus reports whether the value of a text with variables may depend on the response's status. d is the http block.
func (d *directive) mayUseStatus(text string, depth int) bool {
	for _, m := range nginxVariable.FindAllStringSubmatch(text, -1) {
		if strings.Contains(m[1], "status") || depth >= maxIncludeDepth {
			return true
		}

		for inner := range d.all {
			switch {
			case !slices.Contains(inner.args, "$"+m[1]):
			case strings.Contains(inner.name, "set") && inner.first() == "$"+m[1]: // by a rewrite or a script
				return true
			case inner.name == "map" && inner.args[len(inner.args)-1] == "$"+m[1]:
				var inputs strings.Builder
				inputs.WriteString(inner.first())
				for _, entry := range inner.block {
					inputs.WriteString(" " + entry.first())
				}

				if d.mayUseStatus(inputs.String(), depth+1) {
					return true
				}
			}
		}
	}
	return false
}

// nginxListeners returns the listeners of a server block.
func nginxListeners(server *directive) (list []Listener) {
	var names []string
	for _, d := range server.named("server_name") {
		for _, name := range d.args {
			names = append(names, name)
			if domain, ok := strings.CutPrefix(name, "."); ok {
				names = append(names, domain, "*"+name)
			}
		}
	}

	listens := server.named("listen")
	if len(listens) == 0 {
		listens = []*directive{{args: []string{"80"}}}
	}

	for _, d := range listens {
		address := d.first()
		l, ok := parseListener(address)
		if !ok && !strings.HasPrefix(address, "unix:") {
			l, ok = parseListener(address + ":80")
		}

		if ok && !slices.Contains(d.args, "quic") && !slices.Contains(d.args, "proxy_protocol") {
			l.TLS, l.Names, l.Any = slices.Contains(d.args, "ssl"), names, true
			list = append(list, l)
		}
	}
	return list
}

// addNginxLog adds what an access_log directive shows.
func (s *Survey) addNginxLog(d *directive) {
	flush, flushed := d.option("flush")
	_, buffered := d.option("buffer")
	_, filtered := d.option("if")
	s.Flush = max(s.Flush, parseNginxTime(flush))

	switch {
	case strings.HasPrefix(d.args[0], "syslog:"):
		s.addHazard("an access_log goes to syslog", "add one beside it that names a file")
	case strings.Contains(d.args[0], "$"):
		s.addHazard("the path of an access_log has a variable", "add one beside it that has none")
	case filtered:
		s.addHazard("an access_log has if=", "add one beside it that takes every request")
	case (buffered && !flushed) || parseNginxTime(flush) > time.Second:
		s.addHazard("an access_log is buffered", "give it flush=1s")
	}
}

// nginxLogs returns the targets of the access_log directives, or the usual file if there are none. It leaves out a file if
// each block that writes to it also writes every request to another, because those would count twice.
func nginxLogs(http *directive) (files []string) {
	writers := map[string][]*directive{} // the blocks, by file
	for block := range http.all {
		for _, d := range block.named("access_log") {
			path := d.first()
			if writers[path] == nil {
				files = append(files, path)
			}
			writers[path] = append(writers[path], block)
		}
	}
	if files == nil {
		return []string{"/var/log/nginx/access.log"}
	}

	for _, file := range slices.Backward(slices.Clone(files)) {
		replaces := func(d *directive) bool {
			_, filtered := d.option("if")
			path := d.first()
			return path != file && slices.Contains(files, path) && filepath.IsAbs(path) && !filtered &&
				!strings.Contains(path, "$") && !strings.HasPrefix(path, "/dev/") && isReadableFormat(d)
		}
		needs := func(block *directive) bool { return !slices.ContainsFunc(block.named("access_log"), replaces) }

		if !slices.ContainsFunc(writers[file], needs) {
			files = slices.DeleteFunc(files, func(other string) bool { return other == file })
		}
	}
	return files
}

// isReadableFormat reports whether an access_log directive has a format that is known to be understood.
func isReadableFormat(d *directive) bool {
	_, compressed := d.option("gzip")
	return !compressed && (len(d.args) == 1 || d.args[1] == "combined" || d.args[1] == "main")
}
