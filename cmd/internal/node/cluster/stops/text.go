package stops

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// ConfirmationText says who has stated that a node is off. stop must have a confirmation.
func ConfirmationText(s *policy.State, stop *policy.Stop) string {
	return fmt.Sprintf("%s confirmed at %s that %s is stopped", wording.Actor(s, stop.Confirmed.Actor), stopTime(stop.Confirmed.At), stop.Node)
}

// ShutdownText says when a node reported its shutdown. stop must have that report.
func ShutdownText(stop *policy.Stop) string {
	return fmt.Sprintf("%s reported at %s that it was shutting down", stop.Node, stopTime(stop.Shutdown.At))
}

func stopTime(clock int64) string { return time.Unix(0, clock).UTC().Format(time.DateTime) + "Z" }
