package node

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/agent"
)

// Agent is a cluster member that only probes. It holds neither the state nor the cluster key, and serves no DNS.
type Agent struct{ impl *agent.Agent }

// NewAgent opens an agent's data directory and listeners. Nothing runs until Run, and an error leaves nothing open.
func NewAgent(cfg Config, opts Options) (*Agent, error) {
	impl, err := agent.New(cfg, agent.Options{
		Token: opts.Token, Version: opts.Version, Log: opts.Log, Before: opts.Before, Answers: opts.Answers, Succession: opts.Succession,
		Collectors: opts.processCollectors(), ConfigFile: opts.ConfigFile,
	})
	if err != nil {
		return nil, err
	}
	return &Agent{impl}, nil
}

// Run probes until ctx is done or a new process has replaced this one.
func (a *Agent) Run(ctx context.Context) error { return a.impl.Run(ctx) }
