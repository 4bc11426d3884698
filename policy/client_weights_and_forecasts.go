package policy

// MaxClientWeights is the maximum number of entries in State.Weights.
const MaxClientWeights = 2000

// ClientWeights is a coarse copy of the demand for one service, or for all services with the same layout. The leader
// commits it so that safety rules give the same result on every node, whatever its census and geolocation data.
type ClientWeights struct {
	Key     string        `json:"key"`    // "service/www.example.com", or "layout/" and Layout
	Layout  string        `json:"layout"` // identifies the client-dependent branches that Classes refers to
	Source  string        `json:"source"` // "requests", "queries" or "population"
	Volume  float64       `json:"volume"` // the service's demand relative to that of others
	Classes []ClassWeight `json:"classes"`
}

// ClassWeight is the share of a service's clients that rank its branches in the same order.
type ClassWeight struct {
	Orders [][]uint8 `json:"orders"` // for each client-dependent branch, its children, best first
	Share  float64   `json:"share"`
}

// LoadForecast holds the loads that a drill's preflight predicted.
type LoadForecast struct {
	Sources []string        `json:"sources"` // the sources of the clients' weights
	Loads   []PredictedLoad `json:"loads"`   // the regions and pools that gain clients
}

// PredictedLoad is the load of a region or pool before and during an evacuation. Unknown values are nil.
type PredictedLoad struct {
	Target    string   `json:"target"`
	Limit     float64  `json:"limit,omitempty"` // 0 without a capacity
	Before    *float64 `json:"before,omitempty"`
	Predicted *float64 `json:"predicted,omitempty"`
	Observed  *float64 `json:"observed,omitempty"` // in reports: the highest load reported during the evacuation
}

// ForecastOf returns the forecast among a drill's checks, or nil.
func ForecastOf(checks []DrillCheck) *LoadForecast {
	for _, c := range checks {
		if c.Forecast != nil {
			return c.Forecast
		}
	}
	return nil
}
