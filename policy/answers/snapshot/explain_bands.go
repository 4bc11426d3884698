package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// explainedClass is the evaluation of the class that an explanation is about.
type explainedClass struct {
	whole  outcome      // of all its bands
	band   outcome      // of the client's band, or of the first if the query names no network or each query draws anew
	result steer.Result // of that band
}

// explainBands evaluates the client's class. It adds to x the branches that the client may take, and what moves and
// shedding do.
func (s *Snapshot) explainBands(x *Explanation, b *outcomeBuilder, svc *Service, tree *steer.Tree, k policy.AnswerKind, cl *client, q ExplainQuery) (c explainedClass) {
	orders, _ := svc.classifier.orderOf(cl)
	bands := tree.AppendBands(nil, k, steer.Class{Orders: orders})
	x.Reasons = append(x.Reasons, tree.MoveReasons(bands)...)

	own := &bands[0]
	src := svc.clientSource(q.query())
	byNetwork := len(bands) > 1 && svc.drawsBy(bands) == byNetworkDraw && q.Somebody == (feed.LatencySubject{}) && src.addr.IsValid()
	network, length := svc.networkOf(&src)
	if byNetwork {
		own = bandOf(bands, drawOf(network))
	}

	var others []*Explanation
	c.whole = b.mixture(bands, func(band *steer.Band) outcome {
		notes := x
		if band != own {
			notes = new(Explanation)
			others = append(others, notes)
		}

		class, overflows := s.explainShedding(notes, svc, band.Tree, cl, q)
		r := band.Tree.Evaluate(k, class, &notes.Branches)
		o := b.withOverflows(b.outcome(r, k), overflows, band.Tree, k)
		if band == own {
			c.band, c.result = o, r
		}
		return o
	})

	if !byNetwork {
		for _, other := range others {
			x.Scope = max(x.Scope, other.Scope)
			x.addKept(other.Branches)
		}
	} else if d := c.whole.division; d != nil && d.by == byNetworkDraw {
		x.Scope = max(x.Scope, src.scope(length))
		x.Reasons = append(x.Reasons, fmt.Sprintf("each network moves as a whole: the client's /%d can use a server whose share or ramp is at %d%% or more", length, drawOf(network)+1))
	}
	return c
}

// addKept adds to x.Branches what another band uses, so that nothing that some queries get is shown as skipped.
func (x *Explanation) addKept(steps []steer.Step) {
	for _, step := range steps {
		at := slices.IndexFunc(x.Branches, func(known steer.Step) bool { return known.Path == step.Path })
		if at < 0 {
			x.Branches = append(x.Branches, step)
			continue
		}

		known := &x.Branches[at]
		for _, name := range step.Kept {
			if !slices.Contains(known.Kept, name) {
				known.Kept = append(known.Kept, name)
			}
			known.Dropped = slices.DeleteFunc(known.Dropped, func(why string) bool { return strings.HasPrefix(why, name+": ") })
		}
	}
}

// bandOf returns the band that has a draw.
func bandOf(bands []steer.Band, draw int) *steer.Band {
	return &bands[slices.IndexFunc(bands, func(band steer.Band) bool { return draw < band.To })]
}
