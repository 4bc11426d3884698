package limit

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [TokenCache].
type Purse = TokenCache

// Deprecated: Use [Limiter.NewTokenCache].
func (l *Limiter) Purse() *Purse { return l.NewTokenCache() }
