import type { QueryClient } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'

import { serverTime } from './clock'
import { forgetRevisions, mayShowWindows } from './queries'
import { refresher } from './refresh'
import type { components } from './schema.gen'

export type LiveEvent = components['schemas']['Event']

export interface Live {
  state: 'connecting' | 'live' | 'lost'
  since: number // of the state
  events: LiveEvent[] // the newest first, at most 200
}

const silence = 40_000 // a stream says something every 15 s, so this long without a word is a dead one
const clockError = 10_000 // generous, so that no event since the page was loaded is taken for an older one

let live: Live = { state: 'connecting', since: Date.now(), events: [] }
const listeners = new Set<() => void>()

function set(next: Partial<Live>) {
  live = { ...live, ...next }
  listeners.forEach((f) => f())
}

/** What `of` takes of the one event stream: who uses it is drawn again when that is another one. */
export function useLive<T>(of: (live: Live) => T): T {
  return useSyncExternalStore(
    (f) => {
      listeners.add(f)
      return () => listeners.delete(f)
    },
    () => of(live),
  )
}

/** Splits what has come of a stream into whole messages and a rest. */
export function parse(text: string): { messages: { id?: string; event: string; data: string }[]; rest: string } {
  const blocks = text.split('\n\n')
  const rest = blocks.pop() ?? ''
  const messages = []
  for (const block of blocks) {
    const m: { id?: string; event: string; data: string } = { event: 'message', data: '' }
    for (const line of block.split('\n')) {
      const at = line.indexOf(':')
      if (at <= 0) continue
      const value = line.slice(at + 1).replace(/^ /, '')
      if (line.startsWith('id:')) m.id = value
      else if (line.startsWith('event:')) m.event = value
      else if (line.startsWith('data:')) m.data += value
    }
    if (m.data) messages.push(m)
  }
  return { messages, rest }
}

const idOf = (e: LiveEvent) => `${e.node} ${e.seq}`

/** Whether a notice is about a change since the page was loaded. A stream begins with one about the last change, however old. */
export function isNews(notice: string, sinceLoad = performance.now()): boolean {
  return (JSON.parse(notice) as { ageMs: number }).ageMs <= sinceLoad
}

/** Listens until stop is called. The browser's EventSource would hide heartbeats and the status of a refusal. */
export function listen(qc: QueryClient): () => void {
  const stop = new AbortController()
  let last: string | undefined
  const again = refresher(qc)

  const once = async () => {
    const dead = new AbortController()
    let watch = setTimeout(() => dead.abort(), silence)
    try {
      const res = await fetch('/api/v1/events?changes=true', {
        credentials: 'same-origin',
        headers: last ? { 'Last-Event-ID': last } : {},
        signal: AbortSignal.any([stop.signal, dead.signal]),
      })
      if (!res.ok || !res.body) return res.status
      if (live.state === 'lost') { // it may be another node, or another run of it
        forgetRevisions()
        again.changed()
      }
      set({ state: 'live', since: Date.now() })
      const reader = res.body.pipeThrough(new TextDecoderStream()).getReader()
      let text = ''
      for (;;) {
        const { value, done } = await reader.read()
        if (done) return 200
        clearTimeout(watch)
        watch = setTimeout(() => dead.abort(), silence)
        const got = parse(text + value)
        text = got.rest
        const fresh = new Map<string, LiveEvent>()
        for (const m of got.messages) {
          if (m.event === 'changed') {
            if (isNews(m.data)) again.changed()
            continue
          }
          last = m.id ?? last
          const ev = JSON.parse(m.data) as LiveEvent
          fresh.set(idOf(ev), ev)
          if (serverTime(Date.now()) - Date.parse(ev.at) >= performance.now() + clockError) continue
          if (m.event === 'window') again.changed(mayShowWindows)
        }
        if (fresh.size > 0) set({ events: [...[...fresh.values()].reverse(), ...live.events.filter((e) => !fresh.has(idOf(e)))].slice(0, 200) })
      }
    } finally {
      clearTimeout(watch)
    }
  }

  void (async () => {
    let pause = 500
    while (!stop.signal.aborted) {
      const began = Date.now()
      const status = await once().catch(() => 0)
      if (stop.signal.aborted) return
      if (live.state !== 'lost') set({ state: 'lost', since: Date.now() })
      if (status === 401) {
        void qc.invalidateQueries({ queryKey: ['/session'] })
        return
      }
      pause = Date.now() - began > 10_000 ? 500 : Math.min(pause * 2, 8_000)
      await new Promise((r) => setTimeout(r, pause))
    }
  })()
  return () => {
    stop.abort()
    again.stop()
    set({ state: 'connecting', since: Date.now() })
  }
}
