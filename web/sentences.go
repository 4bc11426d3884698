package web

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// lacksSentencesKey is the gin context key that is true if a write's refusal may lack its sentences. The response then
// has no list of them.
const lacksSentencesKey = "lacksSentences"

// refusalSentences returns the sentences of an error response, of which a batch's own comes first. It never returns nil.
func refusalSentences(e *apierr.Error) []api.Sentence {
	list := e.Sentences()
	if e.Cause != "" {
		list = slices.Insert(list, 0, *message.NewSentence(e.Message, message.BatchRefused, e.Cause))
	}
	return renderSentences(list)
}

// warningSentences returns the sentences among the warnings of a change that has the outcome out and leads to state. It
// returns nil if there are no warnings, or if the outcome may lack its sentences.
func (s *server) warningSentences(state *policy.State, out policy.Outcome, warnings []string) []api.Sentence {
	if len(warnings) == 0 || out.MayLackSentences() {
		return nil
	}

	list := slices.Clone(out.Sentences)
	for _, o := range state.Receivers.Refs {
		list = append(list, o.Spec.WarningSentences()...)
	}

	list = slices.DeleteFunc(list, func(v message.Sentence) bool { return v.Code == "" || !slices.Contains(warnings, v.Text) })
	return s.displaySentences(renderSentences(list))
}

// renderSentences converts sentences to their API form, each once. It never returns nil.
func renderSentences(sentences []message.Sentence) []api.Sentence {
	list := []api.Sentence{}
	seen := map[string]bool{}
	for _, v := range sentences {
		if !seen[v.Text] {
			list = append(list, api.Sentence{Code: v.Code, Args: v.Args, Text: v.Text})
		}
		seen[v.Text] = true
	}
	return list
}

// displaySentences applies display to sentences in place, so that they are still found in the displayed messages, and
// returns them.
func (s *server) displaySentences(list []api.Sentence) []api.Sentence {
	for i, v := range list {
		list[i].Text = s.display(v.Text)
		list[i].Args = s.displayAll(v.Args)
	}
	return list
}
