const names: Record<string, string> = {
  requests: 'request counts',
  queries: 'DNS query counts',
  population: 'the population of each place',
}

/** Names the sources of the clients' weights, as in "estimated from request counts". */
export function weightedBy(sources: readonly string[] | undefined): string {
  return `estimated from ${(sources?.length ? sources : ['population']).map((s) => names[s] ?? s).join(' and ')}`
}
