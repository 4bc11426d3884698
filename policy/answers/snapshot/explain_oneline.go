package snapshot

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

const (
	maxReasonSteps = 16   // steps listed in one reason
	maxReasons     = 4096 // reasons cached
)

// Reasons is a short form of Explain for streams of queries. It traces a tree once for each class of clients.
// The zero value is ready to use, by one goroutine at a time.
type Reasons struct {
	at    policy.Position
	known map[reasonKey]string
}

// reasonKey identifies the queries that share a cached reason.
type reasonKey struct {
	tree  *steer.Tree
	kind  policy.AnswerKind
	class uint16
	draw  int   // for gradual moves, if the client's network decides it; otherwise 0
	part  int32 // of a class that is partly shed: 0 if the client stays, or else its overflow's index + 1
}

// For returns a one-line reason for the answer that svc, a service of s, gives to a query for an RR type.
func (r *Reasons) For(s *Snapshot, svc *Service, typ uint16, q Query) string {
	kind, ok := svc.Kind(typ)
	if !ok {
		return steer.Nothing.String()
	}
	if r.known == nil || r.at != s.Position || len(r.known) >= maxReasons {
		r.at, r.known = s.Position, map[reasonKey]string{}
	}

	src := svc.clientSource(&q)
	class, _ := svc.classifier.lookup(src.addr, src.bits)
	key := reasonKey{tree: svc.tree, kind: kind, class: class}
	d := svc.outcomes[kind][class].division
	switch {
	case d == nil || d.by == byShedding:
	case d.by == byNetworkDraw:
		network, _ := svc.networkOf(&src)
		key.draw, d = drawOf(network), d.outcomes[d.part(network)].division
	default:
		d = d.outcomes[0].division
	}
	if d != nil {
		key.part, _ = svc.partOf(d, &src, 0)
	}

	if r.known[key] == "" {
		r.known[key] = s.reason(svc, key)
	}
	return r.known[key]
}

// reason evaluates a service's tree for one part of a class with a trace, and summarizes it in one line.
func (s *Snapshot) reason(svc *Service, key reasonKey) string {
	whole := s.fullTree(svc)
	bands := whole.AppendBands(nil, key.kind, steer.Class{Orders: svc.classifier.orders[key.class]})
	tree := bandOf(bands, key.draw).Tree
	c := s.appendWeightedClasses(nil, svc, tree)[key.class]
	if key.part > 0 {
		c.Class = c.Overflows[key.part-1].Class
	}

	x := Explanation{Reasons: whole.MoveReasons(bands)}
	result := tree.Evaluate(key.kind, c.Class, &x.Branches)
	x.addPoolReasons(tree, key.kind)
	x.addBranchReasons()
	x.Reasons = message.Shorten(x.Reasons, maxReasonSteps)
	return strings.Join(append(x.Reasons, answeredFrom(result)), "; ")
}

// addBranchReasons adds a reason for each child that a branch used or skipped.
func (x *Explanation) addBranchReasons() {
	for _, b := range x.Branches {
		if b.Kind != policy.BranchPool && len(b.Kept) > 0 {
			x.Reasons = append(x.Reasons, b.Path+" uses "+strings.Join(b.Kept, ", "))
		}
		for _, note := range b.Notes {
			x.Reasons = append(x.Reasons, b.Path+": "+note)
		}
		for _, dropped := range b.Dropped {
			x.Reasons = append(x.Reasons, b.Path+" skips "+dropped)
		}
	}
}

// tierWords rewords a tier for people. Its own text stays, because programs read it in Explanation.Tier.
var tierWords = strings.NewReplacer("endpoint", "server", "verdict", "probes")

// answeredFrom describes the tier or last resort that a result came from.
func answeredFrom(r steer.Result) string {
	switch r.Resort {
	case "", policy.ResortAll:
		return "answered from: " + tierWords.Replace(r.Text())
	case policy.ResortResponsive:
		return "answered from: last resort: nothing is available, so the undrained servers that respond best are served as if healthy"
	}
	return "answered from: last resort: nothing is available, and lastResort is " + r.Resort
}
