import type { Schemas } from '../../api/client'
import { age } from '../../shared/Time'

type Incident = Schemas['Incident']

/** Says how long an incident lasted, or has lasted so far. */
export function lasted({ ended, partial, duration }: Incident) {
  const time = partial ? `at least ${age(duration)}` : age(duration)
  return ended ? time : `ongoing, ${time}`
}

/** Names the nodes whose records are missing from a response. */
export const notAsked = (nodes: readonly string[]) =>
  `${nodes.length > 1 ? 'Nodes' : 'Node'} ${nodes.join(', ')} could not be asked, and may know more.`

/** Returns the sentences that say what is uncertain about an incident. */
export const caveats = ({ notes = [], missing = [] }: Incident) =>
  missing.length > 0 ? [...notes, notAsked(missing)] : notes

/** Returns the address or hostname in a server's name, such as "db1 (192.0.2.1) in pool web". */
export const addressIn = (name: string) => /\((.+)\)/.exec(name)?.[1] ?? name.split(' ')[0]

/**
 * Reports whether a report's servers still failed when a drain or an edit ended its incident. An earlier failure of
 * the same incident may well have recovered.
 */
export function endedUnrepaired(
  report: Pick<Schemas['Report'], 'incidents' | 'at'>,
  incidents: readonly Pick<Incident, 'id' | 'unrepaired' | 'ended'>[],
): boolean {
  const incident = incidents.find((v) => v.unrepaired && report.incidents?.includes(v.id))
  const { restored } = report.at
  if (!incident?.ended || !restored) return !!incident

  return Date.parse(restored) > Date.parse(incident.ended)
}
