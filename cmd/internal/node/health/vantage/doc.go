// Package vantage is a member's part in health checking: which checks it probes, the reports that it sends and
// receives, and the evidence that it shows to operators. It decides no verdicts. Start with [Vantage] and [Reporter],
// then [Inspector].
package vantage
