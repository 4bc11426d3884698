// Package querystats defines the query rates and the sampled queries that nodes report through the API. It holds only
// the types: nodes do the counting, and none of it is replicated. Start reading at [Summary] and [QuerySample].
package querystats

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Summary summarizes the cluster's query rates and the health of its endpoints and services.
type Summary struct {
	Nodes     []NodeStats   `json:"nodes"`     // the reachable nodes, sorted by label
	Missing   []string      `json:"missing"`   // labels of nodes that could not be reached
	Queries   float64       `json:"queries"`   // per second, over all reachable nodes
	Endpoints EndpointCount `json:"endpoints"` // as seen by the responding node, like Services
	Services  ServiceCount  `json:"services"`
	Index     uint64        `json:"index"` // log index of the state that was counted
}

// NodeStats holds one node's query rates. Rates are per second, over the last ten seconds or the node's uptime if that
// is shorter.
type NodeStats struct {
	Node        string            `json:"node"`
	ID          string            `json:"id"`
	Uptime      units.Duration    `json:"uptime"`
	Queries     float64           `json:"queries"` // received
	ByTransport TransportRates    `json:"byTransport"`
	Answers     AnswerRates       `json:"answers"`
	Dropped     float64           `json:"dropped"` // received but not answered
	Age         units.Duration    `json:"age"`     // of the newest sample
	History     []TrafficInterval `json:"history"` // the last 10 minutes, oldest first
}

// TransportRates holds queries per second by transport.
type TransportRates struct {
	UDP float64 `json:"udp"`
	TCP float64 `json:"tcp"`
	DoT float64 `json:"dot"`
}

// AnswerRates holds responses per second by response code.
type AnswerRates struct {
	NoError  float64 `json:"noError"`
	NXDomain float64 `json:"nxDomain"`
	Refused  float64 `json:"refused"`
	ServFail float64 `json:"servFail"`
	Other    float64 `json:"other"`
}

// TrafficInterval holds a node's query rates over about 5 seconds.
type TrafficInterval struct {
	Until    time.Time `json:"until"` // by the responding node's clock
	Queries  float64   `json:"queries"`
	NXDomain float64   `json:"nxDomain"`
	Refused  float64   `json:"refused"`
}

// EndpointCount counts endpoints by effective status. Each endpoint is in exactly one field.
type EndpointCount struct {
	Up       int `json:"up"`
	Degraded int `json:"degraded"` // up but impaired, such as ramping back or unreliable
	Down     int `json:"down"`
	Drained  int `json:"drained"`
	Unknown  int `json:"unknown"`
}

// ServiceCount counts all services and, in Short, those with endpoints that are not up. Items lists the worst.
type ServiceCount struct {
	All   int               `json:"all"`
	Short int               `json:"short"`
	Items []DegradedService `json:"items"` // at most MaxDegradedServices, those with the least left first

	// Down and Drained count the services in those states, as the metrics define them. Failing lists at most
	// MaxDegradedServices of them, those that are down first.
	Down    int              `json:"down"`
	Drained int              `json:"drained"`
	Failing []FailingService `json:"failing,omitempty"`
}

// FailingService is a service that has no available endpoint for some or all of its clients.
type FailingService struct {
	Service string `json:"service"`
	Serves  string `json:"serves"` // what its worst-served clients get
}

// The values of FailingService.Serves.
const (
	ServesNothing     = "nothing"      // an empty answer, because lastResort is nodata
	ServesDrainedDown = "drained-down" // endpoints that are both drained and down
	ServesLastResort  = "last-resort"  // whatever lastResort says
	ServesDrained     = "drained"      // endpoints that are drained but not down
)

// MaxDegradedServices is the maximum number of services that a ServiceCount lists.
const MaxDegradedServices = 100

// DegradedService is a service with some endpoints that are drained or not up.
type DegradedService struct {
	Service   string `json:"service"`
	Up        int    `json:"up"`
	Endpoints int    `json:"endpoints"`
}
