package history

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	maxStateLogBytes = 32 << 20
	// heartbeat is how often a StateLog confirms that nothing has changed, and so the most that a crash loses.
	// It does so sooner after a change, because an outage may take the node with it.
	heartbeat = time.Minute
)

// The kinds of line in a StateLog.
const (
	lineAll  = "all"  // lists every service, and says nothing about the time before
	lineHeld = "held" // the earlier states held until now
	lineGap  = "gap"  // the states since the previous line are not known
	// lineBehind is like lineHeld, but the node was not up to date. Release 0.5.0 reads it as a gap.
	lineBehind = "behind"
)

// A StateLog stores the changes of the services' states. Each line has the form
//
//	CHECKSUM FROM TO KIND<tab>STATE NAME NAME <tab>STATE NAME ...
//
// The times are in Unix milliseconds, and the listed states begin at TO. FROM is the TO of the previous line, which
// reveals a line that was lost. Each file, and each run of the node, starts with a list of all services.
//
// Lines that were copied from other nodes start with such a list too, and may be about any time.
//
// The methods that read may be called concurrently with those that write, which are for one goroutine at a time.
type StateLog struct {
	lines     lineLog
	states    map[string]string
	listed    bool      // the file has all of states
	changedAt int64     // the TO of the last line that has states
	retryAt   time.Time // after a failed write

	reading sync.Mutex // limits reading to one core

	mu            sync.Mutex
	written, seen int64  // the TO of the last line, and until when its states have held
	held          string // the kind of line for that time
}

// OpenStateLog returns the log in dir.
func OpenStateLog(dir string) *StateLog {
	return &StateLog{held: lineHeld, lines: lineLog{dir: dir, name: "states", limit: maxStateLogBytes}}
}

// Record notes the states at a time, by service. held reports whether the previous ones held until then. states is nil if
// they are unchanged, and must not be modified afterwards. Names and states must not contain white space.
func (l *StateLog) Record(now time.Time, held bool, states map[string]string) (err error) {
	at, changed := now.UnixMilli(), l.replace(states)
	switch {
	case !l.listed:
	case !held:
		if err = l.write(l.seen, l.held, nil); l.listed {
			err = l.write(at, lineGap, changed)
		}
	case len(changed) > 0, at-l.written >= min(heartbeat.Milliseconds(), max(1000, 3*(l.written-l.changedAt))):
		err = l.write(at, l.held, changed)
	default:
		l.advance(l.written, at)
	}

	if wait := l.retryAt.Sub(now); err == nil && !l.listed && (wait <= 0 || wait > heartbeat) {
		err = l.write(at, lineAll, l.states)
	}
	if err != nil {
		l.retryAt = now.Add(heartbeat)
	}
	return err
}

