import { expect, test } from 'vitest'

import { drawMoves } from './map'

const points = ['sa', 'eu', 'us', 'ap'].map((region, i) => ({ region, lat: i, lon: i }))
const moves = [
  { from: 'sa', to: 'eu', countries: ['BR'] },
  { from: 'sa', to: 'deleted', countries: ['BR', 'AR'] },
  { from: 'us', to: 'pool spare' },
  { from: 'sa', to: 'eu' },
]
const map = drawMoves(moves, [{ region: 'sa', condition: 'down' }], points, (place) => place)

test('a country has the colour of its largest move, or of one that is for all countries', () => {
  expect(['BR', 'AR', 'DE'].map((country) => map.shade(country)?.fill)).toEqual(['eu', 'deleted', 'pool spare'])
})

test('only the regions that took part and have a place are drawn', () => {
  expect(map.arcs.map((a) => a.id)).toEqual(['sa>eu'])
  expect(map.markers.map((m) => `${m.id} ${m.state}`)).toEqual(['sa down', 'eu up', 'us unknown'])
})

test('a destination that failed too is not drawn as up', () => {
  const { markers } = drawMoves(moves, [{ region: 'eu', condition: 'down' }], points, (place) => place)
  expect(markers.find((m) => m.id === 'eu')?.state).toBe('down')
})
