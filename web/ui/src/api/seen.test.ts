import { expect, test } from 'vitest'

import type { Got } from './client'
import { Refusal } from './problem'
import { writeAsSeen } from './seen'

function attempt(now: Got<string>, kind = 'stale') {
  const send = ({ etag }: Got<string>) =>
    etag === '2'
      ? Promise.resolve('written')
      : Promise.reject(new Refusal({ type: '', title: '', status: 412, kind, detail: kind }))
  return writeAsSeen({ seen: { etag: '1', body: 'preview' }, reread: () => Promise.resolve(now) }, send)
}

test('a stale write is repeated only while its preview holds', async () => {
  await expect(attempt({ etag: '2', body: 'preview' })).resolves.toBe('written')
  await expect(attempt({ etag: '2', body: 'another' })).rejects.toThrow('stale')
  await expect(attempt({ etag: '1', body: 'preview' })).rejects.toThrow('stale')
  await expect(attempt({ etag: '2', body: 'preview' }, 'unsafe')).rejects.toThrow('unsafe')
})
