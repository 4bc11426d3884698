// Package alarms words the warnings and alarms of the cluster status. Its functions are given the facts, and never
// contact other members. Their codes and severities are in the table of package alarm. Start with [ForCluster].
package alarms
