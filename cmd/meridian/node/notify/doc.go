// Package notify sends cluster events to receivers: webhooks, Slack, PagerDuty and Alertmanager.
//
// Every node derives the same notices from the states that it applies (conditions.go) and keeps a bounded number of them.
// Only the leader delivers them, to each receiver at its own pace (deliver.go). The progress of each receiver is
// replicated, so that a new leader continues from there. A notice is delivered at least once, with the same ID each
// time.
//
// The package reaches its node only through [Config], and knows nothing of Raft. Start reading at notifier.go.
package notify
