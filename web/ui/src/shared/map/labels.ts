import { height, width } from './projection'

/** A marker's centre on the map, and the width of its label before scaling. */
export interface Labelled {
  x: number
  y: number
  length: number
}

/** Where a label's text starts, relative to its marker and before scaling. */
export interface Offset {
  dx: number
  dy: number
}

type Box = readonly [left: number, top: number, right: number, bottom: number]

const markerRadius = 10
const ascent = 11,
  descent = 4

const overlap = (a: Box, b: Box) => a[0] < b[2] && b[0] < a[2] && a[1] < b[3] && b[1] < a[3]
const onMap = (b: Box) => b[0] >= 0 && b[1] >= 0 && b[2] <= width && b[3] <= height

/** Finds a place for each label that is on the map and covers no marker or earlier label. A label without such a place gets none. */
export function placeLabels(markers: readonly Labelled[], scale: number): (Offset | undefined)[] {
  const r = markerRadius * scale
  const taken = markers.map(({ x, y }): Box => [x - r, y - r, x + r, y + r])
  return markers.map(({ x, y, length }) => {
    const right = 13,
      left = -13 - length,
      middle = -length / 2,
      above = -15,
      below = 22
    const places = [
      [right, 4],
      [left, 4],
      [middle, above],
      [middle, below],
      [0, above],
      [0, below],
      [-length, above],
      [-length, below],
    ] as const
    for (const [dx, dy] of places) {
      const box: Box = [
        x + (dx - 2) * scale,
        y + (dy - ascent) * scale,
        x + (dx + length + 2) * scale,
        y + (dy + descent) * scale,
      ]
      if (!onMap(box) || taken.some((other) => overlap(box, other))) continue
      taken.push(box)
      return { dx, dy }
    }
    return undefined
  })
}

let pen: CanvasRenderingContext2D | null | undefined

/** The width of a label in the font of the page, which differs between systems. */
export function labelLength(text: string): number {
  if (pen === undefined) {
    pen = document.createElement('canvas').getContext('2d')
    if (pen) pen.font = `600 11px ${getComputedStyle(document.body).fontFamily}`
  }
  return pen?.measureText(text).width ?? 8 * text.length
}
