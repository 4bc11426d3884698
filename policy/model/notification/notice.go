package notification

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// The severities of a Notice.
const (
	Info     = "info"
	Warning  = "warning"
	Critical = "critical"
)

// Notice is one alert or event to be sent to receivers.
type Notice struct {
	ID       string    `json:"id"`    // the same on every node and in every retry
	Event    string    `json:"event"` // one of NoticeEvents
	What     string    `json:"what"`  // "down", "up", "put", "lifted", "expired", "refused", "paused", "returning", "lost", "back", "joined", "removed", "changed", "missed-rto", or how a drill ended
	Firing   bool      `json:"firing"`
	Resolves bool      `json:"resolves"`        // it resolves an earlier notice with the same Key
	Severity string    `json:"severity"`        // the problem's severity, also when it is resolved
	Key      string    `json:"key"`             // identifies the problem, such as "endpoint/web-eu/a"
	Cause    string    `json:"cause,omitempty"` // the key of the widest object that fails with it, which may be its own
	Regions  []string  `json:"regions,omitempty"`
	Services []string  `json:"services,omitempty"`
	Text     string    `json:"text"` // one line for a person
	At       time.Time `json:"at"`
	Index    uint64    `json:"index"` // log index of the change that caused it

	// Suspect is the sentence in Text that names a revision as the possible cause, or "" if there is none.
	Suspect string `json:"-"`
}

// The values of Delivery.Status.
const (
	Delivered = "delivered"
	Retrying  = "retrying"
	Failed    = "failed" // refused, replaced or given up; a page is tried again while it is open
)

// Delivery is one message to a receiver.
type Delivery struct {
	ID       string    `json:"id"` // the same in each attempt, and under a new leader
	Receiver string    `json:"receiver"`
	At       time.Time `json:"at"` // of the last attempt
	Status   string    `json:"status"`
	Attempts int       `json:"attempts"`
	Notices  int       `json:"notices"` // number of notices in the message
	Text     string    `json:"text"`    // text of the first notice
	Code     int       `json:"code,omitempty"`
	Error    string    `json:"error,omitempty"` // never contains a URL or a credential
	Test     bool      `json:"test,omitempty"`
}

// ReceiverStatus summarizes the recent deliveries to one receiver.
type ReceiverStatus struct {
	Name        string    `json:"name"`
	Kind        string    `json:"kind"`
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	LastFailure time.Time `json:"lastFailure,omitzero"`
	Failing     string    `json:"failing,omitempty"` // why the last delivery failed
}

// Notifications is the delivery status of all receivers, as known to the leader.
type Notifications struct {
	Node       string           `json:"node"` // the leader, which does the deliveries
	Receivers  []ReceiverStatus `json:"receivers"`
	Deliveries []Delivery       `json:"deliveries"` // newest first, since that node became leader
}

// WebhookCall is one request to a webhook. Its key lets the recipient detect duplicates.
type WebhookCall struct {
	URL    string
	Secret *secrets.Ref
	Key    string // "d17/promote"
	Body   []byte
}
