package peertest

import "testing"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [PrivateFile].
func OwnFile(t testing.TB, owner, text string) string { return PrivateFile(t, owner, text) }

// Deprecated: Use [Patroni.AwaitNewPrimary].
func (p *Patroni) AwaitOther(t testing.TB, old *Member) *Member { return p.AwaitNewPrimary(t, old) }

// Deprecated: Use [Sentinels.AwaitNewPrimary].
func (s *Sentinels) AwaitOther(t testing.TB, old *Redis) *Redis { return s.AwaitNewPrimary(t, old) }
