package notify

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// maxListBytes limits each list in the text of the notice about a missing leader.
const maxListBytes = 250

// A View is what a node without a leader finds wrong for its clients.
type View struct {
	Down       []string         // services
	Overloaded []string         // pools and regions, as targets, in addition to those in Findings
	Findings   []assess.Finding // from [assess.Assessment.Detected]

	// Served holds the node's answers, with its own verdicts. It is nil if the node gives none, or distrusts its probes.
	Served *snapshot.Snapshot
	// Remark qualifies that the node has no leader, as a clause. It may be empty.
	Remark string
	// Unanswered lists the nameservers, if the node is a witness and none of them answers it.
	Unanswered []string
}

// describe returns further sentences that list the services that are down and the critical findings, and their extent.
func (v View) describe() (string, paging.Extent) {
	targets := map[assess.Code][]string{assess.Overloaded: slices.Clone(v.Overloaded)}
	for _, f := range v.Findings {
		if f.Severity == policy.SeverityCritical && !f.Planned {
			targets[f.Code] = append(targets[f.Code], f.Target)
		}
	}

	extent := paging.Extent{Severity: notification.Critical, Services: v.Down}
	var text strings.Builder
	text.WriteString(listSentence("Services that are down in its view", v.Down))
	if len(v.Unanswered) > 0 {
		text.WriteString(listSentence("No nameserver answers it", v.Unanswered) + "; unless it is only cut off from them, none of your names resolve")
		extent.Parts = append(extent.Parts, "nameservers")
	}

	for _, k := range assess.Kinds() {
		title := "These " + k.Plural
		if k.Code == assess.Overloaded { // loads cannot be reported without a leader
			title = "Overloaded at the last load report"
		}

		text.WriteString(listSentence(title, targets[k.Code]))
		for _, target := range targets[k.Code] {
			extent.Parts = append(extent.Parts, string(k.Code)+" "+target)
		}
	}
	return text.String(), extent
}

// listSentence returns a further sentence that lists some names, or "" if there are none.
func listSentence(title string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return ". " + title + ": " + paging.Abridge(names, maxListBytes)
}

// A localOutage is what a node's own answers show of failed places and of database writers.
type localOutage struct {
	of    policy.Position // of the snapshot
	text  string          // further sentences
	parts []string        // as in [paging.Extent]
	to    []string        // where the clients went
}

// findLocalOutage evaluates a snapshot as the leader evaluates a state. told lists the destinations of the last outage.
func findLocalOutage(snap *snapshot.Snapshot, told []string, log *slog.Logger) (o localOutage) {
	o.of = snap.Position
	f := facts{state: snap.State, log: log}
	defer f.survive()

	f.evaluation = evaluate(snap, nil)
	f.conds = f.evaluation.conds
	o.addPlaces(f, told)
	o.addWriters(snap, f.evaluation.assessment)
	return o
}

// addPlaces adds the regions and pools for which a leader would page, and where their clients went.
func (o *localOutage) addPlaces(f facts, told []string) {
	var places []notification.Notice
	var names []string
	keys := f.conds.downKeys()
	for _, kind := range []string{"region/", "pool/"} {
		for _, key := range keys {
			if c := f.conds[key]; strings.HasPrefix(key, kind) && c.severity == notification.Critical && !c.unreliable {
				places = append(places, c.notice(f.state, key))
				names = append(names, f.Name(key))
				o.parts = append(o.parts, key)
			}
		}
	}
	if len(places) == 0 {
		return
	}

	o.text += listSentence("It finds these down", names)
	o.to = f.destinations(places)
	if slices.Equal(slices.Sorted(slices.Values(o.to)), slices.Sorted(slices.Values(told))) {
		o.to = told // a new text would be sent again, and a new order is no reason for that
	}
	if len(o.to) > 0 {
		o.text += "; their clients went to " + drill.Abridge(o.to)
	}
}

// addWriters adds the database pools whose writers cannot write, or have followed a promotion.
func (o *localOutage) addWriters(snap *snapshot.Snapshot, a *assess.Assessment) {
	var dead, lags, contested, refused, moved []string
	for _, p := range snap.Pools() {
		agreed, known := snap.State.Primaries.Get(p.Name)
		if !known {
			continue
		}

		primary := snap.Primary(p.Name)
		name := "pool " + p.Name + " (server " + primary.Endpoint + ")"
		switch {
		case a.Disputed(p.Name):
			contested = append(contested, fmt.Sprintf("pool %s (%s; %s)", p.Name, primary.DescribeClaims(), a.Writers(p.Name)))
		case p.Refuses:
			refused = append(refused, "pool "+p.Name)
		case primary.Lost == 0 && primary.Endpoint != agreed.Endpoint:
			moved = append(moved, name)
		case primary.Lost != 0 && slices.Contains(a.Writers(p.Name).Servers, primary.Endpoint):
			dead = append(dead, name)
			if lag := snap.State.DescribeEarlierLag(p.Name, primary); lag != "" {
				lags = append(lags, lag)
			}
		}
	}

	o.text += listSentence("Writers get a dead address", dead)
	if len(dead) > 0 {
		o.text += "; this may be only a cut link, so make sure that the primary is off before you promote a replica"
	}

	o.text += listSentence("Replication", lags)
	o.text += listSentence("The primary is disputed", contested)
	o.text += listSentence("Writers get SERVFAIL, because of unconfirmed: refuse", refused)
	o.text += listSentence("Writers have followed a promotion", moved)
	o.parts = slices.Concat(o.parts, dead, contested, refused)
}
