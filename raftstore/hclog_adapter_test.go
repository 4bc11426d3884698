package raftstore

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func discardLogger() *slog.Logger { return slog.New(slog.DiscardHandler) }

// Raft repeats its warnings many times a second, and the logger throttles them.
func TestRepeatedWarningsAreThrottled(t *testing.T) {
	var out strings.Builder
	log := newRaftLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelInfo})))
	for range 10 {
		log.With("peer", "n2").Named("x").Error("failed to heartbeat to", "error", "refused")
		log.Info("entering follower state")
	}

	log.Log(hclog.Warn, "another")
	if n := strings.Count(out.String(), "failed to heartbeat"); n != 1 || !strings.Contains(out.String(), "peer=n2") || strings.Count(out.String(), "\n") != 2 {
		t.Errorf("logged:\n%s", out.String())
	}
}

func TestRaftFieldsFitAJSONLog(t *testing.T) {
	var out strings.Builder
	log := newRaftLogger(slog.New(slog.NewJSONHandler(&out, nil)).With("node", "ns1"))
	log.Warn("failed to contact", "time", "1s", "node", "n1", "peer", struct{ ID string }{"n2"}, "next", 7)

	want := `"node":"ns1","raft-time":"1s","raft-node":"n1","peer":"{ID:n2}","next":7}`
	if !strings.Contains(out.String(), want) {
		t.Errorf("the line is %s, want %s", &out, want)
	}
}
