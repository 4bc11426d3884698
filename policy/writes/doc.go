// Package writes groups what changes the state: every kind of change, such as a drain, and how it is applied (change),
// the rules that refuse dangerous ones (safety), what else a change affects (impact, renames), the steps and reports
// of drills (drill), the leader's next step of shedding (shed), and the format of backups (backup).
//
// It may import answers and what that may import.
package writes
