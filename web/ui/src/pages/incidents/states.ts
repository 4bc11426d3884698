/** The states that are recorded for a service, each with its word and the tone that it is drawn in. */
export const serviceStates = [
  { key: 'up', word: 'up', tone: 'up' },
  { key: 'fallback', word: 'served elsewhere', tone: 'drained' },
  { key: 'degraded', word: 'with errors', tone: 'degraded' },
  { key: 'down', word: 'down', tone: 'down' },
  { key: 'unknown', word: 'not known', tone: 'unknown' },
] as const

/** Returns the properties of the badge for a service's state. */
export function badgeOf(key: string) {
  const found = serviceStates.find((s) => s.key === key)
  return { state: found?.tone ?? 'unknown', word: found?.word ?? key }
}
