package apierr

import (
	"errors"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// WithSentence makes the message a [message.Sentence] with the given code and arguments, and returns e.
func (e *Error) WithSentence(code string, args ...any) *Error {
	e.Sentence = message.NewSentence(e.Message, code, args...)
	return e
}

// WithSentence returns p with its message as a [message.Sentence] with the given code and arguments.
func (p Problem) WithSentence(code string, args ...any) Problem {
	p.Sentence = message.NewSentence(p.Message, code, args...)
	return p
}

// Sentences returns the sentences of e and of its problems.
func (e *Error) Sentences() (list []message.Sentence) {
	if e.Sentence != nil {
		list = append(list, *e.Sentence)
	}

	for _, p := range e.Problems {
		if p.Sentence != nil {
			list = append(list, *p.Sentence)
		}
	}
	return list
}

// SentenceOf returns the first sentence of the Error in err's chain, or nil. It is for a message that quotes err.
func SentenceOf(err error) *message.Sentence {
	if e, ok := errors.AsType[*Error](err); ok {
		if list := e.Sentences(); len(list) > 0 {
			return new(list[0])
		}
	}
	return nil
}

// sentenceIn returns the sentence of the first error among a format's arguments, or nil.
func sentenceIn(args []any) *message.Sentence {
	for _, arg := range args {
		if err, ok := arg.(error); ok {
			return SentenceOf(err)
		}
	}
	return nil
}
