import { useQuery } from '@tanstack/react-query'

import { useFreshness } from '../../api/freshness'
import { useOutOfDate } from '../../api/guard'
import { statusQuery } from './ask'

/**
 * The node's assessment, and whether it may no longer hold. Changes refresh it, so the poll is only for what time alone
 * brings, such as a certificate's end.
 */
export function useAssessment() {
  const { data: status, isError } = useQuery({
    ...statusQuery,
    refetchInterval: 30_000,
    select: ({ body: { tone, headline, services, current } }) => ({ tone, headline, services, current }),
  })
  const outOfDate = useOutOfDate()
  const { paused } = useFreshness()

  return { status, stale: outOfDate || paused || isError }
}
