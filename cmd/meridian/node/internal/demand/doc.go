// Package demand counts requests and queries by service and client network, and keeps each hour's peak loads. The counts
// stay on their node, and are merged on request. From them it exports the worst headroom as a metric, and commits the
// coarse weights that safety rules read. Start reading at demand.go.
package demand
