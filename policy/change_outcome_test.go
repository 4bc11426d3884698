package policy

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

func TestSentencesAreNotHashed(t *testing.T) {
	hash := func(o Outcome, level int) uint64 {
		s := NewState()
		s.Requests.Set("r", o.Stored(level))
		return s.Requests.Sum()
	}

	problem := apierr.Problemf("/a", "problem")
	plain := Outcome{
		Warnings: []string{"warning"},
		Refused:  apierr.New(apierr.Invalid, message.Raw("refusal"), problem),
	}
	coded := Outcome{
		Warnings:  plain.Warnings,
		Sentences: []message.Sentence{*message.NewSentence("warning", "a")},
		Refused:   apierr.New(apierr.Invalid, message.Raw("refusal"), problem.WithSentence("b")).WithSentence("c"),
	}

	for _, level := range []int{feature.Codes - 1, feature.Codes} {
		if got, want := hash(coded, level), hash(plain, level); got != want {
			t.Errorf("at level %d, the hash with sentences is %x, want %x", level, got, want)
		}
	}
}
