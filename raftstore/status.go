package raftstore

import (
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Server is a member of Raft's configuration.
type Server struct {
	ID    string
	Addr  string
	Voter bool
}

// Status is a node's current view of Raft.
type Status struct {
	Role       string // "leader", "follower", "candidate", or "none" while Raft is not open
	Leader     string // server ID, or "" if none is known
	LeaderAddr string
	Term       uint64
	LastLog    uint64 // index of the last entry in this node's log
	Commit     uint64
	Applied    uint64
	// LastContact is the time since this node's last contact with a leader, or 0 on the leader. It keeps growing while
	// Raft is down. Before the first contact it is the time since Open.
	LastContact time.Duration
	// Problem is why Raft is not open, or why it does not apply entries, or "".
	Problem string
	// DiskFault is how the disk has failed, if it hangs or no entry has been stored since, or "". Unlike Problem, it
	// lasts while Raft is open between two attempts.
	DiskFault string
	// Unsaved reports whether the last raft snapshot could not be saved.
	Unsaved bool
	Servers []Server
}

// hangThreshold is how long a disk operation may take before Status reports a hang.
const hangThreshold = 5 * time.Second

// Status returns the node's Raft status. It does not block on Raft or the disk.
func (s *Store) Status() Status {
	s.mu.Lock()
	st := Status{Role: "none", Problem: s.problem, Unsaved: s.unsaved.Load(), LastContact: time.Since(s.lastContact)}
	s.mu.Unlock()

	inst := s.running.Load()
	st.DiskFault = s.describeDiskFault(inst)
	if inst == nil {
		st.Applied = s.State().Index
		return st
	}

	r := inst.raft
	addr, id := r.LeaderWithID()
	st.Leader, st.LeaderAddr = string(id), string(addr)
	st.Term = r.CurrentTerm()
	st.LastLog = r.LastIndex()
	st.Commit = r.CommitIndex()
	st.Applied = r.AppliedIndex()

	switch role := r.State(); role {
	case raft.Leader:
		st.Role, st.LastContact = "leader", 0
	default:
		st.Role = strings.ToLower(role.String())
		if contact := r.LastContact(); !contact.IsZero() {
			st.LastContact = time.Since(contact)
		}
	}

	for _, server := range r.GetConfiguration().Configuration().Servers {
		st.Servers = append(st.Servers, Server{ID: string(server.ID), Addr: string(server.Address), Voter: server.Suffrage == raft.Voter})
	}

	if stopped := inst.fsm.stopped.Load(); stopped != nil {
		st.Problem = stopped.Error()
	} else if h := inst.guard.describeHang(hangThreshold); h != "" && st.Problem == "" {
		st.Problem = h
	}
	return st
}

// saveLastContact records an ending instance's last contact with a leader, for Status while Raft is down.
func (s *Store) saveLastContact(inst *instance) {
	contact := inst.raft.LastContact()
	if inst.raft.State() == raft.Leader {
		contact = time.Now()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if contact.After(s.lastContact) {
		s.lastContact = contact
	}
}

// String formats the status on one line, for logs.
func (st Status) String() string {
	return fmt.Sprintf("%s in term %d, leader %q, applied %d of %d", st.Role, st.Term, st.Leader, st.Applied, st.Commit)
}

// ApplyHangs reports whether one entry has been holding up all later ones for several seconds.
func (s *Store) ApplyHangs() bool {
	inst := s.running.Load()
	if inst == nil {
		return false
	}

	began := inst.fsm.applying.Load()
	return began != nil && time.Since(*began) > hangThreshold
}
