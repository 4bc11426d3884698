// Package vantage is a member's part in health checking: which checks it probes, the reports that it sends, and those
// it receives. It decides no verdicts. Start with [Vantage] and [Reporter].
package vantage
