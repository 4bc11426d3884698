import { settled } from './places.mjs'

// What differs between any two looks at a page: times, durations and live measurements.
const moving = [
  /\d\d:\d\d(:\d\d)?(\.\d+)?/g,
  /([\d.]+ to )?([\d.,]+ ?(ms|µs|s|min|h|m|d)\b ?)+(ago)?|just now/g,
  /\d+ (second|minute)s?/g,
  /[\d.,]+k? ?(\/s|qps|[kKM]i?B)/g,
]

// The demo's clients in these two countries send equally much, so chance decides which row comes first.
const tied = /^(Singapore\t.*)\n(Japan\t.*)$/gm

/** Returns a page's lines of text, and the colours of its marks and its map. */
async function contentOf(page, measured) {
  const { text, colors } = await page.evaluate(() => {
    const parts = [...document.querySelectorAll('.usersstate, main, [role=dialog]')]
    const alerts = [...document.querySelectorAll('[role=dialog] [role=alert]')]
    const notice = alerts.find((alert) => alert.innerText.startsWith('This has changed')) // since the dialog opened
    const shapes = parts.flatMap((part) => [...part.querySelectorAll('svg path')]).filter((s) => !notice?.contains(s))
    const fills = shapes.map((shape) => getComputedStyle(shape).fill).filter((fill) => fill !== 'none')
    const all = parts.map((part) => part.innerText).join('\n')
    return { text: notice ? all.replace(notice.innerText, '') : all, colors: fills }
  })

  const ordered = text.replace(tied, '$2\n$1')
  const steady = [...moving, ...measured].reduce((rest, pattern) => rest.replace(pattern, '#'), ordered)
  const areas = [...new Set(colors)].map((color) => `${colors.filter((c) => c === color).length} in ${color}`)
  return [...steady.split('\n').filter((line) => line.trim()), ...areas.sort()]
}

/**
 * Waits until an open page shows what a second browser shows on loading its address. The open page is not touched.
 * `measured` has patterns for further figures that change by themselves, and `prepare` opens the same dialog.
 */
export async function equalsReloaded(s, open, second, { measured = [], prepare } = {}) {
  await second.goto(open.url())
  await settled(s, second)
  await s.sees(second.locator('.usersstate')) // two login forms would be equal too
  await prepare?.(second)

  await s.until(`${open.url()} equals a reloaded page`, async () => {
    const [got, want] = await Promise.all([contentOf(open, measured), contentOf(second, measured)])
    const at = [...got, ''].findIndex((line, i) => line !== (want[i] ?? ''))
    const around = (lines) => JSON.stringify(lines.slice(Math.max(0, at - 2), at + 3))
    if (at >= 0) throw new Error(`\nopen:     ${around(got)}\nreloaded: ${around(want)}`)
  })
}
