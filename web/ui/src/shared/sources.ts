const names: Record<string, string> = { requests: 'request counts', queries: 'DNS queries', population: 'population' }

/** Names the sources of the clients' weights, as in "weighted by request counts". */
export function weightedBy(sources: readonly string[] | undefined): string {
  return `weighted by ${(sources?.length ? sources : ['population']).map((s) => names[s] ?? s).join(' and ')}`
}