// SetBehind sets whether the node has been behind the cluster since the last call of Record.
func (l *StateLog) SetBehind(behind bool) (err error) {
	kind := lineHeld
	if behind {
		kind = lineBehind
	}
	if kind != l.held && l.listed {
		err = l.write(l.seen, l.held, nil)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = kind
	return err
}

// replace sets the current states and returns those that differ. A service that is gone gets the state "".
func (l *StateLog) replace(states map[string]string) (changed map[string]string) {
	if states == nil {
		return nil
	}

	changed = map[string]string{}
	for service, state := range states {
		if l.states[service] != state {
			changed[service] = state
		}
	}
	for service := range l.states {
		if _, ok := states[service]; !ok {
			changed[service] = ""
		}
	}

	l.states = states
	return changed
}

func (l *StateLog) advance(written, seen int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.written, l.seen = written, seen
}

// appendStateLine appends the text of a line to text.
func appendStateLine(text []byte, from, to int64, kind string, states map[string]string) []byte {
	byState := map[string][]string{}
	for service, state := range states {
		byState[state] = append(byState[state], service)
	}

	body := fmt.Appendf(nil, "%d %d %s", from, to, kind)
	for state, services := range byState {
		body = fmt.Appendf(body, "\t%s %s ", state, strings.Join(services, " "))
	}

	if kind == lineAll {
		text = append(text, '\n') // a crash may have left part of a line
	}
	return fmt.Appendf(text, "%08x %s\n", crc32.ChecksumIEEE(body), body)
}

// write appends a line that ends at the given time.
func (l *StateLog) write(at int64, kind string, states map[string]string) error {
	err := l.lines.append(appendStateLine(nil, l.written, at, kind, states))

	if len(states) > 0 {
		l.changedAt = at
	}
	l.listed = err == nil && l.lines.file != nil
	l.advance(at, at)
	return err
}

// Close writes what is left to write.
func (l *StateLog) Close() {
	if l.listed {
		_ = l.write(l.seen, l.held, nil) // otherwise that time is not known
	}
	l.listed = false
	l.lines.close()
}

// Periods calls visit, in order, for the periods between from and to in which a service's state is known. They never
// overlap, even if the clock was set back, so it leaves out imported time that precedes recorded time.
func (l *StateLog) Periods(service string, from, to time.Time, visit func(state string, from, to time.Time)) error {
	return l.All(service, func(state string, behind bool, p policy.Period) {
		begin, end := max(p.From.UnixMilli(), from.UnixMilli()), min(p.To.UnixMilli(), to.UnixMilli())
		if !behind && begin < end {
			from = time.UnixMilli(end)
			visit(state, time.UnixMilli(begin), from)
		}
	})
}

// All calls visit for every period in which a service's state was recorded, including those that were copied or in
// which the node was behind. They may overlap, and come in any order.
func (l *StateLog) All(service string, visit func(state string, behind bool, p policy.Period)) error {
	var state string
	name := []byte(" " + service + " ")
	return l.read(func(line stateLine, continues bool) {
		if !continues {
			state = ""
		}
		if state != "" && line.holds() {
			visit(state, line.kind == lineBehind, line.period())
		}

		if before, _, ok := bytes.Cut(line.states, name); ok {
			word, _, _ := bytes.Cut(before[bytes.LastIndexByte(before, '\t')+1:], []byte(" "))
			state = string(word)
		}
	})
}

// read calls follow for each intact line, and for the one that is yet to be written. continues reports whether the
// states of the earlier lines still apply.
func (l *StateLog) read(follow func(line stateLine, continues bool)) error {
	l.reading.Lock()
	defer l.reading.Unlock()

	l.mu.Lock()
	unwritten := stateLine{from: l.written, to: l.seen, kind: l.held}
	l.mu.Unlock()

	var previous int64
	err := l.lines.grep(nil, func(text []byte) {
		if line, ok := parseStateLine(text); ok {
			follow(line, line.kind != lineAll && line.from == previous)
			previous = line.to
		}
	})
	follow(unwritten, unwritten.from == previous)
	return err
}

// A stateLine is a line of a StateLog.
type stateLine struct {
	from, to int64
	kind     string
	states   []byte
}

// holds reports whether the line says that the earlier states held for some time.
func (line stateLine) holds() bool {
	return (line.kind == lineHeld || line.kind == lineBehind) && line.from < line.to
}

func (line stateLine) period() policy.Period {
	return policy.Period{From: time.UnixMilli(line.from), To: time.UnixMilli(line.to)}
}

// parseStateLine parses a line, and reports whether it is intact.
func parseStateLine(text []byte) (line stateLine, ok bool) {
	prefix, body, _ := bytes.Cut(bytes.TrimSuffix(text, []byte("\n")), []byte(" "))
	head, states, _ := bytes.Cut(body, []byte("\t"))
	fields := strings.SplitN(string(head), " ", 3)
	sum, err := strconv.ParseUint(string(prefix), 16, 32)
	if err != nil || uint32(sum) != crc32.ChecksumIEEE(body) || len(fields) != 3 {
		return line, false
	}

	from, errFrom := strconv.ParseInt(fields[0], 10, 64)
	to, errTo := strconv.ParseInt(fields[1], 10, 64)
	return stateLine{from, to, fields[2], states}, errFrom == nil && errTo == nil
}
