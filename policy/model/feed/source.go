package feed

import "strings"

// MaxSources limits the access logs and sidecars that State remembers.
const MaxSources = 10_000

// The jobs of a sidecar.
const (
	JobLogs     = "logs"
	JobClose    = "close"
	JobRegister = "register"
	JobLoad     = "load"
	JobReboot   = "reboot"
)

// SidecarLog is the name under which a sidecar reports its logs. Those for one service have it as a prefix, with a colon.
const SidecarLog = "sidecar"

// A Source is an access log, a load or a sidecar that has reported on a target. The cluster remembers it, so that its
// silence is noticed, and is not taken for the end of the traffic.
type Source struct {
	// Target is the target of a load, or the ID, address or host name by which a log or sidecar names its endpoint.
	Target string `json:"target"`
	Log    string `json:"log,omitempty"`  // the name of the log, which may be empty
	Load   bool   `json:"load,omitempty"` // it is a load, and not a log
	At     int64  `json:"at,omitempty"`   // state clock of the last report of a load

	Sidecar bool `json:"sidecar,omitempty"` // it is a sidecar, and measures nothing itself; from feature.Sidecars
}

// ID returns the source's key in State.Sources: "load/region/us-east", "log/192.0.2.10@web1:access.log" or
// "sidecar/192.0.2.10".
func (s Source) ID() string {
	switch {
	case s.Load:
		return "load/" + s.Target
	case s.Sidecar:
		return "sidecar/" + s.Target
	}
	return "log/" + s.Target + "@" + s.Log
}

// IsSidecarLog reports whether the source is a log that a sidecar follows.
func (s Source) IsSidecarLog() bool {
	name, _, _ := strings.Cut(s.Log, ":")
	return name == SidecarLog
}

// A Retraction withdraws the loads above a value that were reported for a target until some time.
type Retraction struct {
	Target string  `json:"target"`
	Above  float64 `json:"above"`
	At     int64   `json:"at"` // state clock
}
