// Package health groups a member's part in health checks: which checks it runs and the reports that it exchanges
// (vantage), members that only probe (agent), endpoints given by name (hostnames), and past results (history). The
// probes themselves are in package probes, and the rules for verdicts in policy/health.
//
// Of the node's groups, it may import base, telemetry, local and cluster. Only this group may import web, with which
// an agent serves its metrics.
package health
