// Package dnsreach finds out whether nodes answer at their DNS addresses: now and then for the cluster's status, and on
// demand before a node is removed. After a restore, it also asks whether the backup's cluster still does. It does not
// judge what they answer. Start with [Checker].
package dnsreach
