import { type Explained, usedState } from '../../api/explain'
import type { PoolHealth } from '../../api/standing'
import type { Answers } from '../overview/world'

/** Every country whose answers differ. The API's list of moves has only the largest. */
export function movedCountries(before?: Answers, after?: Answers): Set<string> {
  const shares = (c: Answers['countries'][number]) =>
    c.distribution
      .map((d) => `${d.endpoint} ${d.region} ${d.probability.toFixed(4)}`)
      .sort()
      .join()
  const was = new Map(before?.countries.map((c) => [c.country, shares(c)]))
  return new Set(after?.countries.filter((c) => was.get(c.country) !== shares(c)).map((c) => c.country))
}

/** The health of a service's endpoints under the assumptions, one group for each endpoint. */
export function assumedHealth(x: Explained): PoolHealth[] {
  return (x.endpoints ?? []).map((e) => ({
    pool: e.endpoint.split('/')[1]!,
    region: e.region ?? '',
    state: usedState(e),
    unchecked: 0,
    counts: { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0, [usedState(e)]: 1 },
  }))
}
