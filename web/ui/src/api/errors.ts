import type { Query, QueryCache } from '@tanstack/react-query'

/**
 * Keeps the error of a query on screen until its next read has ended. The library resets a query without data to
 * pending as soon as that read begins, which would unmount whatever the error shows, such as a half-filled form.
 */
export function keepErrors(cache: QueryCache): void {
  const shown = new WeakMap<Query, Error>()

  cache.subscribe((event) => {
    const query = event.query as Query
    if (event.type === 'observerRemoved' && query.getObserversCount() === 0) shown.delete(query)
    if (event.type !== 'updated') return

    const error = shown.get(query)
    if (event.action.type === 'fetch' && error && !query.state.error) query.setState({ status: 'error', error })
    else if (query.state.error && query.getObserversCount() > 0) shown.set(query, query.state.error)
    else shown.delete(query)
  })
}
