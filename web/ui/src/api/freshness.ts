import { type Query, type QueryClient, focusManager } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'

import { problemOf } from './problem'

/** The paths that say what is up. A page is out of date while it cannot refresh one of them. */
export const vitalPaths = new Set<unknown>([
  '/cluster',
  '/status',
  '/servers',
  '/health',
  '/health/{endpoint}',
  '/pool-health',
  '/controls',
])

const patience = 6_000 // for a response
const patienceAfterPause = 2_000
const longestGap = 12_000 // between responses, unless polling has paused
const retryAfter = 2_000

export interface Freshness {
  paused: boolean // nothing has been read for a while, as in a background tab or after sleep
  silent?: true // even the cluster's status is overdue
  lastUpdate?: number // of the data whose refresh is overdue, if there is any
}

let current: Freshness = { paused: false }
const listeners = new Set<() => void>()

function publish(next: Freshness) {
  if (JSON.stringify(next) === JSON.stringify(current)) return
  current = next
  listeners.forEach((listener) => listener())
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

export const freshness = (): Freshness => current
export const useFreshness = (): Freshness => useSyncExternalStore(subscribe, freshness)

/** Whether an error is the node's considered response, which another try would not change. */
const isFinal = (error: unknown) => [400, 401, 403, 404].includes(problemOf(error).status)

/**
 * Keeps `freshness` up to date until the returned function is called. It calls `resumed` at the first response after
 * a gap, in which events may have been lost.
 */
export function watchFreshness(client: QueryClient, resumed: () => void): () => void {
  const cache = client.getQueryCache()
  const waiting = new Map<Query, number>() // since when, by the monotonic clock
  const heartbeat = () => client.getQueryState(['/cluster', {}])?.dataUpdatedAt

  const judge = () => {
    const wasPaused = current.paused
    const paused = Date.now() - (heartbeat() || Infinity) > longestGap
    const deadline = performance.now() - (paused ? patienceAfterPause : patience)
    const overdue = [...waiting].flatMap(([query, since]) => (since <= deadline && query.state.data ? query : []))
    const updates = overdue.map((query) => query.state.dataUpdatedAt)
    const silent = overdue.some((query) => query.queryKey[0] === '/cluster')
    const lastUpdate = silent ? Math.max(...updates) : Math.min(...updates) // the last response, or the oldest data

    publish({
      paused,
      silent: silent || undefined,
      lastUpdate: updates.length > 0 ? lastUpdate : undefined,
    })
    if (wasPaused && !paused) resumed()
  }

  const needsRetry = (query: Query) =>
    waiting.has(query)
      ? Date.now() - query.state.errorUpdatedAt > retryAfter
      : current.paused && vitalPaths.has(query.queryKey[0])

  const tick = () => {
    for (const query of waiting.keys()) if (!query.isActive()) waiting.delete(query)
    judge()
    if (focusManager.isFocused())
      void client.refetchQueries({ type: 'active', fetchStatus: 'idle', predicate: needsRetry })
  }

  const stopWatchingCache = cache.subscribe((event) => {
    if (event.type !== 'updated' || !vitalPaths.has(event.query.queryKey[0])) return

    const { query, action } = event
    if (action.type === 'fetch' && !waiting.has(query)) waiting.set(query, performance.now())
    if (action.type === 'success' || (action.type === 'error' && isFinal(action.error))) {
      waiting.delete(query)
      judge()
    }
  })
  const stopWatchingFocus = focusManager.subscribe(tick)
  const timer = setInterval(tick, 500)

  return () => {
    stopWatchingCache()
    stopWatchingFocus()
    clearInterval(timer)
    publish({ paused: false })
  }
}
