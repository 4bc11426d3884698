package snapshot

import (
	"cmp"
	"math"
	"slices"
)

// Effect describes how a change alters the records of one type that a service's clients get.
type Effect struct {
	Service   string   `json:"service"`             // or one of its other names, if that name has an effect of its own
	Inside    bool     `json:"inside,omitempty"`    // the effect is on the inside sources
	Type      string   `json:"type"`                // the RR type that was compared
	AlsoTypes []string `json:"alsoTypes,omitempty"` // further types with the same effect
	Moved     float64  `json:"moved"`               // share of the service's clients whose answer changes, 0 to 1
	Moves     []Move   `json:"moves"`               // largest first
	More      int      `json:"more,omitempty"`      // number of moves omitted from Moves
	Source    string   `json:"source,omitempty"`    // of the clients' weights; see package capacity
	// AtFirst is the effect until new endpoints have a verdict, if that is another. Moved may then be 0.
	AtFirst *FirstEffect `json:"atFirst,omitempty"`

	Unanswered float64 `json:"unanswered,omitempty"` // the part of Moved that gets no records any more
	Routes     []Route `json:"routes,omitempty"`     // the moves of all countries together, largest first
	Rank       int     `json:"rank,omitempty"`       // 1 for the effect of a list that matters most

	Labels map[string]string `json:"labels,omitempty"` // the servers of each From and To that has endpoint IDs

	gained     float64 // the part of Moved that had no records
	ttlChanges bool    // nobody moves, but some get another TTL
}

// FirstEffect is an [Effect] in the first seconds after a change.
type FirstEffect struct {
	Moved float64 `json:"moved"`
	Moves []Move  `json:"moves"`
	More  int     `json:"more,omitempty"`

	Unanswered float64 `json:"unanswered,omitempty"`
}

// A Route is the sum of the moves with the same From and To.
type Route struct {
	From  string  `json:"from"`
	To    string  `json:"to"`
	Share float64 `json:"share"`
	// Countries names those that have most of its clients. It is empty if all countries move alike.
	Countries []string `json:"countries,omitempty"`
}

// Move describes clients of one country whose answer changes from one region or endpoint to another.
type Move struct {
	Country   string  `json:"country"`   // ISO 3166-1; "" if unknown
	From      string  `json:"from"`      // a region, an endpoint within one, or records; "nothing" for no answer
	To        string  `json:"to"`        // as From
	Share     float64 `json:"share"`     // share of the service's clients
	OfCountry float64 `json:"ofCountry"` // share of the country's clients
}

// Limits on the size of a list of effects.
const (
	maxEffects   = 100 // services
	maxMoves     = 30  // moves, and routes, of one effect
	maxCountries = 3   // of one route
)

// byImportance orders effects with the most important first.
func byImportance(a, b Effect) int { return slices.Compare(b.importance(), a.importance()) }

// importance returns the shares of clients by which effects are compared, the decisive one first. They are in millionths
// and rounded up, because rounding errors must not decide, but a trace of clients does.
func (e *Effect) importance() []float64 {
	millionths := func(share float64) float64 { return math.Ceil(share*1e6 - 1e-9) }
	atFirst := cmp.Or(e.AtFirst, new(FirstEffect))
	return []float64{
		millionths(e.Unanswered),       // those who lose their answer
		millionths(atFirst.Unanswered), // those who lose it for the first seconds
		millionths(e.Moved - e.gained), // those whose answer is replaced or lost
		millionths(e.Moved),            // also those who had none
		millionths(atFirst.Moved),      // those who move for the first seconds
	}
}

// movesAlike reports whether two effects move the same clients in the same way, both at first and later.
func (e *Effect) movesAlike(other *Effect) bool {
	if e.Inside != other.Inside || !sameMoves(e.Moves, other.Moves) {
		return false
	}
	if e.AtFirst == nil || other.AtFirst == nil {
		return e.AtFirst == other.AtFirst
	}
	return sameMoves(e.AtFirst.Moves, other.AtFirst.Moves)
}

// hasType reports whether an effect is on the records of a type.
func (e *Effect) hasType(name string) bool {
	return e.Type == name || slices.Contains(e.AlsoTypes, name)
}

// sameMoves reports whether two lists have the same moves, apart from rounding.
func sameMoves(a, b []Move) bool {
	return slices.EqualFunc(a, b, func(x, y Move) bool {
		return x.Country == y.Country && x.From == y.From && x.To == y.To && math.Abs(x.Share-y.Share) < 1e-9
	})
}
