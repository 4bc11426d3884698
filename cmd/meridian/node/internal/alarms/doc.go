// Package alarms words the warnings and alarms of the cluster status. Its functions are given the facts, and never
// contact other members. Start with [ForCluster].
package alarms
