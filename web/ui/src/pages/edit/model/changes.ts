import type { Schemas } from '../../../api/client'
import { problemOf } from '../../../api/problem'
import { type Json, listOf, objectOf, textOf, valueAt } from './json'
import { kindOfList, nameOf, namesIn, nounOf, objectsIn } from './objects'

/** A problem, with a pointer into the edited document. The pointer is empty if it concerns no single field. */
export interface Issue {
  pointer: string
  message: string
  code?: string
  line?: number
  column?: number
}

/** The stored object that an edit is based on, as a document. */
export interface Base {
  doc: Json
  revision: number
}

export type NewZone = Schemas['ZoneSuggestion']

/** What the user has allowed a write to delete. An option that is not set is not sent. */
export interface WriteOptions {
  force?: true
  replaceRecords?: true
}

/** One change of a batch, with the pointer to its source in the document. */
export interface Part {
  at: string
  change: Schemas['ChangeItem']
}

/** A DNS name in lower-case ASCII, without the final dot. */
export function plain(name: string): string {
  const ascii = (label: string) =>
    /[^ -~]/.test(label) && URL.canParse(`http://${label}`) ? new URL(`http://${label}`).hostname : label
  return name.toLowerCase().replace(/\.$/, '').split('.').map(ascii).join('.')
}

/** The zones that could be created for a hostname, longest first. Empty if an existing zone contains it. */
export function zoneChoices(hostname: string, zones: readonly string[]): string[] {
  const labels = plain(hostname).replace(/^\*\./, '').split('.')
  const suffixes = labels.map((_, i) => labels.slice(i).join('.'))
  if (labels.some((l) => !/^[\w-]{1,63}$/.test(l)) || zones.some((z) => suffixes.includes(plain(z)))) return []
  return suffixes.slice(0, -1)
}

/** The zone to create with a new service, if it needs one. By default that is the hostname's parent. */
export function zoneFor(doc: Json, zones: readonly string[], chosen?: string): string | undefined {
  const hostname = nameOf(valueAt(doc, '/services/0'))
  const choices = zoneChoices(hostname, zones)
  return choices.find((z) => z === chosen) ?? choices[hostname.startsWith('*') ? 0 : 1] ?? choices[0]
}

const zoneParts = (zone?: NewZone): Part[] => zone?.changes.map((change) => ({ at: '/zone', change })) ?? []

/** The document as one merge. The API reports all of its problems at once. */
export function asMerge(doc: Json, zone?: NewZone, options?: WriteOptions): Part[] {
  return [...zoneParts(zone), { at: '', change: { config: { document: doc, merge: true, ...options } } }]
}

/** The document as conditional writes: the edited object must be unchanged, and no other may exist yet. */
export function asWrites(doc: Json, base?: Base, zone?: NewZone, options?: WriteOptions): Part[] {
  return [
    ...zoneParts(zone),
    ...objectsIn(doc).map(({ kind, at, name, object }) => ({
      at,
      change: {
        ifMatch: base && namesIn(base.doc, kind.list).includes(name) ? base.revision : 0,
        putObject: { [kind.name]: object, ...options },
      },
    })),
  ]
}

/** A write of a pool keeps the endpoints that other tools own, so those that the user removed are deleted one by one. */
export function asRemovals(doc: Json, base?: Base): Part[] {
  const stored = objectOf(valueAt(base?.doc, '/pools/0'))
  const edited = objectOf(valueAt(doc, '/pools/0'))
  const foreign = listOf(stored.endpoints)
    .map(objectOf)
    .filter((e) => e.owner && e.owner !== (edited.owner ?? stored.owner))
    .map(nameOf)
  return foreign
    .filter((name) => !namesIn(edited, 'endpoints').includes(name))
    .map((name) => ({ at: '/pools/0/endpoints', change: { deleteEndpoint: { pool: nameOf(stored), name } } }))
}

/** Rewords a problem for the field that shows it. */
export function forField(message: string, code?: string): string {
  const value = /".*?"/.exec(message)?.[0] ?? 'this'
  if (code === 'bad-address')
    return `${value} is not an IP address. Enter only the address, such as 192.0.2.1 or 2001:db8::1, with no port, brackets or http://.`
  if (code === 'needs-replace')
    return 'The zone already has records at this name. To replace those records with this service without any downtime, select “Replace the existing records”.'
  if (code === 'unknown-airport' && value.length > '"FRA"'.length)
    return `No location matches ${value}. Try the English name, a larger city nearby, an airport code (FRA) or coordinates (50.11, 8.68).`
  return message.replace(/^[a-z]+ /, (word) => word[0]!.toUpperCase() + word.slice(1))
}

/** Turns the API's pointers into pointers into the document. `single` is a part that was sent alone, not in a batch. */
export function issuesOf(error: unknown, parts: readonly Part[], single?: Part): Issue[] {
  const { problems, detail } = problemOf(error)
  return (problems?.length ? problems : [{ message: detail }]).map(({ pointer = '', message, code }) => {
    const [, index, rest = pointer] = /^\/changes\/(\d+)\/\w+\/\w+(.*)$/.exec(pointer) ?? []
    const part = pointer && single ? single : parts[Number(index)]
    return { pointer: part ? part.at + rest : '', message: forField(message, code), code }
  })
}

/** Finds new objects whose name is taken or is no hostname, a renamed stored object, and keys that `asWrites` would leave out. */
export function nameIssues(doc: Json, config: Json, base?: Base): Issue[] {
  const stray = Object.keys(doc).find((key) => !kindOfList(key) || !Array.isArray(doc[key]))
  if (stray)
    return [
      {
        pointer: `/${stray}`,
        message: `"${stray}" is not a list of objects that Meridian knows. Check its spelling and indentation.`,
      },
    ]
  return objectsIn(doc).flatMap(({ kind, at, name }) => {
    const pointer = `${at}/name`
    const stored = nameOf(valueAt(base?.doc, at))
    if (stored)
      return stored === name
        ? []
        : [{ pointer, message: `You cannot rename ${stored}. Create a new ${nounOf(kind)} instead.` }]
    if (kind.list === 'services' && /[\s,;:<>@]/.test(name)) {
      return [
        { pointer, message: 'Enter one hostname, such as www.example.com, with no spaces, symbols, port or https://.' },
      ]
    }
    const taken = namesIn(config, kind.list).includes(kind.list === 'services' ? plain(name) : name)
    return taken
      ? [
          {
            pointer,
            message: `${/^[aeiou]/.test(nounOf(kind)) ? 'An' : 'A'} ${nounOf(kind)} named ${name} already exists. Choose another name.`,
          },
        ]
      : []
  })
}

/** Names the first review rule that covers one of these kinds. */
export function reviewRule(config: Json, kinds: readonly string[]): string | undefined {
  const rule = listOf(config.reviewRules)
    .map(objectOf)
    .find((r) => listOf(r.kinds).some((k) => kinds.includes(textOf(k))))
  return rule && nameOf(rule)
}
