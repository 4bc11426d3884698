// Package reports groups the accounts that a node gathers from its other components: its own and the cluster's status
// (status), the history of failures and availability (incidents), and the log's lines about who did what (activity).
//
// It may import every group of the node but alerts.
package reports
