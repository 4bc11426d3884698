import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { expect, test } from 'vitest'

import { keepErrors } from './errors'

/** Shows a query whose first read has failed. */
async function failed() {
  const client = new QueryClient()
  keepErrors(client.getQueryCache())

  let reads = 0
  const queryFn = () => (++reads === 1 ? Promise.reject(new Error('not found')) : Promise.resolve('found'))
  const observer = new QueryObserver(client, { queryKey: ['thing'], queryFn, retry: false })
  const hide = observer.subscribe(() => {})
  await observer.refetch()
  return { observer, hide }
}

test('an error stays until the next read has ended', async () => {
  const { observer } = await failed()
  const read = observer.refetch()
  expect(observer.getCurrentResult()).toMatchObject({ status: 'error', error: new Error('not found') })

  expect(await read).toMatchObject({ data: 'found', error: null })
})

test('a page that is opened again does not begin with its old error', async () => {
  const { observer, hide } = await failed()
  hide()
  observer.subscribe(() => {})

  expect(observer.getCurrentResult()).toMatchObject({ status: 'pending', error: null })
})
