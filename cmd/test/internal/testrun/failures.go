package main

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A message is the first line of what a test passed to Log, Error, Fatal or Skip.
type message struct {
	file string
	line int
	text string
}

var (
	messageLine = regexp.MustCompile(`(?m)^ +(\S+\.go):(\d+): (.*)$`)
	logCall     = regexp.MustCompile(`\.Logf?\(`)

	// crash matches the output of a panic, a data race or a leak, or a frame of a stack. It may be in the log of a node.
	crash = regexp.MustCompile(`(?m)^\s*(panic: |fatal error: |WARNING: DATA RACE|goleak: )|\.go:\d+ \+0x`)

	// expiredWait matches the message of the helpers that poll for a condition, such as harness.Eventually.
	expiredWait = regexp.MustCompile(`(?:^|: )not within ([0-9.hms]+)(?:: |$)`)

	// overloadError matches a message that ends with an error that a busy machine causes.
	overloadError = regexp.MustCompile(`(^|: )(context deadline exceeded|i/o timeout|address already in use)( \(Client\.Timeout .*\))?$`)
)

// messagesOf returns the messages in a test's output.
func messagesOf(output string) []message {
	var messages []message
	for _, match := range messageLine.FindAllStringSubmatch(output, -1) {
		line, _ := strconv.Atoi(match[2])
		messages = append(messages, message{file: match[1], line: line, text: match[3]})
	}
	return messages
}

// skipReason returns the reason in the output of a skipped test.
func skipReason(output string) string {
	messages := messagesOf(output)
	if len(messages) == 0 {
		return "no reason is given"
	}
	return messages[len(messages)-1].text
}

// onlyTimedOut reports whether a test and its failed subtests have reported timeouts or busy ports, and nothing else.
// In doubt it returns false, so that a repetition never hides a wrong result.
func (r *runner) onlyTimedOut(family []*testRun) bool {
	// A simulation has its own clock, so the machine's load cannot make it time out.
	if strings.Contains(family[0].name, "Simulation") {
		return false
	}

	for _, test := range family {
		if crash.MatchString(test.output.String()) {
			return false
		}

		errors := r.errorsOf(test)
		if slices.ContainsFunc(errors, func(m message) bool { return !isTimeout(m.text, test.seconds) }) {
			return false
		}

		isParent := slices.ContainsFunc(family, func(other *testRun) bool { return strings.HasPrefix(other.name, test.name+"/") })
		if len(errors) == 0 && !isParent {
			return false
		}
	}
	return true
}

// errorsOf returns the messages with which a test has failed.
func (r *runner) errorsOf(test *testRun) []message {
	return slices.DeleteFunc(messagesOf(test.output.String()), r.isLog)
}

// isLog reports whether m comes from a call of Log or Logf. The output of go test does not tell those from errors, so it
// reads the line of the source.
func (r *runner) isLog(m message) bool {
	source, err := os.ReadFile(strings.TrimPrefix(m.file, r.module+"/"))
	if err != nil {
		return false
	}

	lines := strings.Split(string(source), "\n")
	return m.line >= 1 && m.line <= len(lines) && logCall.MatchString(lines[m.line-1])
}

// isTimeout reports whether text describes a timeout or a busy port, in a test that took the given time.
func isTimeout(text string, seconds float64) bool {
	match := expiredWait.FindStringSubmatch(text)
	if match == nil {
		return overloadError.MatchString(text) && !strings.Contains(text, "want")
	}

	// A test that ended before its limit had passed was waiting on the clock of testing/synctest.
	limit, err := time.ParseDuration(match[1])
	return err == nil && seconds >= limit.Seconds()
}
