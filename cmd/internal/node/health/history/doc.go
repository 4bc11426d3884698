// Package history stores a node's probe results and verdicts on its own disk for up to 90 days. Nothing else depends on
// it: if it cannot be written or read, only history is lost. It knows nothing of probing or Raft. Start reading at
// store.go; ring_pages.go has the file format.
//
// A check has one 8-byte cell for each 10 seconds of the last 2 hours, each minute of the last 2 days, and each hour of
// the last 90 days:
//
//	720 + 2880 + 2160 = 5760 cells = 45 KiB per check
//
// 64 checks share a page, a file of fixed size that is written in place. It holds 64 KiB of names and 64 * 45 KiB of
// cells, together 2.9 MiB. 10,000 checks take 157 pages, or 461 MB, and [MaxChecks] take 922 MB. Checks beyond that
// have no history. Verdict changes, with their ballots, go into two files of at most 16 MiB.
// The states of services go into two of about 32 MiB; see [StateLog].
//
// Every 10 seconds, each page writes the 2-minute block that contains the current slot (6 KiB). Every minute, it writes
// the current blocks of an hour and a day (30 and 12 KiB). For 10,000 checks, that costs 94 KB/s of writes to the page
// cache, 7.5 MiB of memory and, by BenchmarkTick, 0.3 % of a core at 10,000 samples a second.
//
// Files are not synced. Written data survives a crash of the process, but a crash of the machine may lose the last half
// minute. Each cell is tagged with its ring's lap number, so a stale cell never looks fresh, whatever was lost. A page
// whose names cannot be read is moved aside and recreated.
package history
