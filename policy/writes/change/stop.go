package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// ConfirmStopped records an operator's statement that some nodes are off. An earlier statement stays, so that repeating
// it does not restart the TTL windows.
type ConfirmStopped struct {
	Nodes []StoppedNode `json:"nodes"`
}

// StoppedNode is one node of a [ConfirmStopped].
type StoppedNode struct {
	ID     string `json:"id"`
	Node   string `json:"node"`
	Served uint64 `json:"served,omitempty"` // see [policy.StopConfirmation]
}

// subject names all the nodes in one ID.
func (b ConfirmStopped) subject() string {
	var labels []string
	for _, n := range b.Nodes {
		labels = append(labels, n.Node)
	}
	return "member/" + strings.Join(labels, ",")
}

func (b ConfirmStopped) apply(tx *txn) error {
	for _, n := range b.Nodes {
		stop, err := tx.newStop(n.ID)
		if err != nil {
			return err
		}

		if old, _ := tx.Stops.Get(n.ID); old.Confirmed == nil {
			stop.Shutdown = old.Shutdown
			stop.Confirmed = &policy.StopConfirmation{At: tx.Clock, Actor: tx.change.Actor, Served: n.Served}
			tx.Stops.Set(n.ID, stop)
		}
	}
	return nil
}

// ReportShutdown records what a node served when it shut down. It replaces all earlier statements, because the node has
// run since.
type ReportShutdown struct {
	ID       string          `json:"id"`
	Shutdown policy.Shutdown `json:"shutdown"` // its time is that of the change
}

func (b ReportShutdown) apply(tx *txn) error {
	stop, err := tx.newStop(b.ID)
	if err != nil {
		return err
	}

	b.Shutdown.At = tx.Clock
	stop.Shutdown = &b.Shutdown
	tx.Stops.Set(b.ID, stop)
	return nil
}

// EndStop records that a stopped node was heard again. It does nothing if the stop has changed since Index.
type EndStop struct {
	ID    string `json:"id"`
	Index uint64 `json:"index"`
}

func (b EndStop) apply(tx *txn) error {
	if stop, ok := tx.Stops.Get(b.ID); ok && stop.Index == b.Index {
		tx.Stops.Delete(b.ID)
	}
	return nil
}

// newStop returns a stop without statements for the node with an ID.
func (tx *txn) newStop(id string) (policy.Stop, error) {
	m, ok := tx.Members.Get(id)
	if !ok || m.Agent {
		return policy.Stop{}, apierr.Errorf(apierr.NotFound, "there is no node with id %q; see meridian cluster status", id)
	}
	return policy.Stop{Node: m.Node, Index: tx.Index}, nil
}
