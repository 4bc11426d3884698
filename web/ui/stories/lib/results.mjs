// The results of a run: appended to a file for another program to report, or printed when the run ends.
import { appendFileSync } from 'node:fs'

export class Results {
  all = []

  /** `form` is "gate" or "long". With a `file`, each result is appended to it at once, as one line of JSON. */
  constructor(form, file) {
    this.form = form
    this.file = file
  }

  get failed() {
    return this.having('fail').length > 0
  }

  having(outcome) {
    return this.all.filter((result) => result.Outcome === outcome)
  }

  add(name, { outcome, seconds = 0, output = '' }) {
    const result = {
      Package: 'web/ui/stories',
      Test: name,
      Form: this.form,
      Outcome: outcome,
      Seconds: Number(seconds.toFixed(1)),
      Output: output,
    }

    this.all.push(result)
    if (this.file) appendFileSync(this.file, `${JSON.stringify(result)}\n`)
  }

  /** The end of a run: the skipped, the flaky and the failed stories, then the totals. Empty if a file has them. */
  ending(seconds) {
    if (this.file) return ''

    const [passed, skipped, flaky, failed] = ['pass', 'skip', 'flaky', 'fail'].map((outcome) => this.having(outcome))
    const totals = `${passed.length} passed, ${skipped.length} skipped, ${flaky.length} flaky, ${failed.length} failed`

    return [
      section('Skipped', skipped, (result) => `  ${result.Test}: ${result.Output}\n`),
      section('Flaky (passed when repeated), with their first output', flaky, (result) => result.Output),
      section('Failed', failed, (result) => result.Output),
      `\n${totals}, in ${seconds.toFixed(0)} s\n`,
    ].join('')
  }
}

function section(title, results, describe) {
  if (results.length === 0) return ''

  return `\n${title}:\n${results.map(describe).join('')}`
}
