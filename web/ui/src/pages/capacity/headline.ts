import { type Standing, standingWord, toneOf } from '../../api/standing'
import type { State } from '../../shared/Status'

/** A region that is down or drained now. */
export interface Out {
  region: string
  state: State
  word: string
}

const mostNamed = 2

/** Returns the regions that are down or drained now, except those whose state the forecast assumes. */
export function regionsOut(standings: ReadonlyMap<string, Standing>, assume: readonly string[] = []): Out[] {
  return [...standings]
    .filter(([region, s]) => region && ['down', 'drained'].includes(s.state))
    .filter(([region]) => !assume.some((a) => a.endsWith(`:region/${region}`)))
    .map(([region, s]) => ({ region, state: toneOf(s), word: standingWord(s) ?? s.state }))
}

/** The results of a forecast, worst first. */
export const results = ['overloaded', 'stranded', 'unknown', 'tight', 'ok']

/** Says what the worst result means for the whole page, after naming what is out already. */
export function headline(result: string, out: readonly Out[]): string {
  const next = out.length > 0 ? 'one more' : 'one'
  const holds = `If ${out.length > 0 ? next : 'any one'} region or provider fails, the other regions can take the traffic`
  const summaries: Record<string, string> = {
    overloaded: `If ${next} region or provider fails, some regions could get more load than they can take.`,
    stranded: `If ${next} region or provider fails, some clients could have no available server left.`,
    unknown:
      'Meridian cannot predict the effect of every outage, because some regions have no capacity set or report no load.',
    tight: `${holds}, but some would be close to their capacity.`,
    ok: `${holds}.`,
  }
  const already =
    out.length > mostNamed
      ? [`${out.length} regions are already down or drained.`]
      : out.map(({ region, word }) => `${region} is already ${word}.`)

  return [...already, summaries[result]].join(' ')
}
