package apierr

import (
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Limits of Collect.
const (
	MaxProblems     = 1000
	maxProblemText  = 4 << 10 // bytes of one message or pointer
	maxProblemsText = 1 << 20 // bytes of all messages, before they are shortened
)

// collecting holds the lists that Collect is filling.
var collecting sync.Map // *Problems -> *collection

// A collection is the state of one call to Collect.
type collection struct {
	text       int // total size of the messages
	skipSyntax bool
}

// truncationNotice is the last problem of a list that Collect cut short.
var truncationNotice = Problem{Message: "there are more errors; fix these to see the rest"}

// stopCollecting is the panic value with which Append unwinds to Collect.
type stopCollecting struct{}

// Collect returns the problems that check adds. It stops check once there are too many to list, and then ends the list
// with a problem that says so. An invalid input therefore takes little time and memory, however large it is.
func Collect(check func(p *Problems)) Problems { return new(collection).run(check) }

// CollectWithoutSyntax is like Collect, but discards the problems that libraries find as they are added. They can
// neither fill the list nor keep check from looking further.
func CollectWithoutSyntax(check func(p *Problems)) Problems {
	return (&collection{skipSyntax: true}).run(check)
}

// run calls check and returns its problems. If Append stopped it early, they end with the truncation notice.
func (c *collection) run(check func(p *Problems)) (found Problems) {
	collecting.Store(&found, c)
	defer func() {
		collecting.Delete(&found)
		switch r := recover(); r {
		case nil:
		case stopCollecting{}:
			found = append(found, truncationNotice)
		default:
			panic(r)
		}
	}()

	check(&found)
	return found
}

// elideMiddle removes the middle of a text that is longer than maxProblemText.
func elideMiddle(text string) string {
	if len(text) <= maxProblemText {
		return text
	}
	return strings.ToValidUTF8(text[:maxProblemText/2]+" … "+text[len(text)-maxProblemText/2:], "")
}

// Append adds a problem. Within Collect, it does not return if the list is full.
func (p *Problems) Append(problem Problem) {
	if v, ok := collecting.Load(p); ok {
		c := v.(*collection)
		if c.skipSyntax && problem.Code == message.Syntax {
			return
		}
		if len(*p) >= MaxProblems || c.text > maxProblemsText {
			panic(stopCollecting{})
		}
		c.text += len(problem.Message)
		if len(problem.Message) > maxProblemText { // the sentence would hold on to the whole text
			problem.Sentence = nil
		}
		problem.Pointer, problem.Message = elideMiddle(problem.Pointer), elideMiddle(problem.Message)
	}
	*p = append(*p, problem)
}

// Incomplete reports whether Collect stopped before it had found every problem.
func (p Problems) Incomplete() bool {
	return len(p) > 0 && p[len(p)-1].Message == truncationNotice.Message
}
