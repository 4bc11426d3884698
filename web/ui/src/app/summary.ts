import type { Schemas } from '../api/client'
import { count } from '../shared/number'
import type { State } from '../shared/Status'

export type Summarized = Pick<Schemas['StatusReport'], 'tone' | 'headline' | 'services'>

const words: Record<State, string> = {
  up: 'All well',
  degraded: 'Warning',
  down: 'Outage',
  drained: 'Drained',
  unknown: 'Not known',
}

/** The overview's state in a word or two. A report that is missing or may be old is never green. */
export function summarize(report: Summarized | undefined, stale: boolean): { state: State; text: string } {
  if (!report || stale) return { state: report?.tone === 'down' ? 'down' : 'unknown', text: words.unknown }

  const { down } = report.services
  if (down > 0) return { state: 'down', text: `${count(down)} ${down === 1 ? 'service' : 'services'} down` }
  return { state: report.tone, text: words[report.tone] }
}
