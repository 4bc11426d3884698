// Decides whether a failed story gets a second attempt. A slow machine or a busy port earns one; a fault never does.

// Go's own reports, and the panics that a node recovers from and logs. A pool's "panic mode" is not among them.
const crash = /^panic: |^fatal error: |^SIG[A-Z]+: |\bpanicked\b|\bpanic=|"panic":|WARNING: DATA RACE/
const busyPort = /address already in use/

/** Returns the first line of a node's log that shows a crash, if there is one. */
export const findCrash = (log) => log.split('\n').find((line) => crash.test(line))

/**
 * Says whether an attempt may be repeated. `started` is false if its world did not start, `died` is true if the world
 * ended by itself during the story, and `logs` has the whole text of each node's log.
 */
export function mayRepeat({ error, started, died, findings, logs }) {
  if (!error || died || findings.length > 0) return false
  if (logs.some(findCrash)) return false

  // Playwright's waits throw a TimeoutError, and `until` sets timedOut.
  if (error.name === 'TimeoutError' || error.timedOut) return true

  return !started && [error.message, ...logs].some((text) => busyPort.test(text))
}

/** Calls `attempt`, and once more if its failure may be repeated. Returns the outcome and the output of both together. */
export async function runWithRepeat(attempt) {
  const first = await attempt({ again: false })
  if (!mayRepeat(first)) return first

  const second = await attempt({ again: true })
  if (second.outcome === 'pass') return { ...first, outcome: 'flaky' }

  return { ...first, output: `${first.output}\nRepeated in a fresh world, it failed again:\n${second.output}` }
}
