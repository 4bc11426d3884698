import type { Schemas } from '../../../api/client'
import type { Issue } from './changes'

/** The input of a new service's short form. */
export type Outline = Schemas['ServiceOutline']

export const emptyServer = { address: '', region: '' }

export const emptyOutline: Outline = { name: '', check: '', servers: [emptyServer, emptyServer] }

/** The servers without the empty rows at the end. The first row always counts. */
export const usedServers = ({ servers }: Outline): Outline['servers'] =>
  servers.slice(0, 1 + servers.findLastIndex((s, i) => i === 0 || s.address || s.region || s.place))

/** Whether every required field is filled in. */
export const isFilled = ({ name, check, servers }: Outline): boolean =>
  [name, check, ...servers.flatMap((s) => [s.address, s.region])].every((text) => text.trim())

/** Moves a problem with a suggested object to the input that it came from. */
export const pointIntoOutline = (issue: Issue): Issue => ({
  ...issue,
  pointer: issue.pointer.replace(/^\/services\b.*/, '/name').replace(/^\/monitors\b.*/, '/check'),
})
