package web

import (
	"regexp"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// display prepares a stored message for display by replacing token IDs with their names, and outdated advice. Never
// use it on text that users wrote, or on the audit export, which is hashed.
func (s *server) display(text string) string {
	return wording.WithUndrain(s.replaceTokenIDs(text))
}

// controlMention matches the ID of a control where the stored messages of a run have one.
var controlMention = regexp.MustCompile(`(the traffic override) c\d[^ ,]*|, ID c\d[^ )]*(\))`)

// displayRun is like display for a message of a drill run. It also rewords it, and drops the IDs of controls, which
// the run outlives.
func (s *server) displayRun(text string) string {
	return drill.NoteText(controlMention.ReplaceAllString(s.display(text), "$1$2"))
}

// displayAll returns a copy of texts with display applied to each.
func (s *server) displayAll(texts []string) []string {
	shown := make([]string, len(texts))
	for i, text := range texts {
		shown[i] = s.display(text)
	}
	return shown
}

// displayProblem applies display to an error response. Token IDs stay if the caller is not logged in, or is managing
// tokens.
func (s *server) displayProblem(c *gin.Context, p *api.Problem) {
	if callerOf(c).actor == "" || strings.HasPrefix(c.FullPath(), basePath+"/tokens") {
		return
	}
	p.Detail = s.display(p.Detail) + s.otherKindHint(p.Detail)
	p.Sentences = s.displaySentences(p.Sentences)
	for i := range p.Problems {
		p.Problems[i].Message = s.display(p.Problems[i].Message)
	}
}

// displayWarnings applies display to the warnings of a response, in place. It is done here because handlers collect
// warnings from many sources.
func (s *server) displayWarnings(response any) {
	var warnings []string
	var codes []api.WarningCode
	switch r := response.(type) {
	case api.WriteResult:
		warnings, codes = r.Warnings, r.WarningCodes
	case api.ChangesResult:
		warnings, codes = r.Warnings, r.WarningCodes
	case api.ControlCreated:
		warnings = r.Warnings
	case api.ControlRehearsal:
		warnings = r.Warnings
	case api.SignalWritten:
		warnings = r.Warnings
	case planResponse:
		warnings, codes = r.Warnings, r.WarningCodes
	}

	copy(warnings, s.displayAll(warnings))
	for i := range codes {
		codes[i].Message = s.display(codes[i].Message)
	}
}

// warningCodes lists the warnings that have a code, even if the outcome was stored below feature level 12.
func warningCodes(out policy.Outcome) (list []api.WarningCode) {
	for _, w := range out.Codes {
		list = append(list, api.WarningCode(w))
	}

	if len(list) > 0 {
		return list
	}

	for _, w := range out.Warnings {
		if code := message.LegacyCode(w); code != "" {
			list = append(list, api.WarningCode{Code: code, Message: w})
		}
	}
	return list
}
