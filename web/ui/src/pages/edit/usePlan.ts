import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'

import { type Schemas, write } from '../../api/client'
import { problemOf } from '../../api/problem'
import { costly } from '../../api/refresh'
import { type Issue, type Part, issuesOf } from './model/changes'

export interface Plan {
  result?: Schemas['ConfigResult']
  readAt: number // of the result; 0 if there is none
  issues: Issue[]
  refusal?: string // the kind of problem
  code?: string // its code
  pending: boolean // the rest describes earlier input
}

/** Asks the API what a batch would do, shortly after the last keystroke. */
export function usePlan(parts: Part[], enabled: boolean): Plan {
  const now = enabled ? JSON.stringify(parts) : ''
  const [asked] = useDebouncedValue(now, 400)
  const query = useQuery<Omit<Plan, 'pending' | 'readAt'>>({
    queryKey: ['/config', 'plan', asked],
    enabled: enabled && asked !== '',
    gcTime: 0,
    meta: costly(15_000),
    placeholderData: (old) => old,
    queryFn: async ({ signal }) => {
      const sent = JSON.parse(asked) as Part[]
      try {
        return {
          result: (await write('post', '/changes/plan', { body: { changes: sent.map((p) => p.change) }, signal })).body,
          issues: [],
        }
      } catch (error) {
        return { issues: issuesOf(error, sent), refusal: problemOf(error).kind, code: problemOf(error).code }
      }
    },
  })
  if (!enabled) return { issues: [], readAt: 0, pending: false }
  return {
    issues: [],
    ...query.data,
    readAt: query.dataUpdatedAt,
    pending: asked !== now || query.isPlaceholderData || !query.data,
  }
}
