// The one rule for what is stale: after any change of the node's state or answers, everything.
import { type Query, type QueryClient, focusManager } from '@tanstack/react-query'

import { isTransient } from './problem'

const gather = 250 // so that a burst of changes causes one read
const shortestRest = 1_000
const restPerWork = 5 // so a slow read keeps the node busy for a sixth of the time
const retryAfter = 10_000
const patience = 60_000 // no response takes longer: the node ends it

interface Refresher {
  changed: (concerns?: (query: Query) => boolean) => void
  stop: () => void
}

/** For a query that makes the node ask other servers, so that changes repeat it only now and then. */
export const seldom = { rest: 30_000 }

/**
 * For a forecast or a dry run, whose cost grows with the installation. It follows a small one closely. In a large one,
 * changes repeat it once in a `period`, or after ten times its duration if that is longer.
 */
export const costly = (period: number) => ({ period })

/** How long a query rests after a read that took `work`. */
function restOf({ meta }: Query, work: number): number {
  const earned = meta?.period ? Math.max(10 * work, Math.min(50 * work, Number(meta.period))) : restPerWork * work
  return Math.max(earned, Number(meta?.rest ?? shortestRest))
}

/** Reads all that is on screen again at once, as after the user's own write. */
export function refreshAll(client: QueryClient): Promise<void> {
  return client.invalidateQueries()
}

/**
 * Reads what is on screen again after each call of `changed`, and marks the rest stale. Each query has its own pace: it
 * finishes a read that is under way, rests in proportion to the time that took, and is then read once for all that has
 * changed meanwhile. A hidden tab waits until it is shown. A query opts out with `staleTime: 'static'`.
 */
export function refresher(client: QueryClient): Refresher {
  const cache = client.getQueryCache()
  const due = new Set<Query>() // changed since their last read began
  const began = new WeakMap<Query, number>()
  const notBefore = new WeakMap<Query, number>()
  const took = new WeakMap<Query, number>()
  const started = performance.now()
  let timer: ReturnType<typeof setTimeout> | undefined

  const wake = () => {
    if (due.size > 0 && focusManager.isFocused()) timer ??= setTimeout(turn, gather)
  }

  const nextRead = (query: Query) =>
    query.state.fetchStatus === 'idle' ? (notBefore.get(query) ?? 0) : (began.get(query) ?? started) + patience

  const turn = () => {
    timer = undefined
    for (const query of due) if (!query.isActive()) due.delete(query)

    const ready = new Set([...due].filter((query) => performance.now() >= nextRead(query)))
    for (const query of ready) {
      due.delete(query)
      began.set(query, performance.now())
    }

    if (ready.size > 0) void client.refetchQueries({ predicate: (query) => ready.has(query) })
    wake()
  }

  const stopWatchingFocus = focusManager.subscribe(wake)
  const stopWatchingCache = cache.subscribe((event) => {
    if (event.type !== 'updated') return

    const { query, action } = event
    const now = performance.now()
    if (action.type === 'fetch') {
      due.delete(query)
      began.set(query, now)
    }

    if (action.type === 'success' || action.type === 'error') {
      const work = now - (began.get(query) ?? now)
      notBefore.set(query, now + restOf(query, Math.min(work, took.get(query) ?? work))) // one stall is not a cost
      took.set(query, work)
      if (due.has(query)) query.invalidate() // the response may be older than the change
    }

    if (action.type === 'error' && query.state.data !== undefined && isTransient(action.error)) {
      notBefore.set(query, now + retryAfter)
      due.add(query)
      wake()
    }
  })

  return {
    changed: (concerns = () => true) => {
      for (const query of cache.findAll({ predicate: (q) => !q.isStatic() && concerns(q) })) {
        query.invalidate()
        due.add(query)
      }
      wake()
    },
    stop: () => {
      stopWatchingCache()
      stopWatchingFocus()
      clearTimeout(timer)
    },
  }
}
