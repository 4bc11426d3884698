package admission

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

const (
	// base is what a node needs whatever its configuration: the program, the geolocation data, requests and history.
	base = 224 << 20
	// reserve is kept beyond the limit for the changes that must not wait for an operator.
	reserve = 32 << 20
	// minLimit lets a node that has hardly more than base hold a small installation.
	minLimit = 64 << 20

	// maxEdit is how much of the reserve a change may take that only edits what exists, such as a text or a TTL.
	maxEdit = 1 << 20
	// maxTransfer is how much of it the transfer of a zone may take.
	maxTransfer = 4 << 20

	warningPercent = 80
)

// Usage compares the memory that a state needs with that of the smallest node.
type Usage struct {
	state  *policy.State
	size   size
	node   string // the smallest
	memory int64  // of that node; 0 if no node knows its own
}

// Bytes returns the estimate of what the configuration and zones need.
func (u Usage) Bytes() int64 { return u.size.bytes() }

// Limit returns how far ordinary changes may raise Bytes, or 0 if there is no limit.
func (u Usage) Limit() int64 {
	if u.memory == 0 {
		return 0
	}
	return max(u.memory-base-reserve, minLimit)
}

// advice says what is large, and how much memory would leave room for more.
func (u Usage) advice() string {
	largest := u.size.largest()
	if id, bytes := largestObject(u.state); bytes > u.Bytes()/10 {
		largest += fmt.Sprintf("; %s alone takes %s", id, mebibytes(bytes))
	}

	const step = 256 << 20
	enough := (base + reserve + u.Bytes()*100/warningPercent + step) / step * step
	return fmt.Sprintf("give every node %s or more, or delete something (most of it is %s)", mebibytes(enough), largest)
}

// room describes the limit.
func (u Usage) room() string {
	return fmt.Sprintf("node %s has room for %d MiB in its %d MiB", u.node, u.Limit()>>20, u.memory>>20)
}

// addAlarm warns if the state is near or over the limit.
func (u Usage) addAlarm(a *policy.Alarms) {
	if text := u.shortage(); text != "" {
		alarm.MemoryLow.Raise(a, "%s", text)
	}
}

// shortage describes a state that is near or over the limit, and returns "" for any other.
func (u Usage) shortage() string {
	if u.memory == 0 || u.Bytes() <= u.Limit()*warningPercent/100 {
		return ""
	}

	consequence := fmt.Sprintf("a change that adds more than %d MiB is refused", (u.Limit()-u.Bytes())>>20)
	if u.Bytes() > u.Limit() {
		consequence = "changes that add to them are refused"
	}
	if u.Bytes() > u.Limit()+reserve {
		consequence += ", and a failover or a restart may crash that node"
	}

	return fmt.Sprintf("the configuration and zones need about %s of memory, and %s, so %s; %s",
		mebibytes(u.Bytes()), u.room(), consequence, u.advice())
}
