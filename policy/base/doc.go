// Package base groups the building blocks that know nothing of the configuration: the copy-on-write tree and its
// hashes (cowtree, statehash), DNS names and RRsets (dnszone), durations and amounts (units, jsonform), errors and
// stored messages (apierr, message), feature levels (feature), decoding text files (textfile), and memory (budget,
// caches, prefetch).
//
// It imports nothing else of Meridian.
package base
