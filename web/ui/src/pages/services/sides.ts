import type { Schemas } from '../../api/client'
import { type PoolHealth, type Standing, poolsOf, standing, unmonitoredWord } from '../../api/standing'
import { type State, stateWord, urgency } from '../../shared/Status'

/** How a service stands. `word` replaces the state's own word where that would mislead. */
export interface ServiceStanding extends Standing {
  word?: string
  unmonitored: boolean
}

/** Lists the pools of each side of a service: the outside, unless it has no steering, and the inside if there is one. */
export function sidePools(s: Schemas['Service'], templates: Map<string, unknown>): { side: string; pools: string[] }[] {
  const outside = { side: 'outside', pools: [...poolsOf(s.steer, templates)] }
  if (!s.inside) return [outside]
  const inside = { side: 'inside', pools: [...poolsOf(s.inside.steer, templates)] }
  return outside.pools.length ? [outside, inside] : [inside]
}

/**
 * Judges a service by its worse side, because endpoints that are up on one side do not help the clients of the other.
 * `failing` is the state that the node reports if some clients have no available endpoint.
 */
export function serviceStanding(
  service: Schemas['Service'],
  templates: Map<string, unknown>,
  byPool: Map<string, PoolHealth[]>,
  failing?: State,
): ServiceStanding {
  const of = (pools: Iterable<string>) => standing([...pools].flatMap((p) => byPool.get(p) ?? []))
  const whole = of(poolsOf(service, templates))
  const state = failing ?? whole.state
  const [worse, better] = (service.inside ? sidePools(service, templates) : [])
    .map(({ side, pools }) => ({ side, ...of(pools) }))
    .sort((a, b) => urgency[a.state] - urgency[b.state])
  if (worse && better && worse.state !== better.state && urgency[worse.state] <= urgency[state]) {
    const unmonitored = worse.state === 'unknown' ? unmonitoredWord(worse) : undefined
    return {
      ...whole,
      state: worse.state,
      word: `${worse.side} ${unmonitored ?? stateWord[worse.state]}`,
      unmonitored: !!unmonitored,
    }
  }
  if (worse?.state === 'down') return { ...whole, state: 'down', unmonitored: false }
  const word = failing ? undefined : unmonitoredWord(whole)
  return { ...whole, state, word, unmonitored: !!word }
}
