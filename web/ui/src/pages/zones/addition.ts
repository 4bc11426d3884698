import type { Schemas } from '../../api/client'

/** A name has only one record of these types, so adding another would replace it. */
export const singleTypes = ['CNAME', 'DNAME', 'SOA']

/** The batch that adds records to a set. It removes none, whatever others write meanwhile. */
export function addition(zone: string, set: Schemas['RRset']): Schemas['Changes'] {
  const { name, type } = set
  const prerequisites = singleTypes.includes(type) ? [{ require: 'rrsetAbsent' as const, name, type }] : undefined
  return { changes: [{ editZone: { zone, prerequisites, updates: [{ op: 'add', ...set }] } }] }
}
