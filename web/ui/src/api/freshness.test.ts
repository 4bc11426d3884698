import { QueryClient, QueryObserver, focusManager } from '@tanstack/react-query'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'

import { freshness, watchFreshness } from './freshness'
import { hedged } from './hedge'

const respond = (ms = 250) => new Promise<number>((resolve) => setTimeout(resolve, ms, 1))
const hang = () => new Promise<number>(() => {})
const fail = () => Promise.reject(new Error('failed'))

/** Polls two paths as a page does, and returns their handlers. */
async function openPage() {
  const client = new QueryClient()
  const node = { cluster: vi.fn<typeof respond>(respond), status: vi.fn<typeof respond>(respond) }
  onTestFinished(watchFreshness(client, () => {}))

  for (const [path, handler] of Object.entries(node)) {
    const observer = new QueryObserver(client, {
      queryKey: [`/${path}`, {}],
      queryFn: ({ signal }) => hedged(() => handler(), signal),
      retry: false,
    })
    onTestFinished(observer.subscribe(() => {}))
    setInterval(() => focusManager.isFocused() && observer.refetch({ cancelRefetch: false }), 5_000)
  }

  await vi.advanceTimersByTimeAsync(1_000)
  return node
}

async function alarmsWithin(seconds: number) {
  for (let i = 0; i < seconds * 4; i++) {
    await vi.advanceTimersByTimeAsync(250)
    if (freshness().lastUpdate) return true
  }
  return false
}

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test.each([
  ['cluster', hang],
  ['status', hang],
  ['status', fail],
] as const)('a page notices that it cannot read /%s, and recovers', async (path, fault) => {
  const node = await openPage()
  node[path].mockImplementation(fault)
  expect(await alarmsWithin(11)).toBe(true)

  node[path].mockImplementation(respond)
  await vi.advanceTimersByTimeAsync(9_000)
  expect(freshness()).toEqual({ paused: false })
})

test('one lost request and slow responses raise no alarm', async () => {
  const node = await openPage()
  node.cluster.mockImplementationOnce(hang)
  node.status.mockImplementation(() => respond(4_500))
  expect(await alarmsWithin(60)).toBe(false)
})

test('a background tab raises no alarm', async () => {
  await openPage()
  focusManager.setFocused(false)
  expect(await alarmsWithin(60)).toBe(false)

  focusManager.setFocused(true)
  expect(await alarmsWithin(1)).toBe(false)
  expect(freshness().paused).toBe(false)
})

test('after sleep, the data is old at once', async () => {
  const node = await openPage()
  node.cluster.mockImplementation(hang)
  vi.setSystemTime(Date.now() + 3_600_000)

  await vi.advanceTimersByTimeAsync(500)
  expect(freshness().paused).toBe(true)
  expect(await alarmsWithin(3)).toBe(true)
})
