package feed

// MaxSources limits the access logs that State remembers.
const MaxSources = 10_000

// A Source is an access log or a load that has reported on a target. The cluster remembers it, so that its silence is
// not taken for the end of the traffic.
type Source struct {
	// Target is the target of a load, or the ID, address or host name by which a log names its endpoint.
	Target string `json:"target"`
	Log    string `json:"log,omitempty"`  // the name of the log, which may be empty
	Load   bool   `json:"load,omitempty"` // it is a load, and not a log
	At     int64  `json:"at,omitempty"`   // state clock of the last report of a load
}

// ID returns the source's key in State.Sources: "load/region/us-east" or "log/192.0.2.10@web1:access.log".
func (s Source) ID() string {
	if s.Load {
		return "load/" + s.Target
	}
	return "log/" + s.Target + "@" + s.Log
}

// A Retraction withdraws the loads above a value that were reported for a target until some time.
type Retraction struct {
	Target string  `json:"target"`
	Above  float64 `json:"above"`
	At     int64   `json:"at"` // state clock
}
