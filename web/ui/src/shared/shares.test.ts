import { expect, test } from 'vitest'

import { apportion, percent, percents } from './shares'

test.each([
  [
    [1 / 3, 1 / 3, 1 / 3],
    ['33.4 %', '33.3 %', '33.3 %'],
  ],
  [
    [0.455, 0.278, 0.267],
    ['45.5 %', '27.8 %', '26.7 %'],
  ],
  [
    [0.29, 0.71, 0],
    ['29 %', '71 %', '0 %'],
  ],
  [
    [0.996, 0.004],
    ['99.6 %', '0.4 %'],
  ],
  [
    [0.99999, 0.00001],
    ['100 %', 'under 0.1 %'],
  ],
  [
    [0.25, 0.25],
    ['25 %', '25 %'],
  ],
  [[], []],
])('%j is shown as %j', (shares, texts) => {
  expect(percents(shares)).toEqual(texts)
})

test.each([
  [0, '0 %'],
  [0.0004, 'under 0.1 %'],
  [0.04, '4.0 %'],
  [0.0625, '6.2 %'],
  [0.125, '12 %'],
  [0.375, '38 %'],
  [0.473, '47 %'],
  [0.9996, '100 %'],
])('the single share %d is shown as %s', (share, text) => {
  expect(percent(share)).toBe(text)
})

test('any number of equal shares adds up to 100', () => {
  for (let n = 1; n <= 200; n++) {
    expect(apportion(Array.from({ length: n }, () => 1 / n)).reduce((a, b) => a + b)).toBe(100)
  }
})
