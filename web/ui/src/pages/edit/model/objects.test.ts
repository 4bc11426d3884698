import { expect, test } from 'vitest'

import { withMonitor } from './objects'

test('a new pool always has a monitor', () => {
  const doc = { pools: [{ name: 'new' }] }
  const pools = [
    { name: 'a', monitor: 'www' },
    { name: 'b', monitor: 'api' },
  ]
  const starter = { https: { path: '/' } }

  expect(withMonitor(doc, { pools: [pools[0]] }, starter)).toEqual({ pools: [{ name: 'new', monitor: 'www' }] })
  expect(withMonitor({ ...doc, services: [{ steer: { pool: 'b' } }] }, { pools }, starter).pools).toEqual([
    { name: 'new', monitor: 'api' },
  ])
  for (const config of [{}, { pools }])
    expect(withMonitor(doc, config, starter)).toEqual({
      pools: [{ name: 'new', monitor: 'health' }],
      monitors: [{ ...starter, name: 'health' }],
    })
})
