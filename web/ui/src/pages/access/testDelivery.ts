import { queryOptions } from '@tanstack/react-query'

import { write } from '../../api/client'
import { refreshAll } from '../../api/refresh'

/** The result of a receiver's latest test, which its form and its row share. Only an explicit fetch sends a test. */
export const testDelivery = (name: string) =>
  queryOptions({
    queryKey: ['test delivery', name],
    enabled: false,
    retry: false,
    queryFn: ({ client }) =>
      write('post', '/notifications/{name}/test', { params: { path: { name } } }).finally(
        () => void refreshAll(client),
      ),
  })
