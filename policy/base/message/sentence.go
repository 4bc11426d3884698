package message

import "fmt"

// A Sentence gives the [Reason] for a part of a message, so that a client can say that part in its own terms without
// knowing the words. Other text may be put around it. Unlike the Reason of a [Text], it is never hashed, so its
// arguments may be prose.
type Sentence struct {
	Reason
	Text string `json:"text"` // as it stands in the message
}

// NewSentence returns the Sentence for a text. args are those that the comment on the code lists.
func NewSentence(text, code string, args ...any) *Sentence {
	s := &Sentence{Code: code, Text: text}
	for _, arg := range args {
		s.Args = append(s.Args, fmt.Sprint(arg))
	}
	return s
}
