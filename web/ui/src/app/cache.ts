import { QueryClient } from '@tanstack/react-query'

import { onLoggedOut } from '../api/client'
import { keepErrors } from '../api/errors'
import { isTransient } from '../api/problem'

/** All that was read, by path and parameters. */
export const cache = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 15_000,
      refetchOnWindowFocus: true,
      retry: (count, err) => count < 2 && isTransient(err),
    },
  },
})
keepErrors(cache.getQueryCache())
onLoggedOut(() => void cache.invalidateQueries({ queryKey: ['/session'] }))
