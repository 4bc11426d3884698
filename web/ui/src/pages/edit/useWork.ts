import { useEffect, useState } from 'react'

import { useSession } from '../../api/guard'
import { unsavedPrefix as prefix } from '../../shared/unsaved'
import type { Base } from './model/changes'
import { type Json, isObject, same } from './model/json'
import { type Outline, emptyOutline } from './model/outline'

/** Everything that the user has entered. */
export interface Work {
  doc: Json
  initial: Json
  base?: Base
  outline?: Outline // set while the short form of a new service stands in for `doc`
  unfinished?: Outline // what the short form held, if the full form could not take it over
  everywhere?: boolean // a changed address also changes in other pools
  zoneName?: string
  text?: string // the last YAML, for its comments
  asText?: boolean
  unreadable?: boolean // the text has a syntax error, so `doc` is older
  reason?: string
  title?: string
}

const keepFor = 7 * 24 * 3600 * 1000
const undoSteps = 100

function load(key: string): Work | undefined {
  try {
    const read = (k: string) => JSON.parse(localStorage.getItem(k) ?? '{}') as { until?: number; work?: Work }
    for (const k of Object.keys(localStorage)) {
      if (k.startsWith(prefix) && (read(k).until ?? 0) < Date.now()) localStorage.removeItem(k)
    }
    const { work } = read(key)
    return isObject(work?.doc) ? work : undefined
  } catch {
    return undefined
  }
}

function store(key: string, work?: Work): boolean {
  try {
    if (work) localStorage.setItem(key, JSON.stringify({ until: Date.now() + keepFor, work }))
    else localStorage.removeItem(key)
    return true
  } catch {
    return false
  }
}

/** Holds a form's input, with undo. The browser keeps unsaved input for a week or until log-out, per user and form. */
export function useWork(id: string, fresh: () => Work) {
  const key = `${prefix}${useSession().data?.body.actor}:${id}`
  const [state, setState] = useState<{ work: Work; past: Json[]; field?: string; restored?: boolean }>(() => {
    const kept = load(key)
    return { work: kept ?? fresh(), past: [], restored: !!kept }
  })
  const { work, past, restored } = state
  const dirty = !!work.unreadable || !same(work.doc, work.initial) || !same(work.outline ?? emptyOutline, emptyOutline)
  useEffect(() => {
    if (store(key, dirty ? work : undefined) || !dirty) return
    const warn = (e: Event) => e.preventDefault() // storage is full or turned off
    addEventListener('beforeunload', warn)
    return () => removeEventListener('beforeunload', warn)
  }, [key, dirty, work])
  return {
    work,
    dirty,
    restored,
    set: (next: Partial<Work>) => setState((s) => ({ ...s, work: { ...s.work, ...next } })),
    edit: (doc: Json, field?: string) =>
      setState((s) => ({
        ...s,
        field,
        work: { ...s.work, doc },
        past: field && field === s.field ? s.past : [...s.past.slice(-undoSteps), s.work.doc],
      })),
    undo:
      past.length > 0
        ? () => setState({ restored, work: { ...work, doc: past.at(-1)! }, past: past.slice(0, -1) })
        : undefined,
    reset: (next: Work) => setState({ work: next, past: [] }),
    forget: () => void store(key),
  }
}
