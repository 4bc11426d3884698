// Package drills runs drills on the leader, and writes the reports of drills and failovers. policy/writes/drill decides the
// steps, and everything outside the state is behind [Env]. Start with [Runner].
package drills
