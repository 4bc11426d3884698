import { expect, test } from 'vitest'

import { withMonitor } from './objects'

test('a new pool always has a monitor', () => {
  const doc = { pools: [{ name: 'new' }] }
  const pools = [
    { name: 'a', monitor: 'www' },
    { name: 'b', monitor: 'api' },
  ]
  const recommended = { https: { path: '/' } }

  expect(withMonitor(doc, { pools: [pools[0]] }, recommended)).toEqual({ pools: [{ name: 'new', monitor: 'www' }] })
  expect(withMonitor({ ...doc, services: [{ steer: { pool: 'b' } }] }, { pools }, recommended).pools).toEqual([
    { name: 'new', monitor: 'api' },
  ])
  for (const config of [{}, { pools }])
    expect(withMonitor(doc, config, recommended)).toEqual({
      pools: [{ name: 'new', monitor: 'health' }],
      monitors: [{ ...recommended, name: 'health' }],
    })
})
