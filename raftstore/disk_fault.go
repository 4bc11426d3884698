package raftstore

// A diskFault is a failure of the disk. Raft may be reopened after it, and follows its leader until it has to write
// again, so only a longer log shows that the disk works.
type diskFault struct {
	why     string
	lastLog uint64 // index of the last entry at the time
}

// recordDiskFault records that the disk has failed. inst is nil if Raft is not open.
func (s *Store) recordDiskFault(inst *instance, why string) {
	fault := &diskFault{why, s.holder.newest().Index}
	if inst != nil {
		fault.lastLog = inst.raft.LastIndex()
	} else if earlier := s.diskFault.Load(); earlier != nil { // the log may be ahead of the state
		fault.lastLog = max(fault.lastLog, earlier.lastLog)
	}
	s.diskFault.Store(fault)
}

// recordUnsaved records that a raft snapshot, this node's or the leader's, could not be written.
func (s *Store) recordUnsaved(err error) {
	s.unsaved.Store(true)
	s.recordDiskFault(s.running.Load(), "cannot save a raft snapshot: "+err.Error())
}

// describeDiskFault returns Status.DiskFault. inst is nil if Raft is not open.
func (s *Store) describeDiskFault(inst *instance) string {
	if inst != nil {
		if hang := inst.guard.describeHang(hangThreshold); hang != "" {
			return hang
		}
	}

	fault := s.diskFault.Load()
	if fault == nil {
		return ""
	}
	if inst != nil && inst.raft.LastIndex() > fault.lastLog {
		s.diskFault.CompareAndSwap(fault, nil)
		return ""
	}
	return fault.why
}
